#include "apps/scenario/file_tree.hpp"

#include "runtime/crypto/hash.hpp"

#include <algorithm>
#include <bit>
#include <limits>
#include <ranges>

namespace dunlin::scenario {

namespace {

using file_verb = file_call::verb;
using file_outcome = file_call::outcome;

constexpr std::uint64_t top_directory = 0;
/// A call creates at most one id for each name of a key.
constexpr std::uint64_t ids_of_a_call = 2048;
/// No client of a scenario can read more in one request.
constexpr std::uint64_t compared_bytes_max = 256U << 20U;

bool is_file_id(std::uint64_t id) { return (id & 1U) != 0; }

}  // namespace

// ---- cells ----

std::optional<file_tree::cell> file_tree::exchange(const key& at, const std::optional<cell>& next) {
  const auto toggle = [&](const cell& one) {
    auto sum = std::hash<std::string_view>{}(std::get<3>(at));
    for (const std::uint64_t word :
         {static_cast<std::uint64_t>(std::get<0>(at)), std::get<1>(at), std::get<2>(at), one.number,
          std::bit_cast<std::uint64_t>(one.bytes.data()), one.bytes.size()})
      sum = scattered(sum ^ word);
    hash_ ^= sum;
  };
  std::optional<cell> before;
  if (const auto found = cells_.extract(at)) toggle(before.emplace(found.mapped()));
  if (next) toggle(cells_[at] = *next);
  return before;
}

void file_tree::set(const key& at, const std::optional<cell>& next) {
  journal_.emplace_back(at, exchange(at, next));
}

void file_tree::undo_to(std::size_t mark) {
  for (; journal_.size() > mark; journal_.pop_back())
    exchange(journal_.back().first, journal_.back().second);
}

std::optional<std::uint64_t> file_tree::number_at(const key& at) const {
  const auto found = cells_.find(at);
  return found == cells_.end() ? std::nullopt : std::optional{found->second.number};
}

// ---- names ----

std::optional<file_tree::id> file_tree::entry(id directory, std::string_view name) const {
  return number_at({part::entry, directory, 0, name});
}

void file_tree::set_entry(id directory, std::string_view name, std::optional<id> child) {
  set({part::entry, directory, 0, name}, child ? std::optional{cell{*child}} : std::nullopt);
}

file_tree::id file_tree::imply(id directory, std::string_view name) {
  const auto made = new_id(false);
  set_entry(directory, name, made);
  set({part::implied, made, 0, {}}, cell{});
  return made;
}

std::optional<file_tree::id> file_tree::entry_or_implied(id directory, std::string_view name) {
  const auto found = entry(directory, name);
  return found || !implied_.contains(name) ? found : imply(directory, name);
}

auto file_tree::children_of(id directory) const {
  return std::ranges::subrange(cells_.lower_bound({part::entry, directory, 0, {}}),
                               cells_.lower_bound({part::entry, directory, 1, {}})) |
         std::views::values | std::views::transform(&cell::number);
}

bool file_tree::may_be_empty(id directory) const {
  return std::ranges::all_of(children_of(directory), [this](id one) { return is_hollow(one); });
}

bool file_tree::is_hollow(id directory) const {
  return cells_.contains({part::implied, directory, 0, {}}) && may_be_empty(directory);
}

bool file_tree::is_within(id inner, id outer) const {
  return inner == outer ||
         (!is_file_id(outer) &&
          std::ranges::any_of(children_of(outer), [&](id one) { return is_within(inner, one); }));
}

bool file_tree::may_be_absent(id directory, std::string_view name) const {
  const auto found = entry(directory, name);
  return !found || is_hollow(*found);
}

/// A file may have several handles, but a handle means one file for ever.
bool file_tree::bind(const std::string& handle, id to) {
  if (handle.empty()) return true;  // no answer has come
  if (const auto known = number_at({part::handle, 0, 0, handle})) return *known == to;
  set({part::handle, 0, 0, handle}, cell{to});
  return true;
}

// ---- contents ----

std::uint64_t file_tree::size_of(id file) const {
  return number_at({part::size, file, 0, {}}).value_or(0);
}

// A piece is stored under the offset of its end, so that one search finds the first of a range.
void file_tree::clear_range(id file, std::uint64_t from, std::uint64_t until) {
  while (true) {
    const auto next = cells_.upper_bound({part::piece, file, from, {}});
    if (next == cells_.end() || std::get<1>(next->first) != file) return;
    const auto at = next->first;
    const auto bytes = next->second.bytes;
    const auto end = std::get<2>(at), begin = end - bytes.size();
    if (begin >= until) return;
    set(at, end > until ? std::optional{cell{0, bytes.substr(until - begin)}} : std::nullopt);
    if (begin < from) set({part::piece, file, from, {}}, cell{0, bytes.substr(0, from - begin)});
  }
}

void file_tree::write(id file, std::uint64_t offset, std::string_view bytes) {
  if (bytes.empty()) return;
  const auto end = offset + bytes.size();
  clear_range(file, offset, end);
  set({part::piece, file, end, {}}, cell{0, bytes});
  if (end > size_of(file)) set({part::size, file, 0, {}}, cell{end});
}

std::string file_tree::md5_of(id file, std::uint64_t offset, std::uint64_t length) const {
  const auto size = size_of(file);
  std::string bytes(std::min(length, size - std::min(size, offset)), '\0');
  const auto until = offset + bytes.size();
  for (auto next = cells_.upper_bound({part::piece, file, offset, {}});
       next != cells_.end() && std::get<1>(next->first) == file; ++next) {
    const auto end = std::get<2>(next->first), begin = end - next->second.bytes.size();
    if (begin >= until) break;
    const auto first = std::max(begin, offset);
    next->second.bytes.copy(bytes.data() + (first - offset), std::min(end, until) - first,
                            first - begin);
  }
  return crypto::hex(crypto::md5::of(bytes));
}

bool file_tree::has_md5(id file, const std::string& md5) const {
  return is_file_id(file) && size_of(file) <= compared_bytes_max &&
         md5_of(file, 0, compared_bytes_max) == md5;
}

// ---- calls ----

bool file_tree::apply(const file_call& call, std::size_t number,
                      std::span<const std::string_view> listed) {
  next_id_ = (number + 1) * ids_of_a_call;
  if (call.does == file_verb::mount) return bind(call.found, top_directory);
  if (call.is_of_s3()) return apply_to_key(call);
  const auto subject = number_at({part::handle, 0, 0, call.handle});
  if (!subject) return false;
  if (call.does == file_verb::list) return shows(call, *subject, listed);
  if (call.does == file_verb::link || call.does == file_verb::rename)
    return move_or_link(call, *subject);
  if (call.does == file_verb::look_up || call.changes_names())
    return !is_file_id(*subject) && apply_to_name(call, *subject);
  return is_file_id(*subject) ? apply_to_file(call, *subject) : call.does == file_verb::stat;
}

bool file_tree::apply_to_file(const file_call& call, id file) {
  if (call.does == file_verb::stat) return size_of(file) == call.size;
  if (call.does == file_verb::read) return md5_of(file, call.offset, call.length) == call.found;
  if (call.does == file_verb::write) {
    write(file, call.offset, call.bytes);
  } else if (call.does == file_verb::punch) {
    if (call.length > 0) clear_range(file, call.offset, call.offset + call.length);
  } else {
    clear_range(file, call.length, std::numeric_limits<std::uint64_t>::max());
    set({part::size, file, 0, {}}, cell{call.length});
  }
  return true;
}

bool file_tree::apply_to_name(const file_call& call, id directory) {
  const auto is_free = may_be_absent(directory, call.name);
  if (call.how == file_outcome::absent) return is_free;
  if (call.how == file_outcome::exists)
    return entry(directory, call.name) || implied_.contains(call.name);
  if (call.does == file_verb::look_up || call.does == file_verb::remove) {
    const auto child = entry_or_implied(directory, call.name);
    if (child && call.does == file_verb::remove) {
      if (!may_be_empty(*child)) return false;
      set_entry(directory, call.name, std::nullopt);
    }
    return child && bind(call.found, *child);
  }
  if (is_free)
    set_entry(directory, call.name, new_id(call.does != file_verb::make_directory));
  else if (call.does != file_verb::open_or_create)
    return false;
  return bind(call.found, *entry(directory, call.name));
}

bool file_tree::move_or_link(const file_call& call, id from) {
  const auto to = number_at({part::handle, 0, 0, call.to_handle});
  if (!to) return false;
  if (call.does == file_verb::link) {
    if (!is_file_id(from) || !may_be_absent(*to, call.to_name)) return false;
    set_entry(*to, call.to_name, from);
    return true;
  }
  const auto moved = entry_or_implied(from, call.name);
  if (!moved) return false;
  const auto replaced = entry(*to, call.to_name);
  if (replaced == moved) return true;  // POSIX keeps both names of one file
  if (is_within(*to, *moved) || (replaced && !may_be_empty(*replaced))) return false;
  set_entry(from, call.name, std::nullopt);
  set_entry(*to, call.to_name, moved);
  return true;
}

bool file_tree::shows(const file_call& call, id directory,
                      std::span<const std::string_view> listed) const {
  const auto is_known = [&](auto name) {
    return entry(directory, name) || implied_.contains(name);
  };
  const auto is_listed = [&](const auto& child) {
    return std::binary_search(call.names.begin(), call.names.end(), std::get<3>(child.first),
                              std::less<>{}) ||
           is_hollow(child.second.number);
  };
  return std::ranges::all_of(listed, is_known) &&
         std::all_of(cells_.lower_bound({part::entry, directory, 0, {}}),
                     cells_.lower_bound({part::entry, directory, 1, {}}), is_listed);
}

bool file_tree::apply_to_key(const file_call& call) {
  const auto names = names_in_key(call.name);
  const auto name = names.back();
  const auto puts = call.does == file_verb::put;
  std::optional<id> directory = top_directory;
  for (std::size_t i = 0; directory && i + 1 < names.size(); ++i) {
    const auto next = entry(*directory, names[i]);
    directory = !next && puts ? imply(*directory, names[i]) : next;
    if (directory && is_file_id(*directory)) directory.reset();
  }
  auto file = directory ? entry(*directory, name) : std::nullopt;
  if (file && !is_file_id(*file)) file.reset();
  if (call.does == file_verb::get)
    return call.how == file_outcome::absent
               ? !file
               : file && (call.is_listed || has_md5(*file, call.found));
  if (!directory) return !puts;
  if (name.empty()) {  // the key stands for the directory itself
    set({part::implied, *directory, 0, {}}, cell{});
    return true;
  }
  if (!puts) {
    if (file) set_entry(*directory, name, std::nullopt);
    return true;
  }
  if (!file && !may_be_absent(*directory, name)) return false;
  if (call.expects && (*call.expects ? !file || !has_md5(*file, **call.expects) : file.has_value()))
    return false;
  const auto made = new_id(true);
  set_entry(*directory, name, made);
  write(made, 0, call.bytes);
  return true;
}

}  // namespace dunlin::scenario
