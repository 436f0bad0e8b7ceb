#include "actors/cluster_settings/settings_desk.hpp"

#include "messages/cluster_settings/protocol.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/topology/live_keys.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace dunlin::cluster_settings {
namespace {

using namespace std::chrono_literals;
using jobs::task;
using topology::invalid_settings;
using topology::value_in;

constexpr jobs::milliseconds poll_interval = 10s, peer_patience = 5s, survey_patience = 2s,
                             silence_max = 1min;
/// A row holds 64 KiB, and a log entry 1 MiB.
constexpr std::size_t row_bytes_max = 60U << 10U, table_bytes_max = 900U << 10U;
/// In the reply to a survey, it has the name of the key that seals.
constexpr auto sealing_note = "sealing key";
constexpr std::size_t keys_named_max = 8;
constexpr int conflicts_max = 20, line_dots_max = 2000;

std::string some_of(const std::vector<std::string>& all) {
  const auto count = std::min(all.size(), keys_named_max);
  return fmt::format("{}{}", fmt::join(std::span(all).first(count), ", "),
                     count < all.size() ? fmt::format(" and {} more", all.size() - count) : "");
}

void expect_to_fit(const setting_table& all) {
  const auto whole = replacement({}, all);
  for (const auto& row : whole.rows())
    if (row.ByteSizeLong() > row_bytes_max)
      throw invalid_settings(row.key() + " takes more than 60 KiB; shorten it");
  if (whole.ByteSizeLong() > table_bytes_max)
    throw invalid_settings("the settings take more than 900 KiB; remove some");
}

/// Each dot of a key is one level of recursion, which the TOML library does not limit.
void expect_shallow(const std::string& text) {
  int dots = 0;
  for (const auto one : text)
    if (dots = one == '\n' ? 0 : dots + (one == '.' ? 1 : 0); dots > line_dots_max)
      throw invalid_settings(fmt::format("a key or line has more than {} dots", line_dots_max));
}

/// One change of the table. Its plan runs again if another change has come first.
struct proposal {
  std::string origin;
  std::function<void(setting_table&)> plan;
  bool only_plan = false;
  bool rewrites_all = false;
};

class settings_desk final : public jobs::manager<desk_shell, jobs::manager_state<desk_options>> {
public:
  using manager::manager;

  const char* name() const override { return "settings_desk"; }

  behavior_type make_behavior() override {
    record_ = options().record;
    latest_ = record_.stored();
    file_ = topology::shared_keys_in(
        *options().topology.options.sections.get<topology::file_source>().text);
    in_force_ = options().started_with;
    pending_ = removals(table_of(latest_), self(), merged_file(), file_);
    return handle([this](const SettingsOrder& order) { return work().respond(serve(order)); },
                  [this](const NodeQuery& query) { return work().respond(describe_node(query)); },
                  [this](caf::tick_atom) { work().start(follow()); });
  }

private:
  const node_id& self() const { return options().cluster->node; }
  bool has_merged() const { return record_.stored().revision() != 0; }
  key_values merged_file() const { return {record_.file().begin(), record_.file().end()}; }
  key_values file_to_merge() const {
    auto all = file_;
    all.insert(pending_.begin(), pending_.end());
    return all;
  }

  /// Throws a failure with the status INVALID until the root partition has agreed to release 23.
  task<void> read_latest() {
    StoredQuery query;
    const auto known = latest_.revision();
    query.set_known_revision(has_read_ ? known : 0);
    auto asking = work().call<Stored>(jobs::to_partition(0), protocol.query("", "", query));
    auto stored = co_await asking;
    // Replies may overtake each other, and a recovery may turn the revision back.
    const auto is_first = !std::exchange(has_read_, true);
    if ((stored.revision() == known && !is_first) ||
        (stored.revision() <= latest_.revision() && latest_.revision() != known))
      co_return;
    latest_ = with(url_paths::opened, options().sealer, stored);
    needs_sealing_ = options().sealer.has_keys() &&
                     with(url_paths::sealed, options().sealer, latest_).SerializeAsString() !=
                         stored.SerializeAsString();
  }

  /// Checks what the cluster and each node with values of its own would run with.
  void validate(const setting_table& before, const setting_table& after) const {
    expect_to_fit(after);
    std::set<node_id> views{node_id()};
    for (const auto& [key, one] : after)
      for (const auto& [node, value] : one.kept)
        views.insert(node);
    for (const auto& node : views)
      if (const auto keys = keys_for(after, node); keys != keys_for(before, node))
        topology::settings_with(options().topology, keys);
  }

