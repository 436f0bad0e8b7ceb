#include "tests/trials/files/acl_model.hpp"

#include "tests/trials/files/file_workload.hpp"

#include <fmt/format.h>

namespace dunlin::testkit {

using coro::task;

namespace rfc {
namespace {

using ace_list = std::vector<nfs::wire_ace>;

// The letters are those of nfs4_acl(5).
constexpr std::uint32_t r = 0x1, w = 0x2, a = 0x4, x = 0x20, D = 0x40, t = 0x80, d = 0x1'0000,
                        C = 0x4'0000;
constexpr std::uint32_t to_files = 1, to_directories = 2, only_once = 4, not_here = 8, group = 0x40;
constexpr acl_model::user users[]{{1000, 1000}, {1001, 1000}, {1002, 2000}, {1003, 3000}};
constexpr std::size_t objects_max = 10;

enum class says : std::uint8_t { nothing, yes, no };

/// Section 6.2.1.
says first_word(const ace_list& acl, std::uint32_t right,
                const std::function<bool(const nfs::wire_ace&)>& matches) {
  for (const auto& one : acl)
    if ((one.flags & not_here) == 0 && (one.mask & right) != 0 && matches(one))
      return one.type == 0 ? says::yes : says::no;
  return says::nothing;
}

says ask(const acl_model::object& of, const acl_model::user& who, std::uint32_t right) {
  return first_word(of.acl, right, [&](const nfs::wire_ace& one) {
    if (one.who == "OWNER@") return who.uid == of.owner.uid;
    if (one.who == "GROUP@") return who.gid == of.owner.gid;
    return one.who == "EVERYONE@" ||
           one.who == std::to_string((one.flags & group) != 0 ? who.gid : who.uid);
  });
}

bool may(const acl_model::object& of, const acl_model::user& who, std::uint32_t right) {
  return ask(of, who, right) == says::yes;
}

/// Section 6.3.2.
std::uint32_t mode_of(const ace_list& acl) {
  std::uint32_t mode = 0;
  for (const std::string name : {"OWNER@", "GROUP@", "EVERYONE@"}) {
    const auto has = [&](std::uint32_t right) {
      return first_word(acl, right, [&](const auto& one) {
               return one.who == name || one.who == "EVERYONE@";
             }) == says::yes;
    };
    mode = 8 * mode + (has(r) ? 4 : 0) + (has(w) && has(a) ? 2 : 0) + (has(x) ? 1 : 0);
  }
  return mode;
}

/// Section 6.3.2.1 lets the group bits also have what named users and groups may do.
std::uint32_t shown_mode_of(const ace_list& acl) {
  auto mode = mode_of(acl);
  for (const auto& [right, bit] : {std::pair(r, 040U), {w, 020U}, {a, 020U}, {x, 010U}}) {
    const auto word = first_word(acl, right, [](const auto& one) {
      return one.type == 0 ? !one.who.ends_with('@') : one.who == "EVERYONE@";
    });
    if (word == says::yes) mode |= bit;
  }
  return mode;
}

/// Section 6.4.3.1.
ace_list inherited(const ace_list& parent, bool by_directory) {
  ace_list all;
  for (auto one : parent) {
    const auto flags = std::exchange(one.flags, one.flags & group);
    if (!by_directory || (flags & only_once) != 0) {
      if ((flags & (by_directory ? to_directories : to_files)) != 0) all.push_back(one);
    } else if ((flags & (to_files | to_directories)) != 0) {
      one.flags |= flags & (to_files | to_directories);
      if ((flags & to_directories) == 0) one.flags |= not_here;
      all.push_back(one);
    }
  }
  return all;
}

std::string story(const acl_model::object& of, const acl_model::user& who) {
  return fmt::format("for {}:{} on {} of {}:{} with the ACL {}", who.uid, who.gid, of.name,
                     of.owner.uid, of.owner.gid, nfs::acl_text(of.acl));
}

/// Section 6.4.1.1. It also must not change what the directory passes on, nor forget a denial.
void expect_mode_applied(const ace_list& before, const acl_model::object& after,
                         std::uint32_t mode) {
  const auto tale = fmt::format("after the mode {:o} on the ACL {}, {} has {}", mode,
                                nfs::acl_text(before), after.name, nfs::acl_text(after.acl));
  expect_of_files(shown_mode_of(after.acl) == mode, "the ACL has another mode " + tale);
  const auto barred = ((mode & 040U) != 0 ? 0 : r) | ((mode & 020U) != 0 ? 0 : w | a) |
                      ((mode & 010U) != 0 ? 0 : x);
  for (const auto& who : users) {
    const auto is_named = [&](const nfs::wire_ace& one) {
      return (one.flags & not_here) == 0 &&
             one.who == std::to_string((one.flags & group) != 0 ? who.gid : who.uid);
    };
    const auto is_granted = std::ranges::any_of(
        after.acl, [&](const auto& one) { return one.type == 0 && is_named(one); });
    for (const auto right : {r, w, a, x}) {
      const auto is_barred = (is_granted && (barred & right) != 0) ||
                             first_word(after.given, right, is_named) == says::no;
      expect_of_files(who.uid == after.owner.uid || !is_barred || !may(after, who, right),
                      fmt::format("{} has too many rights {}", who.uid, tale));
    }
  }
  for (const auto& who : users)
    expect_of_files((mode & 022U) != 0 || who.uid == after.owner.uid || !may(after, who, C),
                    fmt::format("{} can undo the mode {}", who.uid, tale));
  for (const auto by_directory : {false, true})
    expect_of_files(inherited(before, by_directory) == inherited(after.acl, by_directory),
                    "the inheritance has changed " + tale);
}

template <class T>
task<bool> expect_outcome(task<T> call, bool is_allowed, std::string what,
                          files::Error refused = files::ERR_ACCESS,
                          files::Error allowed = files::OK) {
  const auto got = co_await status_of(std::move(call));
  expect_of_files(got == (is_allowed ? allowed : refused),
                  fmt::format("an ACL decides wrongly: {} gave {}", what, Error_Name(got)));
  co_return is_allowed;
}

task<void> open_and_close(nfs::client& by, nfs::remote_file file, std::uint32_t access) {
  auto opening = by.open(file, "", {.access = access});
  const auto opened = co_await opening;
  co_await by.close(opened);
}

void write_given(rpc::writer& out, const std::optional<ace_list>& acl,
                 std::optional<std::uint32_t> mode) {
  rpc::writer values;
  if (acl) nfs::write_aces(values, *acl);
  if (mode) values.u32(*mode);
  nfs::write_bitmap(
      out,
      nfs::bitmap().set(nfs::attr::acl, acl.has_value()).set(nfs::attr::mode, mode.has_value()));
  out.opaque(values.bytes);
}

}  // namespace
}  // namespace rfc

acl_model::acl_model(nfs::client& by, const nfs::remote_file& directory, std::uint64_t seed)
    : client_(by), random_(seed) {
  objects_.push_back({.remote = directory, .name = "the top", .owner = {by.uid, by.gid}});
}

void acl_model::act_as(const user& who) {
  client_.uid = who.uid;
  client_.gid = who.gid;
}

task<bool> acl_model::begin() {
  auto setting = nfs::set_acl(client_, objects_.front().remote, "A:fd:EVERYONE@:rwax");
  const auto got = co_await status_of(std::move(setting));
  files::require(got == files::OK || got == files::ERR_ATTRNOTSUPP, got);
  if (got == files::OK) co_await fetch(objects_.front());
  co_return got == files::OK;
}

std::vector<nfs::wire_ace> acl_model::draw_acl(bool for_directory) {
  using namespace rfc;
  static const ace_list subjects = nfs::parse_acl(
      "A::OWNER@:,A::GROUP@:,A::EVERYONE@:,A::EVERYONE@:,A::1001:,A::1002:,A:g:1000:,A:g:3000:");
  ace_list all(random_() % 7);
  for (auto& one : all) {
    one = subjects[random_() % subjects.size()];
    one.type = random_() % 3 == 0 ? 1 : 0;
    for (const auto right : {r, w, a, x, w | a, D, t, d, C})
      if (random_() % (one.type == 0 ? 2 : 4) == 0) one.mask |= right;
    const std::uint32_t passed = for_directory ? random_() % 4 : 0;
    if (passed != 0) one.flags |= passed | (random_() % 3 == 0 ? random_() % 4 * only_once : 0);
  }
  return all;
}

task<std::uint32_t> acl_model::fetch(object& one) {
  act_as(one.owner);
  const auto text = co_await nfs::get_acl(client_, one.remote);
  const auto seen = co_await client_.stat(one.remote);
  one.acl = nfs::parse_acl(text);
  expect_of_files(seen.mode() == rfc::shown_mode_of(one.acl) ||
                      (may_be_release_22 && seen.mode() == rfc::mode_of(one.acl)),
                  fmt::format("{} has the mode {:o} and the ACL {}", one.name, seen.mode(), text));
  co_return seen.mode();
}

task<void> acl_model::step() {
  auto& one = *std::next(objects_.begin(), static_cast<int>(random_() % objects_.size()));
  const auto who = random_() % 3 == 0 ? one.owner : rfc::users[random_() % std::size(rfc::users)];
  const auto kind = random_() % 8;
  const auto is_leaf = one.parent && std::ranges::count(objects_, &one, &object::parent) == 0;
  const auto has_room = objects_.size() < rfc::objects_max;
  act_as(who);
  auto work = kind < 2                                   ? replace_acl(one, who)
              : kind == 2                                ? change_mode(one, who)
              : kind < 5 && one.is_directory && has_room ? create(one, who)
              : kind == 5 && is_leaf                     ? remove(one, who)
                                                         : try_rights(one, who);
  co_await work;
  act_as(objects_.front().owner);
}

// Section 6.3.1.1 lets a server always give the owner the right to write the ACL.

task<void> acl_model::replace_acl(object& one, user who) {
  const auto wanted = draw_acl(one.is_directory);
  auto setting = rfc::expect_outcome(nfs::set_acl(client_, one.remote, nfs::acl_text(wanted)),
                                     who.uid == one.owner.uid || rfc::may(one, who, rfc::C),
                                     "SETATTR of the ACL " + rfc::story(one, who), files::ERR_PERM);
  const auto is_set = co_await setting;
  if (is_set) one.given = wanted;
  const auto expected = is_set ? wanted : one.acl;
  co_await fetch(one);
  expect_of_files(one.acl == expected,
                  fmt::format("{} has the ACL {} instead of {}", one.name, nfs::acl_text(one.acl),
                              nfs::acl_text(expected)));
}

task<void> acl_model::change_mode(object& one, user who) {
  const auto shown = rfc::shown_mode_of(one.acl);
  const std::uint32_t mode = random_() % 4 == 0 ? shown : random_() % 01000;
  auto what = nfs::on(one.remote);
  rfc::write_given(what.add(nfs::op::setattr).fixed(one.remote.state), {}, mode);
  auto setting = rfc::expect_outcome(
      client_.call(what), who.uid == one.owner.uid || rfc::may(one, who, rfc::C),
      "SETATTR of the mode " + rfc::story(one, who), files::ERR_PERM);
  const auto is_set = co_await setting;
  if (!is_set) co_return;
  const auto before = one.acl;
  co_await fetch(one);
  if (mode == shown && one.acl == before) co_return;
  expect_of_files(mode != shown || may_be_release_22,
                  fmt::format("its own mode has changed the ACL of {} from {} to {}", one.name,
                              nfs::acl_text(before), nfs::acl_text(one.acl)));
  rfc::expect_mode_applied(before, one, mode);
}

/// A regular file always gets a mode from this client, so FIFOs show the other cases.
task<void> acl_model::create(object& directory, user who) {
  const auto kind = random_() % 5;
  object made{{}, std::to_string(++names_), &directory, kind < 2, who};
  const auto is_regular = kind >= 3;
  std::optional<std::uint32_t> mode;
  std::optional<rfc::ace_list> given;
  if (is_regular || random_() % 2 == 0) mode = random_() % 01000 | 0500U;
  if (!is_regular && random_() % 4 == 0) given = draw_acl(made.is_directory);
  const auto is_allowed = rfc::may(directory, who, rfc::x) &&
                          rfc::may(directory, who, made.is_directory ? rfc::a : rfc::w);
  const auto send = [&]() -> task<void> {
    if (is_regular) {
      auto opening = client_.open(directory.remote, made.name, {.mode = *mode});
      const auto opened = co_await opening;
      co_await client_.close(opened);
      co_return;
    }
    auto what = nfs::on(directory.remote);
    what.add(nfs::op::create).u32(made.is_directory ? files::DIRECTORY : files::FIFO);
    rfc::write_given(what.out.opaque(made.name), given, mode);
    co_await client_.call(what);
  };
  auto creating =
      rfc::expect_outcome(send(), is_allowed, "a creation " + rfc::story(directory, who));
  co_await creating;
  if (!is_allowed) co_return;
  made.remote = co_await client_.look_up(directory.remote, made.name);
  co_await fetch(made);
  const auto expected = given.value_or(rfc::inherited(directory.acl, made.is_directory));
  made.given = expected;
  if (mode && !given)
    rfc::expect_mode_applied(expected, made, *mode);
  else if (given || !expected.empty())
    expect_of_files(made.acl == expected,
                    fmt::format("a creation {} gave the ACL {}", rfc::story(directory, who),
                                nfs::acl_text(made.acl)));
  made.is_special = !is_regular && !made.is_directory;
  objects_.push_back(std::move(made));
}

/// Section 6.2.1.3.2.
task<void> acl_model::remove(object& one, user who) {
  const auto of_parent = rfc::ask(*one.parent, who, rfc::D), own = rfc::ask(one, who, rfc::d);
  const auto is_open = of_parent == rfc::says::nothing && own == rfc::says::nothing;
  const auto is_allowed = is_open ? rfc::may(*one.parent, who, rfc::w)
                                  : of_parent == rfc::says::yes || own == rfc::says::yes;
  auto removing = rfc::expect_outcome(
      client_.remove(one.parent->remote, one.name),
      is_allowed && rfc::may(*one.parent, who, rfc::x),
      "REMOVE " + rfc::story(one, who) + " below " + nfs::acl_text(one.parent->acl));
  const auto is_gone = co_await removing;
  if (is_gone) objects_.remove_if([gone = &one](const object& other) { return &other == gone; });
}

task<void> acl_model::try_rights(object& one, user who) {
  constexpr std::uint32_t access_read = 1, access_lookup = 2, access_modify = 4, access_extend = 8,
                          access_execute = 32;
  const auto tale = rfc::story(one, who);
  const auto reads = rfc::may(one, who, rfc::r), runs = rfc::may(one, who, rfc::x);
  // The server ties appending to writing, which section 6.2.1.3.1 allows if it errs on the safe
  // side.
  const auto writes =
      one.is_directory ? runs && (rfc::may(one, who, rfc::w) || rfc::may(one, who, rfc::a))
                       : rfc::may(one, who, rfc::w) && rfc::ask(one, who, rfc::a) != rfc::says::no;
  const auto to_run = one.is_directory ? access_lookup : access_execute;
  const auto to_write = one.is_directory ? access_extend : access_modify | access_extend;
  auto what = nfs::on(one.remote);
  what.add(nfs::op::access).u32(access_read | to_run | to_write);
  auto got = co_await client_.call(what);
  got.next();
  got.next().u32();
  const auto granted = got.in.u32();
  expect_of_files(
      granted == ((reads ? access_read : 0) | (runs ? to_run : 0) | (writes ? to_write : 0)),
      fmt::format("an ACL decides wrongly: ACCESS {} gave {:#x}", tale, granted));
  std::vector<task<bool>> tries;
  tries.push_back(rfc::expect_outcome(
      client_.stat(one.remote),
      who.uid == one.owner.uid || rfc::ask(one, who, rfc::t) != rfc::says::no, "GETATTR " + tale));
  if (one.is_directory) {
    tries.push_back(rfc::expect_outcome(client_.list(one.remote), reads, "READDIR " + tale));
    tries.push_back(rfc::expect_outcome(client_.look_up(one.remote, "none"), runs, "LOOKUP " + tale,
                                        files::ERR_ACCESS, files::ERR_NOENT));
  } else if (!one.is_special) {
    tries.push_back(rfc::expect_outcome(rfc::open_and_close(client_, one.remote, files::share_read),
                                        reads || runs, "OPEN for reading " + tale));
    tries.push_back(
        rfc::expect_outcome(rfc::open_and_close(client_, one.remote, files::share_write), writes,
                            "OPEN for writing " + tale));
  }
  for (auto& next : tries)
    co_await next;
}

task<void> file_workload::follow_acl_model(nfs::client& client, const nfs::remote_file& root) {
  const auto directory = co_await client.mkdir(root, "acls");
  acl_model model(client, directory, random_());
  model.may_be_release_22 = true;
  for (auto has_begun = false; !is_stopping_;) {
    if (has_begun)
      co_await model.step();
    else
      has_begun = co_await model.begin();
    co_await pause_(std::chrono::milliseconds(800));
  }
}

}  // namespace dunlin::testkit
