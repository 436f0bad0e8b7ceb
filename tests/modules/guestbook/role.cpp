// The part that runs on access nodes.
#include "actors/partition/machine/key_codec.hpp"
#include "runtime/jobs/context.hpp"
#include "tests/modules/guestbook/guestbook.hpp"

namespace dunlin::guestbook {

namespace {

using cluster_io::cluster_client;
using client_setup = std::shared_ptr<const cluster_io::setup>;
using guestbook_shell = guestbook_actor::extend<caf::reacts_to<errand_turn>>;

template <class T>
T expect(result<T> done) {
  if (!done) throw std::runtime_error(std::string(to_string(done.error())));
  if constexpr (requires { done->status(); })
    if (done->status() != v1::CommandReply::OK)
      throw std::runtime_error(v1::CommandReply::Status_Name(done->status()));
  if constexpr (!std::is_void_v<T>) return std::move(*done);
}

/// Waits for a call, and throws if it has failed.
template <class T>
coro::task<T> checked(cluster_io::answer<T> call) {
  auto done = co_await call;
  co_return expect(std::move(done));
}

coro::task<void> expect_open(cluster_client& cluster, const v1::BucketRecord& bucket,
                             const std::string& book) {
  v1::PartitionQuery query;
  query.mutable_get_cluster_map();
  auto asking = checked(cluster.ask(cluster_io::to_root(), query));
  const auto root = co_await asking;
  const auto closes = [&](const std::optional<Limits>& set) {
    return !set || std::ranges::count(set->closed_books(), book) > 0;
  };
  if (closes(limits.of(bucket)) || closes(limits.of(root.cluster_map())))
    throw std::runtime_error("the book is closed");
}

coro::task<void> store(cluster_client& cluster, const std::string& bucket_id, const Visit& visit) {
  auto step = checked(cluster.open_write(owner_of_row(
      static_cast<std::uint32_t>(entries), bucket_id, visit.book(), keys::number(visit.entry()))));
  co_await step;
  step = checked(cluster.write(std::make_shared<const std::string>(visit.text())));
  co_await step;
  auto finishing = checked(cluster.finish_write());
  const auto text = co_await finishing;
  Change change;
  change.set_entry(visit.entry());
  *change.mutable_text() = text;
  auto changing = checked(cluster.execute(cluster_io::to_bucket(bucket_id),
                                          protocol.command(bucket_id, visit.book(), change)));
  co_await changing;
}

coro::task<std::string> load(cluster_client& cluster, const std::string& bucket_id,
                             const Visit& visit) {
  Find find;
  find.set_entry(visit.entry());
  auto asking = checked(
      cluster.ask(cluster_io::to_bucket(bucket_id), protocol.query(bucket_id, visit.book(), find)));
  const auto reply = co_await asking;
  Found found;
  if (!found.ParseFromString(reply.payload())) throw std::runtime_error("the reply cannot be read");
  std::uint64_t length = 0;
  for (const auto& run : found.text().runs())
    length += run.length();
  auto opening = checked(cluster.open_read(found.text(), 0, length));
  co_await opening;
  for (std::string text;;) {
    auto reading = checked(cluster.next(assembly::admin_body_bytes_max));
    const auto piece = co_await reading;
    if (!piece || piece->empty()) co_return text;
    text += *piece;
  }
}

coro::task<void> serve(std::unique_ptr<cluster_client> cluster, Visit visit,
                       caf::typed_response_promise<Entry> to) {
  Entry entry;
  try {
    v1::PartitionQuery query;
    query.mutable_get_bucket()->set_name(visit.bucket());
    auto asking = checked(cluster->ask(cluster_io::to_root(), query));
    const auto found = co_await asking;
    if (visit.has_text()) {
      co_await expect_open(*cluster, found.buckets(0), visit.book());
      co_await store(*cluster, found.buckets(0).id(), visit);
    }
    const auto text = co_await load(*cluster, found.buckets(0).id(), visit);
    entry.set_text(text);
  } catch (const std::runtime_error& why) {
    entry.set_refusal(why.what());
  }
  to.deliver(std::move(entry));
}

guestbook_shell::behavior_type keeper(guestbook_shell::pointer self, const client_setup& with) {
  const auto work = std::make_shared<jobs::context>(self);
  return {
      [=](const Visit& visit) {
        auto promise = self->make_response_promise<Entry>();
        work->start(serve(std::make_unique<cluster_io::actor_client>(
                              self, with, "", [all = work.get()] { all->tidy(); }),
                          visit, promise));
        return promise;
      },
      [work](const errand_turn& turn) { work->take(turn); },
  };
}

result<void> start(assembly::node_state& node) {
  node.keep_and_offer<guestbook_actor>("guestbook",
                                       node.of.system.spawn(keeper, node.client_setup()));
  return {};
}

}  // namespace

assembly::role_description role() {
  return {.name = "guestbook", .enabled_by = topology::role::access, .start = start};
}

assembly::admin_route route() {
  return assembly::route<Visit, Entry, guestbook_actor>("POST", "/v1/guestbook",
                                                        assembly::admin_token::admin, "guestbook",
                                                        "Writes or reads an entry.");
}

}  // namespace dunlin::guestbook