  void audit_change(const setting_change& one, const std::string& origin, bool is_known) const {
    audit::record made{.service = "admin",
                       .operation = "ChangeSetting",
                       .caller = origin,
                       .error = is_known ? "" : audit::unknown_outcome,
                       .details = {{"setting", one.key}, {"was", one.was}, {"value", one.value}}};
    if (!one.node.empty()) made.details.insert(made.details.end(), {"only_on", one.node});
    options().records->add(std::move(made));
  }

  /// Returns one line for each change. Throws invalid_settings or a failure.
  task<std::vector<std::string>> commit(proposal change) {
    for (int attempt = 0; attempt < conflicts_max; ++attempt) {
      co_await read_latest();
      const auto revision = latest_.revision();
      const auto before = table_of(latest_);
      auto after = before;
      change.plan(after);
      std::vector<std::string> lines;
      const auto changes = changes_between(before, after);
      for (const auto& one : changes) {
        lines.push_back(fmt::format("{} = {}{} (was {})", one.key, one.value,
                                    one.node.empty() ? "" : " on " + one.node, one.was));
        if (!one.node.empty() || !after.contains(one.key)) continue;
        after[one.key].origin = change.origin;
        after[one.key].time_ms = options().clock->now_ms();
      }
      if (after == before && revision != 0 && !change.rewrites_all) co_return lines;
      validate(before, after);
      if (change.only_plan) co_return lines;
      auto command = replacement(change.rewrites_all ? setting_table() : before, after);
      Stored rows;
      rows.mutable_rows()->Swap(command.mutable_rows());
      *command.mutable_rows() = with(url_paths::sealed, options().sealer, rows).rows();
      command.set_expected_revision(revision);
      auto executing = work().try_execute(jobs::to_partition(0), protocol.command("", "", command));
      const auto reply = co_await executing;
      if (reply && reply->status() == v1::CommandReply::PRECONDITION_FAILED) continue;
      if (reply) jobs::module_reply<Stored>(*reply);
      for (const auto& one : changes)
        if (revision != 0) audit_change(one, change.origin, reply.has_value());
      if (!reply) throw jobs::failed_call("the change may have been stored", reply.error());
      co_await read_latest();
      co_return lines;
    }
    throw jobs::failure{"too many other changes of the settings are under way"};
  }

  void merge_own_file(setting_table& all) const {
    if (latest_.revision() == 0) {
      all = table_of(record_.stored());
      if (!has_merged()) return apply_file(all, file_);
    }
    if (has_merged())
      merge_file(all, self(), merged_file(), file_to_merge());
    else if (record_.keeps_own())
      introduce(all, self(), file_);
    if (planted<"restart_undoes_setting">() && !options().state->has_caught_up)
      for (const auto& [key, value] : file_)
        all[key].value = value;
  }

  key_values file_on_disk() const try {
    const auto text = options().read_file();
    return text ? topology::shared_keys_in(*text) : file_;
  } catch (const invalid_settings&) {  // the file is being edited
    return file_;
  }

  /// After `dunlin apply`, the file on disk is what the next start must be compared with.
  void note_applied_file(const setting_table& all) {
    const auto now = file_on_disk();
    for (const auto& key : differing_keys(file_, now)) {
      const auto one = all.contains(key) ? all.at(key) : setting();
      if (value_in(now, key) != one.file_value || one.kept.contains(self())) continue;
      file_.erase(key);
      if (now.contains(key)) file_[key] = now.at(key);
    }
  }

  /// Puts the latest settings in force.
  void adopt() {
    const auto all = table_of(latest_);
    if (file_refusal_.empty()) note_applied_file(all);
    const auto merged = file_refusal_.empty() ? file_to_merge() : merged_file();
    if (record_.stored().revision() != latest_.revision() || merged_file() != merged) {
      *record_.mutable_file() = {merged.begin(), merged.end()};
      *record_.mutable_stored() = latest_;
      is_saved_ = false;
    }
    if (!is_saved_) is_saved_ = options().save(record_);
    auto& state = *options().state;
    try {
      put_in_force(keys_for(all, self(), file_));
      unusable_.clear();
    } catch (const invalid_settings& mistake) {
      unusable_ = mistake.what();
    }
    state.must_not_serve = !unusable_.empty();
    state.is_shared = unusable_.empty() && std::ranges::none_of(all, [&](const auto& one) {
                        return one.second.kept.contains(self());
                      });
    if (!unusable_.empty()) return;
    state.revision = latest_.revision();
    // A node that does not serve yet can take the keys that need a restart at no cost.
    if (!state.has_caught_up && !keys_for_restart().empty() && is_saved_ && file_refusal_.empty() &&
        options().start_again) {
      log::info("settings.restarting", {{"keys", some_of(keys_for_restart())}});
      state.must_not_serve = true;
      return options().start_again();
    }
    state.has_caught_up = true;
  }

