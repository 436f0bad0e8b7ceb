#include "tests/trials/leases/quiet_items.hpp"

#include "apps/testkit/verdicts/s3_history.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace dunlin::testkit {

using coro::task;

namespace {

constexpr int quiet_reads_max = 3;  // that wait for one item at one node

/// Returns the operations that lead up to the first read that no order explains.
std::vector<register_operation> first_contradiction(const std::vector<register_operation>& all) {
  constexpr std::ptrdiff_t shown_max = 16;
  std::vector<register_operation> judged;
  std::ranges::copy_if(all, std::back_inserter(judged), &register_operation::writes);
  auto end = all.begin();
  for (; end != all.end() && linearizable(judged); ++end)
    if (!end->writes) judged.push_back(*end);
  const auto begin = end - std::min(shown_max, end - all.begin());
  std::vector<register_operation> shown;
  std::copy_if(all.begin(), begin, std::back_inserter(shown),
               [](const auto& one) { return one.writes; });
  shown.insert(shown.end(), begin, end);
  return shown;
}

}  // namespace

pause_function pause_in(virtual_cluster& cluster) {
  return [&cluster](std::chrono::milliseconds span) {
    return coro::async<bool>{[&cluster, span](auto done) {
      cluster.time().events().after(span, [done] { done(true); });
    }};
  };
}

quiet_items::quiet_items(virtual_cluster& cluster, std::vector<node_id> nodes)
    : cluster_(cluster), nodes_(std::move(nodes)) {}

std::size_t quiet_items::add_object(std::string path) {
  items_.push_back({.kind = quiet_kind::object, .path = std::move(path)});
  return items_.size() - 1;
}

// The search lets operations of one instant take either order, which would excuse a stale read.
register_operation::time quiet_items::stamp() {
  return last_stamp_ = std::max(cluster_.time().now(), last_stamp_ + std::chrono::nanoseconds(1));
}

void quiet_items::start(task<void> work) {
  tasks_.remove_if([](const task<void>& one) { return one.done(); });
  tasks_.emplace_back(guarded(std::move(work))).start();
}

task<void> quiet_items::guarded(task<void> work) {
  try {
    co_await work;
  } catch (const files::refusal& why) {
    errors_.push_back("an operation on a quiet item failed with " + Error_Name(why.code));
  } catch (const rpc::bad_xdr&) {
    errors_.emplace_back("a reply about a quiet item is malformed");
  }
}

bool quiet_items::is_idle() const { return std::ranges::all_of(tasks_, &task<void>::done); }

coro::async<virtual_cluster::answer> quiet_items::s3(const node_id& through, const char* method,
                                                     const std::string& path,
                                                     const std::string& body) {
  return coro::async<virtual_cluster::answer>{
      [=, this](auto done) { cluster_.send(through, method, path, "", body, done); }};
}

// ---- reads ----

void quiet_items::read(std::size_t item, const node_id& through) {
  auto& one = items_.at(item);
  if (cluster_.runs(through) && one.open_reads[through] < quiet_reads_max)
    start(run_read(one, through));
}

void quiet_items::read_everywhere(std::size_t item) {
  for (const auto& name : nodes_)
    read(item, name);
}

task<void> quiet_items::run_read(item_state& one, node_id through) {
  register_operation seen;
  seen.called = stamp();
  auto is_answered = true;
  ++one.open_reads[through];
  if (one.kind == quiet_kind::object || one.kind >= quiet_kind::download) {
    auto getting = s3(through, "GET", one.path);
    const auto said = co_await getting;
    if (said.status == 200) seen.value = said.body;
    is_answered = seen.value || said.body.find("NoSuchKey") != std::string::npos;
  } else {
    auto reading = read_file(one, through);
    seen.value = co_await reading;
  }
  --one.open_reads[through];
  seen.answered = stamp();
  if (is_answered) one.history.push_back(std::move(seen));
}

// ---- changes ----

// Only files carry the mark of plain text, because an object's bucket may have no encryption.
quiet_items::value quiet_items::next_value(const item_state& one) {
  const auto numbered = fmt::format("{:08}", one.changes);
  switch (one.kind) {
    case quiet_kind::object: return one.changes % 3 == 2 ? value() : numbered;
    case quiet_kind::attributes: return std::to_string(one.changes);
    case quiet_kind::name:
    case quiet_kind::path: return one.changes % 2 == 1 ? value() : "present";
    case quiet_kind::contents:
    case quiet_kind::download: break;
  }
  return numbered + std::string(plain_mark);
}

void quiet_items::change(std::size_t item, const node_id& through) {
  if (!is_changing(item)) start(run_change(item, through));
}

task<void> quiet_items::run_change(std::size_t item, node_id through) {
  auto& one = items_.at(item);
  register_operation write;
  write.writes = true;
  write.value = next_value(one);
  write.called = stamp();
  one.is_changing = true;
  one.last_change = one.history.size();
  one.history.push_back(write);
  auto is_acknowledged = true;
  if (one.kind == quiet_kind::object) {
    auto sending = s3(through, write.value ? "PUT" : "DELETE", one.path, write.value.value_or(""));
    const auto said = co_await sending;
    is_acknowledged = said.status / 100 == 2;
  } else {
    auto changing = change_file(one, through, write.value);
    co_await changing;
  }
  ++one.changes;
  one.is_changing = false;
  if (is_acknowledged) learn_of_change(item);
}

bool quiet_items::has_changed(std::size_t item) const {
  const auto& one = items_.at(item);
  return one.history.at(one.last_change).answered.has_value();
}

void quiet_items::learn_of_change(std::size_t item) {
  auto& one = items_.at(item);
  if (!has_changed(item)) one.history.at(one.last_change).answered = stamp();
  read_everywhere(item);
}

std::vector<std::string> quiet_items::mistakes() const {
  auto wrong = errors_;
  for (const auto& one : items_) {
    if (linearizable(one.history)) continue;
    auto history = one.history;
    std::ranges::stable_sort(history, {}, &register_operation::called);
    wrong.push_back("no order explains the history of " + one.path +
                    to_text(first_contradiction(history)));
  }
  return wrong;
}

}  // namespace dunlin::testkit
