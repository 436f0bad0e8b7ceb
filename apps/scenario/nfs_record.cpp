#include "apps/scenario/nfs_record.hpp"

#include "runtime/crypto/hash.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace dunlin::scenario {

namespace {

std::string handle_in(const std::string& file) { return file.substr(stateid_bytes); }

file_call::outcome outcome_of(const file_call& call, const std::string& status) {
  using enum file_call::verb;
  using enum file_call::outcome;
  static const std::set<std::string> refusals{
      "ERR_ACCESS", "ERR_BADNAME", "ERR_DQUOT",  "ERR_EXIST",    "ERR_INVAL",
      "ERR_ISDIR",  "ERR_NOENT",   "ERR_NOTDIR", "ERR_NOTEMPTY", "ERR_OPENMODE",
      "ERR_PERM",   "ERR_ROFS",    "ERR_XDEV"};
  if (status == "OK") return done;
  if (status == "ERR_NOENT" && (call.does == look_up || call.does == remove)) return absent;
  if (status == "ERR_EXIST" && (call.does == create || call.does == make_directory)) return exists;
  return refusals.contains(status) ? no_effect : unknown;
}

}  // namespace

std::string nfs_record::path_of(const std::string& handle, const std::string& name) const {
  const auto known = paths_.find(handle);
  return (known == paths_.end() ? "" : known->second) + (name.empty() ? "" : "/" + name);
}

nfs_record::on_reply nfs_record::called(const caller& who, const texts& words, history::time at) {
  const auto& verb = words.at(0);
  if (verb == "unmount") locks.may_have_left(who.number);
  auto* closed = verb == "open w" || verb == "open x" ? &into_.note_open(who.bucket, at) : nullptr;
  return [this, who, verb, closed, call = called_on_tree(who, words, at),
          lock = called_on_locks(who, words, at)](const std::string& status, const texts& values,
                                                  history::time now) {
    if (call != nullptr) answered(*call, status, values, now);
    if (lock) {
      auto wrong = locks.answered(lock, status, now);
      if (lock->asked.locks) into_.note_lock(who.bucket, std::move(wrong));
    }
    if (closed != nullptr && status != "OK" && status != "no answer") *closed = now;
    if (status != "OK") return;
    if (verb == "mount") mounted(who.bucket, values.at(0), now);
    if (closed != nullptr)
      unclosed_.emplace(std::pair(who.number, handle_in(values.at(0))), closed);
    while (const auto open = verb == "close" ? unclosed_.extract({who.number, lock->asked.handle})
                                             : decltype(unclosed_)::node_type())
      *open.mapped() = now;
  };
}

lock_history::ticket nfs_record::called_on_locks(const caller& who, const texts& words,
                                                 history::time at) {
  const auto& verb = words.at(0);
  if (verb != "lock" && verb != "unlock" && verb != "close") return nullptr;
  lock_history::request request{who.number, handle_in(words.at(1)), verb == "lock"};
  if (verb != "close") {
    const std::uint64_t length = std::stoull(words.at(3));
    request.first = std::stoull(words.at(2));
    request.last = request.first + std::min(length - 1, UINT64_MAX - request.first);
    if (length == UINT64_MAX) request.last = UINT64_MAX;
  }
  request.words =
      fmt::format("{} {}, bytes {} to {}, by client {} at {}", verb, path_of(request.handle),
                  request.first, request.last, who.number, who.node);
  return locks.called(std::move(request), at);
}

file_call* nfs_record::called_on_tree(const caller& who, const texts& words, history::time at) {
  using enum file_call::verb;
  static const std::map<std::string, file_call::verb> verbs{
      {"link", link},         {"list", list},
      {"look_up", look_up},   {"mkdir", make_directory},
      {"open r", look_up},    {"open w", open_or_create},
      {"open x", create},     {"read", read},
      {"remove", remove},     {"rename", rename},
      {"stat", stat},         {"write", write},
      {"truncate", truncate}, {"punch", punch}};
  const auto known = verbs.find(words.at(0));
  if (known == verbs.end()) return nullptr;
  file_call call{known->second};
  call.handle = handle_in(words.at(1));
  std::string more;
  if (call.does == read || call.does == write || call.does == punch) {
    call.offset = std::stoull(words.at(2));
    call.length = call.does == write ? words.at(3).size() : std::stoull(words.at(3));
    if (call.does == write) call.bytes = words.at(3);
    more = fmt::format(", {} from {}", counted(call.length, "byte"), call.offset);
  } else if (call.does == truncate) {
    call.length = std::stoull(words.at(2));
    more = " to " + words.at(2);
  } else if (call.does != link && words.size() > 2) {
    call.name = words.at(2);
  }
  if (call.does == link || call.does == rename) {
    call.to_handle = handle_in(words.at(words.size() - 2));
    call.to_name = words.back();
    more = " to " + path_of(call.to_handle, call.to_name);
  }
  // An open without a name opens the handle itself.
  if (words.at(0).starts_with("open") && call.name.empty()) return nullptr;
  call.words =
      fmt::format("{} {}{} at {}", words.at(0), path_of(call.handle, call.name), more, who.node);
  if (call.changes_names())
    into_.note_path(call.to_handle.empty() ? path_of(call.handle, call.name)
                                           : path_of(call.to_handle, call.to_name));
  return into_.called_on_files(who.bucket, std::move(call), at);
}

void nfs_record::mounted(const std::string& bucket, const std::string& root, history::time at) {
  const auto name = bucket.substr(1, bucket.size() - 2);
  if (auto* call = into_.called_on_files(
          bucket, {.does = file_call::verb::mount, .name = name, .words = "mount /" + name}, at))
    answered(*call, "OK", {root}, at);
}

void nfs_record::answered(file_call& call, const std::string& status, const texts& values,
                          history::time at) {
  using enum file_call::verb;
  auto heard = status;
  if (status != "OK") {
    if (status.starts_with("ERR_")) heard = status.substr(status.find('_') + 1);
  } else if (call.does == read) {
    call.found = crypto::hex(crypto::md5::of(values.at(0)));
    heard =
        fmt::format("{} (md5 {}…)", counted(values.at(0).size(), "byte"), call.found.substr(0, 8));
  } else if (call.does == stat) {
    call.size = std::stoull(values.at(1));
    heard = counted(call.size, "byte");
  } else if (call.does == list) {
    call.names = values;
    std::ranges::sort(call.names);
    heard = fmt::format("{:.200}", fmt::format("[{}]", fmt::join(call.names, ", ")));
  } else if (!values.empty()) {
    call.found = handle_in(values.at(0));
    paths_[call.found] = path_of(call.handle, call.name);
  }
  into_.answered_on_files(call, outcome_of(call, status), std::move(heard), at);
}

}  // namespace dunlin::scenario