  void put_in_force(key_values keys) {
    const auto changed = differing_keys(in_force_, keys);
    if (changed.empty() && problems_.empty()) return;
    problems_ = options().apply(topology::settings_with(options().topology, keys));
    in_force_ = std::move(keys);
    if (changed.empty()) return;
    log::info("settings.applied", {{"keys", some_of({changed.begin(), changed.end()})}});
    auto caches = *options().cache_changes->get();
    std::erase_if(caches, [&](const auto& one) { return changed.contains(one.first); });
    options().cache_changes->set(std::move(caches));
  }

  /// Throws a failure if the root partition does not answer.
  task<void> catch_up() {
    co_await read_latest();
    if (!has_merged() || latest_.revision() == 0 || merged_file() != file_to_merge() ||
        (planted<"restart_undoes_setting">() && !options().state->has_caught_up))
      try {
        auto merging = commit({"file:" + self(), [this](auto& all) { merge_own_file(all); }});
        const auto changes = co_await merging;
        file_refusal_.clear();
        if (has_merged() && !changes.empty()) work().start(tell_nodes());
      } catch (const invalid_settings& mistake) {
        file_refusal_ = mistake.what();
      }
    confirmed_ = work().now();
    if (has_merged() || file_refusal_.empty())
      adopt();
    else
      serve_by_file();
    post_troubles();
  }

  void serve_by_file() {
    if (!record_.keeps_own()) {
      record_.set_keeps_own(true);
      is_saved_ = options().save(record_);
    }
    options().state->has_caught_up = true;
  }

  std::string sealing_key() const {
    return options().sealer.has_keys() ? options().sealer.names().front() : "";
  }

  /// Takes the steps that need the word of all nodes. A node that was started without its usual
  /// variables must not remove a setting, and no node may get a path that it cannot open.
  task<void> survey_nodes() {
    if (pending_.empty() && !needs_sealing_) co_return;
    co_await read_latest();
    pending_ = removals(table_of(latest_), self(), pending_, file_);
    auto asking = ask_nodes(0, survey_patience);
    const auto nodes = co_await asking;
    const auto holds_for_all = [&](const auto& test) {
      return std::ranges::all_of(nodes, [&](const auto& one) {
        return one.second.notes().contains(sealing_note) && test(one.second.notes());
      });
    };
    if (needs_sealing_ &&
        holds_for_all([&](const auto& notes) { return notes.at(sealing_note) == sealing_key(); })) {
      auto sealing = commit({.plan = [](auto&) {}, .rewrites_all = true});
      co_await sealing;
    }
    std::erase_if(pending_, [&](const auto& one) {
      return holds_for_all([&](const auto& notes) { return !notes.contains(one.first); });
    });
  }

  task<void> follow() {
    confirmed_ = work().now();
    for (jobs::backoff retry{50ms, 2s};;) {
      auto pause = poll_interval;
      try {
        co_await survey_nodes();
        co_await catch_up();
        retry.reset();
        if (!pending_.empty()) pause = survey_patience;
      } catch (const jobs::failure& failure) {
        if (failure.status == v1::CommandReply::INVALID && !has_merged()) {
          confirmed_ = work().now();
          serve_by_file();
        }
        pause = retry.next();
        post_troubles();
      }
      options().after_attempt();
      co_await work().sleep(pause);
    }
  }

  std::vector<std::string> keys_for_restart() const {
    std::vector<std::string> keys;
    std::ranges::copy_if(differing_keys(options().started_with, in_force_),
                         std::back_inserter(keys), topology::needs_restart);
    return keys;
  }

