#include "actors/storage_node/pool_reader.hpp"

#include "actors/storage_node/pool_survey.hpp"
#include "messages/error.hpp"
#include "runtime/ask.hpp"
#include "runtime/extents/disk_search.hpp"

namespace dunlin {
namespace {

struct pool_reader_state {
  static inline const char* name = "pool_reader";
  std::shared_ptr<extents::disk_pool> pool;
  std::vector<disk_actors> disks;
  std::optional<pool_survey> survey;
};
using pool_reader_pointer = extent_reader_actor::stateful_pointer<pool_reader_state>;

bool has_page(const extents::page_range&) { return true; }
bool has_page(const v1::ListPagesReply& reply) { return !reply.sha256().empty(); }

void report_absence(caf::typed_response_promise<extents::page_range>& promise, ec why) {
  promise.deliver(make_error(why));
}
void report_absence(caf::typed_response_promise<v1::ListPagesReply>& promise, ec why) {
  if (why == ec::not_found)
    promise.deliver(v1::ListPagesReply{});
  else
    promise.deliver(make_error(why));
}

template <class Reply, class Wish>
void ask_next_disk(pool_reader_pointer self, const extents::disk_search& search, const Wish& wish,
                   caf::typed_response_promise<Reply> promise) {
  const auto disk = search.disk();
  if (!disk) return report_absence(promise, search.failure());
  const auto go_on = [self, search, wish, promise](ec why) {
    auto rest = search;
    rest.on_failure(why);
    ask_next_disk(self, rest, wish, promise);
  };
  ask(
      self, self->state.disks[*disk].yielding, caf::infinite, wish,
      [go_on, promise](const Reply& reply) mutable {
        if (has_page(reply))
          promise.deliver(reply);
        else
          go_on(ec::not_found);
      },
      [go_on](const caf::error& error) { go_on(code_of(error)); });
}

template <class Reply, class Wish>
caf::result<Reply> ask_disks(pool_reader_pointer self, const std::string& page, const Wish& wish) {
  auto promise = self->make_response_promise<Reply>();
  ask_next_disk(self, {self->state.pool.get(), page}, wish, promise);
  return promise;
}

extent_reader_actor::behavior_type pool_reader(pool_reader_pointer self,
                                               std::shared_ptr<extents::disk_pool> pool,
                                               std::vector<disk_actors> disks) {
  auto& state = self->state;
  state.pool = std::move(pool);
  state.disks = std::move(disks);
  auto* survey = &state.survey.emplace(self, *state.pool, state.disks);
  return {
      [self](const read_page& wish) {
        return ask_disks<extents::page_range>(self, wish.page, wish);
      },
      [self, survey](const v1::ListPages& wish) {
        if (wish.hash_of().empty()) return survey->answer(wish);
        return ask_disks<v1::ListPagesReply>(self, wish.hash_of(), wish);
      },
      [survey](const find_missing& wish) { return survey->answer(wish); },
      // Each disk is scrubbed by its own reader.
      [](const check_next&) -> caf::result<checked_pages> { return make_error(ec::unsupported); },
  };
}

}  // namespace

extent_reader_actor spawn_pool_reader(caf::actor_system& system,
                                      std::shared_ptr<extents::disk_pool> pool,
                                      std::vector<disk_actors> disks) {
  return system.spawn(pool_reader, std::move(pool), std::move(disks));
}

}  // namespace dunlin
