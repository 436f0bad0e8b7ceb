#include "tests/trials/files/delegation_workload.hpp"

#include <fmt/format.h>

namespace dunlin::testkit {

using namespace std::chrono_literals;
using coro::task;

static constexpr std::array conflicting_changes{
    "S3 PUT", "S3 DELETE", "OPEN for writing", "WRITE", "SETATTR", "LINK", "RENAME", "REMOVE"};

delegation_workload::delegation_workload(virtual_cluster& cluster)
    : cluster_(cluster), random_(cluster.seed() * 7919 + 86), pause_([this](auto span) {
        return coro::async<bool>{[this, span](auto done) {
          cluster_.time().events().after(span, [done] { done(true); });
        }};
      }) {}

void delegation_workload::begin() {
  reader_.emplace(cluster_, "nfs-holder", random_());
  writer_.emplace(cluster_, "nfs-changer", random_());
  reader_->take_callbacks().on_recall = [this](const nfs::remote_file& file) {
    const auto is_known = held_ && held_->delegation == file.state && held_->handle == file.handle;
    is_recalled_ = is_recalled_ || is_known;
    return is_known;
  };
  tasks_.emplace_back(guarded(change_files(), *writer_)).start();
  tasks_.emplace_back(guarded(hold_delegations(), *reader_)).start();
}

task<void> delegation_workload::guarded(task<void> work, virtual_mount& mount) {
  try {
    co_await work;
    co_await status_of(mount.client.unmount());  // a repeat finds the session gone
  } catch (const std::runtime_error& wrong) {
    mistakes_.emplace_back(wrong.what());
  } catch (const files::refusal& why) {
    mistakes_.push_back("an operation failed with " + Error_Name(why.code));
  } catch (const rpc::bad_xdr&) {
    mistakes_.emplace_back("a reply is malformed");
  }
  mount.channel->disconnect();
  ++ended_;
}

task<void> delegation_workload::hold_delegations() {
  auto& client = reader_->client;
  auto mounting = client.mount("files");
  co_await mounting;
  has_reader_ = true;
  for (int turn = 1; ended_ == 0; ++turn) {
    co_await pause_(200ms);
    const auto flags = std::exchange(client.status_flags, 0);
    if ((flags & nfs::status_flag::path_down) != 0) co_await client.bind();
    if (held_ && (is_recalled_ || (flags & nfs::status_flag::back_channel_fault) != 0)) {
      const auto file = *std::exchange(held_, std::nullopt);
      const auto outcome = co_await status_of(client.return_delegation(file));
      files::require(outcome == files::OK || outcome == files::ERR_DELEG_REVOKED, outcome);
    } else if (turn % (held_ ? 10 : 100) == 0) {
      co_await client.renew();
    }
  }
}

task<void> delegation_workload::change_files() {
  auto& client = writer_->client;
  auto mounting = client.mount("files");
  const auto root = co_await mounting;
  const auto directory = co_await client.mkdir(root, "delegated", 0777);
  for (int number = 0; !is_stopping_ && ended_ == 0; ++number) {
    co_await pause_(1ms * (random_() % 5000));
    if (!has_reader_) continue;
    auto changing = change_under_delegation(directory, std::to_string(number));
    co_await changing;
  }
}

task<void> delegation_workload::change_under_delegation(nfs::remote_file directory,
                                                        std::string name) {
  const nfs::open_options to_create{.mode = 0666};
  const nfs::open_options to_read{
      .create = std::nullopt, .access = files::share_read, .wish = nfs::wants_read};
  const auto created = co_await writer_->client.open(directory, name, to_create);
  co_await writer_->client.close(created);
  co_await pause_(1ms * (random_() % 200));  // a delayed close prevents the delegation
  const auto opened = co_await reader_->client.open(directory, name, to_read);
  is_recalled_ = false;
  if (!opened.delegation.empty()) held_ = opened;
  co_await reader_->client.close(opened);
  const auto kind = random_() % conflicting_changes.size();
  const auto began = cluster_.time().now();
  for (auto is_done = false; !is_done && ended_ == 0;) {
    auto trying = try_change(kind, directory, name, opened);
    is_done = co_await trying;
    if (!is_done) co_await pause_(500ms);
  }
  if (!held_ || ended_ > 0) co_return;
  const auto took = cluster_.time().now() - began;
  held_.reset();
  const auto outcome = co_await status_of(reader_->client.return_delegation(opened));
  expect_of_files(
      outcome == files::ERR_DELEG_REVOKED && took >= cluster_.topology().options.nfs.lease,
      fmt::format("a delegation has outlived a conflicting {} ({})", conflicting_changes.at(kind),
                  Error_Name(outcome)));
}

task<bool> delegation_workload::try_change(std::size_t kind, nfs::remote_file directory,
                                           std::string name, nfs::remote_file file) {
  const std::string what = conflicting_changes.at(kind), other_name = name + "b";
  if (what.starts_with("S3 ")) {
    coro::async<virtual_cluster::answer> sending([&](auto done) {
      cluster_.send(cluster_.any_access_node(random_), what.substr(3), "/files/delegated/" + name,
                    "", "", done);
      cluster_.time().events().after(12s, [done] { done({}); });
    });
    const auto said = co_await sending;
    co_await writer_->client.renew();
    co_return said.status == 200 || said.status == 204;
  }
  auto& client = writer_->client;
  const nfs::remote_file bare{file.handle};
  auto changing = what == "WRITE"     ? status_of(client.write(bare, 0, "x"))
                  : what == "SETATTR" ? status_of(client.truncate(bare, 9))
                  : what == "LINK"    ? status_of(client.link(bare, directory, other_name))
                  : what == "RENAME"
                      ? status_of(client.rename(directory, name, directory, other_name))
                  : what == "REMOVE" ? status_of(client.remove(directory, name))
                                     : status_of(client.open(directory, name));
  const auto outcome = co_await changing;
  files::require(outcome == files::OK || outcome == files::ERR_DELAY ||
                     outcome == files::ERR_NOSPC || outcome == files::ERR_IO,
                 outcome);
  co_return outcome == files::OK;
}

}  // namespace dunlin::testkit