  std::vector<std::string> troubles() const {
    std::vector<std::string> all = problems_, disputed, missing, sealed;
    const auto add = [&](const std::string& what, std::string_view form) {
      if (!what.empty()) all.push_back(fmt::format(fmt::runtime(form), what));
    };
    for (const auto& [key, one] : table_of(record_.stored()))
      if (one.kept.contains(self()))
        disputed.push_back(fmt::format("{} = {} (the cluster has {})", key,
                                       shown(key, one.kept.at(self())), shown(key, one.value)));
    for (const auto& [key, value] : in_force_)
      for (const auto& [name, path] : topology::files_in(key, value))
        if (options().lacks_file(name, path)) missing.push_back(fmt::format("{} of {}", path, key));
    for (const auto& [key, value] : in_force_)
      if (has_sealed_path(key, value)) sealed.push_back(key);
    add(some_of(sealed), "it lacks the sealing key for the URL of {}");
    add(some_of(disputed),
        "it keeps settings of its own: {}; choose with dunlin settings set or unset");
    add(some_of(missing), "it cannot read files that the settings name: {}");
    add(some_of(keys_for_restart()), "it needs a restart for {}");
    add(file_refusal_, "the cluster has not taken the settings of its file: {}");
    add(unusable_, "it serves no clients, because the cluster's settings do not fit its file: {}");
    if (!is_saved_) all.emplace_back("it cannot write the cluster's settings to its folder");
    if (state().work.now() - confirmed_ > silence_max)
      all.emplace_back("its settings may be outdated, because the root partition does not answer");
    return all;
  }

  void post_troubles() {
    auto& board = *options().board;
    const auto all = troubles();
    for (std::size_t i = 0; i < std::max(all.size(), posted_); ++i)
      if (const auto about = fmt::format("settings {}", i); i < all.size())
        board.post(about, notices::kind::settings, all[i]);
      else
        board.withdraw(about);
    posted_ = all.size();
    std::vector<std::string> ignored, staying;
    for (const auto& [key, value] : pending_)
      staying.push_back(key);
    if (staying.empty())
      board.withdraw("staying settings");
    else
      board.post("staying settings", notices::kind::warning,
                 fmt::format("its file or variables no longer have {}, which stays until all nodes "
                             "confirm that, or until dunlin settings unset",
                             some_of(staying)));
    const auto stored = table_of(record_.stored());
    for (const auto& [key, value] : file_) {
      // A value that a command has replaced is overridden on purpose.
      const auto brought = stored.contains(key) ? stored.at(key).file_value : "";
      if (has_merged() && file_refusal_.empty() && value != value_in(in_force_, key) &&
          value != topology::with_own_paths(key, brought, value))
        ignored.push_back(key);
    }
    if (ignored.empty()) return board.withdraw("ignored settings");
    board.post("ignored settings", notices::kind::warning,
               fmt::format("it ignores {} in its file or variables, because it follows the "
                           "cluster; use dunlin settings set",
                           some_of(ignored)));
  }

  /// The revision 0 asks for a survey, whose notes only name the keys of the node's file.
  task<NodeSettings> describe_node(NodeQuery query) {
    if (NodeSettings survey; query.revision() == 0) {
      for (const auto& [key, value] : file_on_disk())
        (*survey.mutable_notes())[key] = "";
      (*survey.mutable_notes())[sealing_note] = sealing_key();
      co_return survey;
    }
    try {
      if (options().state->revision != query.revision()) co_await catch_up();
    } catch (const jobs::failure&) {  // the reply says that the node is behind
    }
    NodeSettings reply;
    reply.set_name(self());
    reply.set_is_current(options().state->revision >= query.revision());
    for (auto& one : troubles())
      reply.add_troubles(std::move(one));
    auto& notes = *reply.mutable_notes();
    for (const auto& [key, value] : file_)
      if (value != value_in(in_force_, key)) notes[key] = "the file has " + shown(key, value);
    for (const auto& key : differing_keys(keys_for(table_of(record_.stored())), in_force_))
      notes[key] = shown(key, value_in(in_force_, key));
    const auto caches = options().cache_changes->get();
    for (const auto& [key, value] : *caches)
      notes[key] = value + " until a restart, by dunlin admin cache set";
    co_return reply;
  }

  task<std::map<node_id, NodeSettings>> ask_nodes(std::uint64_t revision,
                                                  jobs::milliseconds patience) {
    NodeQuery query;
    query.set_revision(revision);
    std::map<node_id, std::pair<peer_actor, NodeQuery>> all;
    std::map<node_id, NodeSettings> silent;
    for (const auto& [name, peer] : options().peers()) {
      if (peer) all[name] = {peer, query};
      silent[name].set_name(name);
    }
    auto asking = work().request_all<NodeSettings>(all, patience);
    auto replies = co_await asking;
    replies.merge(silent);
    co_return replies;
  }

