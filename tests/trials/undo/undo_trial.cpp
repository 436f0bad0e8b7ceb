#include "tests/trials/undo/undo_trial.hpp"

#include "actors/partition/machine/shares.hpp"
#include "apps/backup/moment.hpp"
#include "apps/testkit/faults/chaos.hpp"
#include "messages/files/shards.hpp"
#include "tests/trials/backup_workload.hpp"
#include "tests/trials/classes/class_orders.hpp"
#include "tests/trials/files/snapshot_workload.hpp"
#include "tests/trials/page_ledger.hpp"
#include "tests/trials/separate_trial.hpp"
#include "tests/trials/state_watch.hpp"
#include "tests/trials/undo/undo_writer.hpp"

#include <fmt/format.h>
#include <boost/json.hpp>

#include <ranges>

namespace dunlin::testkit {
namespace {

using namespace std::chrono_literals;

constexpr auto rewind_checker = "rewinds", page_checker = "shared pages";

std::set<std::string> differing_keys(const key_states& a, const key_states& b) {
  key_states different;
  std::ranges::set_symmetric_difference(a, b, std::inserter(different, different.end()));
  return {std::from_range, different | std::views::keys};
}

class undo_trial {
public:
  undo_trial(const trial_options& what, findings& found, trial_report& report)
      : bucket_(std::array{"kept", "copied", "home"}.at(what.seed % 3)),
        world_(what.seed),
        writer_(world_, bucket_),
        found_(found),
        report_(report) {
    report_.knobs["bucket"] = bucket_;
    if (!what.trace) return;
    cluster_.on_event([this](std::string line) { report_.trace.push_back(std::move(line)); });
  }

  void run() {
    if (bucket_ == "copied") keep_history(1h);
    const auto past = churn(25);
    const auto goal = mark_time();
    const auto ruined = churn(15);
    const auto undoing = rewind_beside_a_client(goal, past, ruined);
    rewind_exactly(undoing, ruined, "the undone rewind");
    rewind_exactly(goal, past, "the second rewind");
    backups_.finish();
    found_.add_all("backups", backups_.mistakes());
    forget_the_past();
    key_states bytes;
    expect_equal(writer_.look(bytes), past, page_checker, "after the collection");
    empty_bucket();
    found_.add_all("raft", cluster_.violations());
    found_.add_all("own ends", cluster_.own_ends());
    report_.story = faults_.story();
    report_.faults.insert_range(faults_.counts());
    report_.history = cluster_.history();
    report_.operations = cluster_.requests();
    report_.virtual_seconds = std::chrono::duration<double>(cluster_.time().now()).count();
  }

private:
  std::uint64_t draw(std::uint64_t count) { return world_.random() % count; }

  void keep_history(std::chrono::milliseconds span) {
    virtual_surroundings around(cluster_);
    backup::moment{around}.keep_history(span);
  }

  void split() {
    v1::LayoutOrder order;
    order.set_action(v1::LayoutOrder::SPLIT);
    order.set_bucket(bucket_);
    order.set_key(bucket_ == "home" ? files::shard_key(1 + draw(files::shard_count - 1))
                                    : std::array{"a/g", "g", "z/g"}.at(draw(3)));
    ++report_.faults["split"];
    cluster_.give_order(cluster_.any_access_node(world_.random), order, [](const auto&) {});
  }

  void change_class() {
    ++report_.faults["change_of_class"];
    const auto order = moving_to(bucket_, draw(3) == 0 ? "far" : "wide");
    give_class_order(cluster_, cluster_.any_access_node(world_.random), order, [](const auto&) {});
  }

  void disturbed(const std::function<void()>& work) {
    faults_.begin();
    for (const auto disturb : {&undo_trial::split, &undo_trial::change_class})
      if (draw(4) == 0) (this->*disturb)();
    work();
    faults_.end();
    if (!cluster_.wait_until_ready(90s)) throw std::runtime_error("the nodes do not become ready");
  }

  void expect_equal(const key_states& is, const key_states& was, const char* checker,
                    std::string_view when) {
    const auto shown = [](const key_states& in, const std::string& key) {
      return in.contains(key) ? in.at(key) : "nothing";
    };
    for (const auto& key : differing_keys(is, was))
      found_.add(checker, fmt::format("{}, {} has {} instead of {}", when, key, shown(is, key),
                                      shown(was, key)));
  }

  key_states churn(int changes) {
    disturbed([&] {
      for (; changes > 0; --changes) {
        writer_.change_something();
        cluster_.time().run_for(1ms * draw(200));
      }
    });
    key_states bytes;
    auto seen = writer_.look(bytes);
    for (const auto& key : differing_keys(bytes, writer_.expected))
      found_.add("copies", key + " is not what was written, copied or renamed");
    rows_.check_ticks_and_rows();
    return seen;
  }

  /// Returns the parameter of a rewind to this moment.
  std::string mark_time() {
    cluster_.time().run_for(1s);
    const auto time_ms = cluster_.wall_ms();
    cluster_.time().run_for(1s);
    if (bucket_ != "home") return fmt::format("to={}", time_ms);
    const auto taken = order_bucket(cluster_, "n1", taking_snapshot(bucket_, "past"));
    if (!taken.refusal().empty()) throw std::runtime_error(taken.refusal());
    return "snapshot=past";
  }

  boost::json::value await_order(const std::string& kind) {
    boost::json::value progress;
    world_.await("the end of the order", [&] {
      progress = boost::json::parse(writer_.insist("GET", "", kind).body);
      return progress.at("state") != "RUNNING";
    });
    if (progress.at("state") != "DONE") throw std::runtime_error(boost::json::serialize(progress));
    return progress;
  }

