#include "actors/storage_node/page_router.hpp"

#include "actors/storage_node/page_mover.hpp"
#include "messages/error.hpp"
#include "messages/page_id.hpp"
#include "runtime/ask.hpp"

namespace dunlin {
namespace {

class page_routes {
public:
  page_routes(extent_writer_actor::pointer self, page_router_options options,
              page_router_parts parts)
      : self_(self),
        options_(std::move(options)),
        parts_(std::move(parts)),
        lanes_(self, parts_),
        mover_(self, parts_, lanes_, turns_, options_.moved_bytes_per_second) {}

  void open_disks() {
    for (const auto& disk : parts_.disks)
      ask(
          self_, disk.writer, caf::infinite, open_own_disk{}, [this](accepted) { on_opened(); },
          [](const caf::error&) {});  // the writer has ended, and the node ends with it
    call_later(self_, options_.opening_patience, [this] { serve(); });
  }

  caf::result<accepted> write(const store_page& wish) {
    if (wish.page.page.size() != page_id_bytes || !wish.page.bytes)
      return make_error(ec::invalid_argument);
    const auto one = std::make_shared<routed_write>(
        routed_write{wish, self_->make_response_promise<accepted>()});
    const auto start = [this, one](const page_turns::shared_turn& turn) {
      one->turn = turn;
      one->unasked = parts_.pool->candidates(turn->page);
      find_holder(one);
    };
    auto promise = one->promise;
    if (!turns_.take(wish.page.page, start))
      promise.deliver(make_error(ec::overloaded, "writes of one page"));
    return promise;
  }

  /// What a disk that is away has of the pages stays, for a sweeper to find.
  caf::result<v1::FreePagesReply> free(const v1::FreePages& wish) {
    const auto one = std::make_shared<routed_free>();
    std::vector<extents::page_span> spans;
    for (const auto& range : wish.ranges()) {
      if (range.first_page().size() != page_id_bytes) return make_error(ec::invalid_argument);
      spans.push_back({range.first_page(), range.pages()});
      one->reply.set_freed(one->reply.freed() + range.pages());
    }
    if (parts_.pool->is_opening()) one->failure = not_open();
    auto promise = one->promise = self_->make_response_promise<v1::FreePagesReply>();
    auto begun = turns_.begin_free(spans);
    one->id = begun.id;
    for (const auto disk : parts_.pool->candidates(spans))
      begun.disks.insert(disk);
    for (const auto disk : begun.disks)
      free_on(disk, wish, one);
    end_part(*one, {});
    return promise;
  }

private:
  static constexpr std::size_t frees_of_a_disk_max = 256;

  struct routed_write {
    store_page wish;
    caf::typed_response_promise<accepted> promise;
    page_turns::shared_turn turn{};
    std::vector<std::size_t> unasked{};  ///< disks that may hold the page
    std::set<std::size_t> refusing{};    ///< disks that have turned out to be full or away
  };
  using shared_write = std::shared_ptr<routed_write>;

  struct routed_free {
    std::uint64_t id = 0;
    std::size_t parts = 1;
    v1::FreePagesReply reply;
    caf::error failure;
    caf::typed_response_promise<v1::FreePagesReply> promise;
  };

  static caf::error not_open() { return make_error(ec::unavailable, "a disk is being opened"); }

  void on_opened() {
    if (++opened_ < parts_.disks.size()) return;
    if (options_.on_opened) options_.on_opened(parts_.pool);
    serve();
  }

  void serve() {
    if (parts_.served.get()) return;
    parts_.served.set(parts_.pool);
    mover_.start();
  }

  /// A page that is written again goes to the disk that holds it. That disk compares the bytes.
  void find_holder(const shared_write& one) {
    if (one->turn->is_cancelled) return finish(*one, make_error(ec::refused, "the page is freed"));
    if (one->unasked.empty()) return place(one);
    const auto disk = one->unasked.front();
    one->unasked.erase(one->unasked.begin());
    lanes_.look_up(disk, one->turn->page, [this, one, disk](std::optional<bool> holds) {
      if (!holds) mover_.suspect_double(one->turn->page);
      if (!holds.value_or(false) || one->turn->is_cancelled) return find_holder(one);
      lanes_.write(disk, *one->turn, one->wish,
                   [this, one](const caf::error& error) { finish(*one, error); });
    });
  }

  void place(const shared_write& one) {
    const auto& page = one->wish.page;
    const auto choose = [&](std::vector<extents::disk_facts> disks) {
      for (const auto disk : one->refusing)
        disks[disk].room = 0;
      return extents::disk_for_new(extents::disks_for_page(disks, page.page), page.bytes->size(),
                                   page_hash(page.page));
    };
    auto disk = choose(lanes_.facts_of_moving_disks());
    if (!disk) disk = choose(lanes_.facts());
    if (!disk)
      return finish(*one, parts_.pool->is_opening() ? not_open() : make_error(ec::disk_full));
    lanes_.write(*disk, *one->turn, one->wish, [this, one, to = *disk](const caf::error& error) {
      if (!error || (code_of(error) != ec::disk_full && code_of(error) != ec::unavailable))
        return finish(*one, error);
      one->refusing.insert(to);
      find_holder(one);
    });
  }

  void finish(routed_write& one, const caf::error& error) {
    if (error)
      one.promise.deliver(error);
    else
      one.promise.deliver(accepted{});
    turns_.end(*one.turn);
  }

  void free_on(std::size_t disk, const v1::FreePages& wish,
               const std::shared_ptr<routed_free>& one) {
    if (frees_[disk] >= frees_of_a_disk_max) {
      one->failure = make_error(ec::overloaded, "pages to free");
      return;
    }
    ++frees_[disk];
    ++one->parts;
    const auto end = [this, disk, one](const caf::error& error) {
      --frees_[disk];
      end_part(*one, error);
    };
    ask(
        self_, parts_.disks[disk].writer, caf::infinite, wish,
        [end](const v1::FreePagesReply&) { end({}); }, end);
  }

  void end_part(routed_free& one, const caf::error& error) {
    if (error) one.failure = error;
    if (--one.parts > 0) return;
    turns_.end_free(one.id);
    if (one.failure)
      one.promise.deliver(one.failure);
    else
      one.promise.deliver(one.reply);
  }

  extent_writer_actor::pointer self_;
  page_router_options options_;
  page_router_parts parts_;
  page_turns turns_;
  disk_lanes lanes_;
  page_mover mover_;
  std::map<std::size_t, std::size_t> frees_;  ///< that each disk has not answered
  std::size_t opened_ = 0;
};

struct page_router_state {
  static inline const char* name = "page_router";
  std::optional<page_routes> routes;
};

extent_writer_actor::behavior_type page_router(
    extent_writer_actor::stateful_pointer<page_router_state> self, page_router_options options,
    page_router_parts parts) {
  auto* routes = &self->state.routes.emplace(self, std::move(options), std::move(parts));
  routes->open_disks();
  return {
      [routes](const store_page& wish) { return routes->write(wish); },
      [routes](const v1::FreePages& wish) { return routes->free(wish); },
  };
}

}  // namespace

extent_writer_actor spawn_page_router(caf::actor_system& system, page_router_options options,
                                      page_router_parts parts) {
  return system.spawn(page_router, std::move(options), std::move(parts));
}

}  // namespace dunlin