  task<std::map<node_id, NodeSettings>> ask_nodes() {
    return ask_nodes(std::max<std::uint64_t>(latest_.revision(), 1), peer_patience);
  }

  task<void> tell_nodes() { co_await ask_nodes(); }

  /// `dunlin admin balance set` keeps its changes in the cluster map, and they take precedence.
  task<key_values> balance_changes() {
    v1::PartitionQuery query;
    query.mutable_get_cluster_map();
    auto asking = work().ask(jobs::to_partition(0), query);
    const auto reply = co_await asking;
    co_return topology::shared_keys_in(reply.cluster_map().balance(), "balance");
  }

  task<void> describe_cluster(SettingsReport& report) {
    const auto balance = co_await balance_changes();
    const auto nodes = co_await ask_nodes();
    auto all = table_of(latest_);
    std::map<std::string, std::map<std::string, std::vector<node_id>>> notes;
    for (const auto& [key, value] : balance) {
      if (!all[key].value.empty()) notes[key][all[key].value + " after a reset"] = {"all nodes"};
      all[key] = {.value = value, .origin = "dunlin admin balance set"};
    }
    for (const auto& [name, node] : nodes) {
      for (const auto& note : node.notes()) {
        all.try_emplace(note.first);
        notes[note.first][note.second].push_back(name);
      }
      *report.add_nodes() = node;
    }
    for (const auto& [key, one] : all) {
      auto& line = *report.add_settings();
      line.set_key(key);
      line.set_value(topology::without_secrets(key, one.value));
      line.set_origin(one.origin);
      line.set_time_ms(one.time_ms);
      line.set_is_disputed(!one.kept.empty());
      for (const auto& [node, value] : one.kept)
        if (!nodes.contains(node) || !nodes.at(node).notes().contains(key))
          notes[key][shown(key, value)].push_back(node);
      for (const auto& [text, names] : notes[key])
        line.add_notes(fmt::format("on {}: {}", some_of(names), text));
    }
  }

  static void carry_out(const SettingsOrder& order, setting_table& all) {
    expect_shallow(order.file());
    for (const auto& [key, value] : order.set())
      expect_shallow(key + value);
    std::ranges::for_each(order.unset(), expect_shallow);
    const auto before = keys_for(all);
    if (!order.file().empty()) apply_file(all, topology::shared_keys_in(order.file()));
    set_keys(all, {order.set().begin(), order.set().end()},
             {order.unset().begin(), order.unset().end()});
    expect_no_leak(before, keys_for(all), order.is_personal());
  }

  task<SettingsReport> serve(SettingsOrder order) {
    SettingsReport report;
    try {
      co_await catch_up();
      if (!order.set().empty() || !order.unset().empty() || !order.file().empty()) {
        if (!has_merged()) throw invalid_settings(file_refusal_);
        auto changing = commit({order.caller().empty() ? "token:admin" : order.caller(),
                                [&order](auto& all) { carry_out(order, all); }, order.only_plan()});
        const auto changes = co_await changing;
        *report.mutable_changes() = {changes.begin(), changes.end()};
      }
      co_await describe_cluster(report);
    } catch (const invalid_settings& mistake) {
      report.set_refusal(mistake.what());
      report.set_is_invalid(true);
    } catch (const jobs::failure& failure) {
      report.set_for_now(true);
      report.set_refusal(failure.status == v1::CommandReply::INVALID
                             ? "the cluster holds its settings only when all nodes run release 23"
                             : "the root partition does not answer: " + failure.why);
    }
    co_return report;
  }

  NodeRecord record_;
  Stored latest_;
  key_values file_, in_force_;
  key_values pending_;  ///< lines that the file has lost, but that another node's may still have
  std::vector<std::string> problems_;
  std::string file_refusal_, unusable_;
  bool is_saved_ = true, has_read_ = false, needs_sealing_ = false;
  jobs::milliseconds confirmed_{};
  std::size_t posted_ = 0;
};

}  // namespace

desk_shell spawn_settings_desk(caf::actor_system& system, desk_options options) {
  if (options.own_thread) return system.spawn<settings_desk, caf::detached>(std::move(options));
  return system.spawn<settings_desk>(std::move(options));
}

}  // namespace dunlin::cluster_settings
