#include "actors/s3_gateway/verbs/walks.hpp"

#include "actors/s3_gateway/access.hpp"
#include "actors/s3_gateway/direct.hpp"
#include "actors/s3_gateway/files/file_bucket.hpp"
#include "actors/s3_gateway/files/management.hpp"
#include "actors/s3_gateway/verbs.hpp"
#include "actors/s3_gateway/version_id.hpp"
#include "messages/bucket_settings.hpp"
#include "messages/classes/policy.hpp"
#include "messages/files/snapshots.hpp"
#include "messages/importing/imported.hpp"
#include "messages/walks/protocol.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/files/calls.hpp"
#include "runtime/policy/arn.hpp"
#include "runtime/walks/bucket_walk.hpp"
#include "runtime/walks/rewind_plan.hpp"

namespace dunlin::s3 {

namespace {

constexpr int summed_pages_max = 20, inventory_pages_max = 2;
constexpr std::size_t rows_max = 1000;
constexpr std::uint64_t folder_depth_max = 64;
constexpr std::chrono::days undo_snapshot_life{7};
/// They do not obey the account's limit, which allows no snapshot by default.
constexpr int undo_snapshots_max = 32;

bool has_versions(const context& c) {
  return find_setting(c.bucket, v1::BucketSetting::VERSIONS) != nullptr;
}

/// All these requests show keys, as a listing would.
task<std::string> listable_prefix(context& c) {
  if (c.anonymous()) throw error("AccessDenied");
  auto prefix = c.where.value("prefix");
  if (prefix.size() > key_bytes_max) throw error("KeyTooLongError");
  if (has_versions(c))
    co_await expect_rights(c, {permission_for("s3:ListBucketVersions", c.where)});
  co_return prefix;
}

/// Returns as much of the request's order as identifies it.
task<walks::Order> named_order(context& c) {
  walks::Order order;
  order.set_bucket_id(c.bucket.id());
  order.set_prefix(co_await listable_prefix(c));
  if (c.where.find("dunlin-rewind")) order.mutable_rewind();
  co_return order;
}

/// Visits the next pages until `visit` returns false. Returns the token for the rest, if any.
task<std::string> read_some(context& c, walks::walk_options options,
                            std::function<bool(const v1::QueryReply&)> visit) {
  options.with_uploads = false;
  // A rewind of files also lists the first entry beyond the longest key.
  const auto path_bytes_max = key_bytes_max + (holds_files(c) ? files::name_bytes_max + 1 : 0);
  walks::Position position;
  auto& piece = *position.add_pieces();
  if (const auto token = crypto::from_hex(c.where.value("after"));
      !token || !piece.ParseFromString(*token) || piece.stage() != walks::Piece::VERSIONS ||
      !piece.from().empty() || piece.after().size() > path_bytes_max)
    throw invalid_argument("after", "", "Give the `next` of the page before.");
  const walks::source from{
      .ask = [&](v1::PartitionQuery query) { return ask_bucket(c, std::move(query)); },
      .file_client = [&] { return std::shared_ptr<services>(std::shared_ptr<void>(), &c.world); },
      .sleep = [&](std::chrono::milliseconds span) { return c.world.pause(span); },
      .now = [&] { return c.world.steady_time(); }};
  walks::bucket_walk walk(from, c.bucket, std::move(options), position);
  try {
    co_await walk.run([&](walks::page& read) -> task<walks::after_page> {
      if (!visit(read.listed)) walk.interrupt();
      co_return walks::after_page::go_on;
    });
  } catch (const jobs::failure& met) {
    if (!met.retryable) throw error("InvalidBucketState", "It cannot be rewound: " + met.why + ".");
    throw error("ServiceUnavailable", "The bucket cannot be read: " + met.why + ".");
  }
  co_return walks::is_done(position) ? "" : crypto::hex(piece.SerializeAsString());
}

bool is_of_rewind(const files::Snapshot& one) {
  return one.name().starts_with(files::undo_snapshot_prefix);
}

task<walks::Rewind> rewind_of_files(context& c) {
  const auto all = co_await ask_for_snapshots(c);
  const auto name = c.where.value("snapshot");
  const auto* found = files::find_snapshot(all, name);
  const auto newest = std::ranges::find_last_if_not(all.all(), is_of_rewind);
  if (!found)
    throw invalid_argument(
        "snapshot", name,
        (name.empty() ? "A file bucket goes back to a snapshot, not to a time. "
                      : "The bucket has no such snapshot. ") +
            (newest.empty() ? "It has none." : "Its newest is " + newest.front().name() + "."));
  walks::Rewind made;
  made.set_source(walks::Rewind::SNAPSHOT);
  made.set_snapshot(found->id());
  co_return made;
}

task<walks::Rewind> rewind_in(context& c, const std::string& prefix) {
  // It fails until all nodes are upgraded. An earlier one would list something else.
  expect_ok((co_await ask(c, to_root(), walks::finding({}))).status());
  co_await expect_rights(c, {permission_for("s3:ListBucketVersions", c.where)});
  if (files::is_file_bucket(c.bucket)) co_return co_await rewind_of_files(c);
  if (c.where.find("snapshot")) throw error("InvalidRequest", "Only a file bucket has snapshots.");
  const auto versioning = (co_await rules_of_bucket(c)).versioning();
  if (versioning == v1::BucketRules::SUSPENDED)
    throw error("InvalidBucketState", "Enable versioning again, so that the rewind can be undone.");
  const auto to = parse_number(c.where.value("to"), c.world.now_ms());
  if (!to || *to == 0)
    throw invalid_argument("to", c.where.value("to"), "Give a time in the past.");
  walks::Rewind made;
  made.set_to_ms(static_cast<std::int64_t>(*to));
  if (made.to_ms() < c.bucket.created_ms() && !importing::is_imported(c.bucket))
    throw invalid_argument(
        "to", c.where.value("to"),
        "The bucket was created later, at " + plain_text::iso_time(c.bucket.created_ms()) + ".");
  if (versioning == v1::BucketRules::NEVER) {
    made.set_source(walks::Rewind::HISTORY);
    co_await read_some(c, {.prefix = prefix, .page_items = 2, .rewind = made},
                       [](const v1::QueryReply&) { return false; });
    co_return made;
  }
  const auto age = std::chrono::milliseconds(c.world.now_ms() - made.to_ms());
  if (const auto all = setting_of<v1::LifecycleRules>(c.bucket, v1::BucketSetting::LIFECYCLE))
    made.set_may_have_expired(
        walks::expires_versions(*all, prefix, age / c.world.options().lifecycle_day));
  co_return made;
}

task<void> answer_progress(context& c, const walks::Order& named) {
  const auto reply = co_await ask(c, to_root(), walks::finding(named));
  walks::Reply found;
  if (!found.ParseFromString(reply.payload()) || found.orders().empty())
    throw failure{404, "NoSuchOrder", "There was no recent order for this prefix.", {}, {}};
  const auto& now = found.orders(0).progress();
  boost::json::array left;
  for (const auto& one : now.first_left())
    left.emplace_back(boost::json::object{
        {"key", one.key()}, {"version", one.version()}, {"reason", one.reason()}});
  co_await answer_json(c, {{"state", walks::Progress::State_Name(now.state())},
                           {"failure", now.failure()},
                           {"begun_ms", found.orders(0).begun_ms()},
                           {"undo_snapshot", found.orders(0).rewind().undo_name()},
                           {"restored", now.restored()},
                           {"separated", now.separated()},
                           {"removed", now.removed()},
                           {"bytes", now.bytes()},
                           {"aborted_uploads", now.aborted_uploads()},
                           {"left", now.left()},
                           {"first_left", left}});
}

task<void> prepare_undoing(context& c, walks::Order& order) {
  walks::Reply found;
  found.ParseFromString((co_await ask(c, to_root(), walks::finding(order))).payload());
  auto& rewind = *order.mutable_rewind();
  // The running order may end before this one joins it.
  if (!found.orders().empty() && found.orders(0).progress().state() == walks::Progress::RUNNING) {
    rewind.set_undo_snapshot(found.orders(0).rewind().undo_snapshot());
    rewind.set_undo_name(found.orders(0).rewind().undo_name());
    co_return;
  }
  if (std::ranges::count_if((co_await ask_for_snapshots(c)).all(), is_of_rewind) >=
      undo_snapshots_max)
    throw error("InvalidBucketState",
                "The bucket has too many snapshots of earlier rewinds. Delete one that begins with "
                "before-rewind.");
  auto name = std::string(files::undo_snapshot_prefix) + plain_text::iso_time(c.world.now_ms());
  std::erase(name, ':');
  rewind.set_undo_snapshot((co_await create_snapshot(c, name, undo_snapshot_life)).id());
  rewind.set_undo_name(name);
}

/// Each change is judged later. This only keeps readers from starting or cancelling orders.
task<void> change_order(context& c, walks::Command::Action action) {
  auto order = co_await named_order(c);
  const auto* right =
      has_versions(c) && !order.has_rewind() ? "s3:DeleteObjectVersion" : "s3:DeleteObject";
  co_await expect_rights(c, {{right, policy::object_arn(c.where.bucket, order.prefix() + "*")}});
  // Other requests ignore what they do not know. Here a mistyped prefix would select all keys.
  for (const auto& [name, value] : c.where.parameters)
    if (!contains(c.what->selectors, name) && !contains(c.what->parameters, name) &&
        !lower(name).starts_with("x-"))
      throw invalid_argument(name, value, "This request has no parameter " + name + ".");
  if (order.has_rewind() && action == walks::Command::START)
    *order.mutable_rewind() = co_await rewind_in(c, order.prefix());
  if (order.rewind().source() == walks::Rewind::SNAPSHOT) co_await prepare_undoing(c, order);
  order.set_bucket(c.bucket.name());
  order.set_account(std::string(c.account()));
  order.set_node(c.world.options().host_id);
  auto& caller = *order.mutable_caller();
  const auto& request = c.request();
  caller.set_access_key(c.proof.access_key);
  caller.set_token(c.proof.token);
  caller.set_peer(request.peer);
  caller.set_secure(request.secure);
  caller.set_hides_client(request.hides_client);
  caller.set_endpoint(request.endpoint);
  caller.set_on_behalf_of(request.on_behalf_of);
  caller.set_request_id(request.id);
  const auto status = (co_await execute(c, to_root(), walks::changing(action, order))).status();
  if (status == v1::CommandReply::AT_LIMIT)
    throw throttled(
        "Too many buckets are being emptied or rewound, or this order is still stopping. Try again "
        "later.");
  if (status == v1::CommandReply::IN_USE)
    throw error("InvalidBucketState",
                "Another rewind of these keys is running. Cancel that first.");
  if (status != v1::CommandReply::NO_SUCH_KEY) expect_ok(status);
  if (const auto& wake = c.world.options().wake_walks) wake();
  co_await answer_progress(c, order);
}

/// Returns the key up to the slash that ends its folder, at most `depth` levels below the prefix.
std::string folder_of(const std::string& key, std::size_t end, std::uint64_t depth) {
  for (; depth > 0 && key.find('/', end) != std::string::npos; --depth)
    end = key.find('/', end) + 1;
  return key.substr(0, end);
}

struct folder_sums {
  std::uint64_t objects = 0, bytes = 0, old_versions = 0, old_bytes = 0, delete_markers = 0;