  /// Returns the parameter of the rewind that undoes it.
  std::string rewind_beside_a_client(const std::string& goal, key_states past,
                                     const key_states& ruined) {
    std::set<std::string> later{"later"};
    for (const auto& key : differing_keys(past, ruined))
      if (ruined.contains(key) && !key.ends_with('/')) later = {"later", key};
    boost::json::value first;
    disturbed([&] {
      first = boost::json::parse(writer_.insist("POST", "", "dunlin-rewind=&" + goal).body);
      for (const auto& key : later | std::views::reverse)
        writer_.put(key);
      backups_.work(10s);
    });
    const auto progress = await_order("dunlin-rewind=");
    key_states bytes;
    auto now = writer_.look(bytes);
    for (const auto& key : later)
      if (bytes[key] != writer_.expected.at(key))
        found_.add(rewind_checker, key + " has lost a write that came after the order");
    // The history takes a change of class for a write. A directory stays for a later file.
    for (const auto& one : progress.at("first_left").as_array())
      if (const std::string key(one.at("key").as_string());
          key.ends_with('/') || (bucket_ == "copied" && report_.faults.contains("change_of_class")))
        later.insert(key);
    for (auto* states : {&now, &past})
      std::erase_if(*states, [&](const auto& one) {
        // Whether S3 lists a directory depends on what lies in it.
        const auto is_about = [&](const auto& key) {
          return key == one.first || (one.first.ends_with('/') && key.starts_with(one.first));
        };
        return std::ranges::any_of(later, is_about);
      });
    expect_equal(now, past, rewind_checker, "after the rewind");
    return bucket_ == "home" ? "snapshot=" + std::string(first.at("undo_snapshot").as_string())
                             : fmt::format("to={}", first.at("begun_ms").as_int64());
  }

  void rewind_exactly(const std::string& goal, const key_states& wanted, std::string_view name) {
    disturbed([&] {
      writer_.insist("POST", "", "dunlin-rewind=&" + goal);
      backups_.work(10s);
      cluster_.time().run_for(1s);
    });
    auto progress = await_order("dunlin-rewind=");
    if (progress.at("left") != 0 && bucket_ == "copied") {
      world_.await("the change of class", [&] { return bytes_to_recode(cluster_, bucket_) == 0; });
      writer_.insist("POST", "", "dunlin-rewind=&" + goal);
      progress = await_order("dunlin-rewind=");
    }
    if (progress.at("left") != 0) found_.add(rewind_checker, boost::json::serialize(progress));
    key_states bytes;
    expect_equal(writer_.look(bytes), wanted, rewind_checker, fmt::format("after {}", name));
    if (const auto plan = writer_.rows("dunlin-rewind-plan=&" + goal); !plan.empty())
      found_.add(rewind_checker,
                 fmt::format("after {}, the plan has {}", name, boost::json::serialize(plan)));
  }

  /// The bucket's present keys are then the only reason to keep a page.
  void forget_the_past() {
    rows_.check_ticks_and_rows();
    if (bucket_ == "copied") keep_history(0s);
    if (bucket_ == "kept")
      for (const auto& row : writer_.rows("dunlin-inventory="))
        if (row.at("state") == "old")
          writer_.insist("DELETE", std::string(row.at("key").as_string()),
                         "versionId=" + std::string(row.at("version").as_string()));
    if (bucket_ == "home") {
      auto listing = taking_snapshot(bucket_, "");
      listing.set_action(files::BucketOrder::LIST_SNAPSHOTS);
      for (const auto& one : order_bucket(cluster_, "n1", listing).snapshots())
        order_bucket(cluster_, "n1", deleting_snapshot(bucket_, one.name()));
    }
    cluster_.time().run_for(12s);
    expect_collected();
    rows_.check_ticks_and_rows();
    const auto ledger = read_ledger(cluster_);
    std::set<std::string> held;
    for (const auto& one : unnamed_pages(cluster_, {}))
      held.insert(one.page);
    for (const auto& [set, pages] : ledger.named)
      if (!classes::is_external(set) && !std::ranges::includes(held, pages))
        found_.add(page_checker, "a page that is in use has been freed");
  }

  void expect_collected() { found_.add_all("leaks", check_collected(cluster_, 400s)); }

  void empty_bucket() {
    disturbed([&] {
      writer_.insist("POST", "", "dunlin-empty=");
      cluster_.time().run_for(2s);
    });
    const auto progress = await_order("dunlin-empty=");
    if (const auto left = writer_.rows("dunlin-inventory=");
        !left.empty() || progress.at("left") != 0)
      found_.add("emptying", boost::json::serialize(progress) + boost::json::serialize(left));
    expect_collected();
    rows_.check_ticks_and_rows();
    if (const auto shares = bucket_rows(cluster_).of(machine::share_table).size(); shares > 0)
      found_.add("leaks", fmt::format("{} runs are still lent", shares));
  }

  std::string bucket_;
  damage_world world_;
  virtual_cluster& cluster_ = world_.cluster;
  undo_writer writer_;
  findings& found_;
  trial_report& report_;
  backup_workload backups_{cluster_, {bucket_}};
  state_watch rows_{cluster_, found_};
  chaos faults_{cluster_,
                {{fault::crash, fault::crash_leader, fault::cut_both}, 50ms, 1s, 50ms, 1500ms}};
};

}  // namespace

trial_report run_undo_trial(const trial_options& what) {
  return run_separate_trial(what.seed, "undo", "progress",
                            [&](findings& found, trial_report& report) {
                              try {
                                undo_trial(what, found, report).run();
                              } catch (const files::refusal& why) {
                                found.add("progress", "NFS answers " + files::Error_Name(why.code));
                              }
                            });
}

}  // namespace dunlin::testkit