  void add(const v1::ListedObject& one) {
    ++(one.delete_marker() ? delete_markers : one.noncurrent() ? old_versions : objects);
    (one.noncurrent() ? old_bytes : bytes) += one.size();
  }
};

boost::json::object inventory_row(const v1::ListedObject& one) {
  return {{"key", percent_encode(one.key(), true)},
          {"version",
           one.foreign_version().empty() ? show_version(one.version()) : one.foreign_version()},
          {"state", one.delete_marker() ? "delete-marker"
                    : one.noncurrent()  ? "old"
                                        : "current"},
          {"size", one.size()},
          {"last_modified", plain_text::iso_time(one.modified_ms())},
          {"modified_ms", one.modified_ms()},
          {"etag", one.etag()},
          {"storage_class", one.delete_marker() ? "" : classes::tier_text(one.storage_class())}};
}

}  // namespace

task<void> start_order(context& c) { return change_order(c, walks::Command::START); }
task<void> cancel_order(context& c) { return change_order(c, walks::Command::CANCEL); }

task<void> get_order(context& c) {
  const auto named = co_await named_order(c);
  co_await answer_progress(c, named);
}

task<void> plan_rewind(context& c) {
  const auto prefix = co_await listable_prefix(c);
  const auto rewind = co_await rewind_in(c, prefix);
  boost::json::array rows;
  int pages = 0;
  const walks::walk_options options{.prefix = prefix, .rewind = rewind};
  const auto next = co_await read_some(c, options, [&](const v1::QueryReply& listed) {
    for (const auto& step : walks::rewind_steps(listed, rewind))
      rows.emplace_back(
          boost::json::object{{"key", percent_encode(step.newest->key(), true)},
                              {"action", step.is_unknown ? "leave"
                                         : step.former   ? "restore"
                                                         : "remove"},
                              {"size", (step.former ? step.former : step.newest)->size()}});
    return ++pages < summed_pages_max && rows.size() < rows_max;
  });
  co_await answer_json(c, {{"rows", std::move(rows)}, {"next", next}});
}

task<void> get_folder_sizes(context& c) {
  const auto depth =
      c.where.find("depth") ? parse_number(c.where.value("depth"), folder_depth_max) : 1;
  if (!depth) throw invalid_argument("depth", c.where.value("depth"), "Give a depth of 0 to 64.");
  const walks::walk_options options{.prefix = co_await listable_prefix(c)};
  std::map<std::string, folder_sums> folders;
  int pages = 0;
  const auto next = co_await read_some(c, options, [&](const v1::QueryReply& listed) {
    for (const auto& one : listed.objects())
      folders[folder_of(one.key(), options.prefix.size(), *depth)].add(one);
    return ++pages < summed_pages_max && folders.size() < rows_max;
  });
  boost::json::array rows;
  for (const auto& [name, one] : folders)
    rows.emplace_back(boost::json::object{{"name", percent_encode(name, true)},
                                          {"objects", one.objects},
                                          {"bytes", one.bytes},
                                          {"old_versions", one.old_versions},
                                          {"old_bytes", one.old_bytes},
                                          {"delete_markers", one.delete_markers}});
  co_await answer_json(c, {{"rows", std::move(rows)}, {"next", next}});
}

task<void> get_inventory(context& c) {
  const walks::walk_options options{.prefix = co_await listable_prefix(c)};
  boost::json::array rows;
  int pages = 0;
  const auto next = co_await read_some(c, options, [&](const v1::QueryReply& listed) {
    std::ranges::transform(listed.objects(), std::back_inserter(rows), inventory_row);
    return ++pages < inventory_pages_max;
  });
  co_await answer_json(c, {{"rows", std::move(rows)}, {"next", next}});
}

}  // namespace dunlin::s3
