// NFS reads that an access node answers from leased items.
#include "runtime/files/lease_pacer.hpp"
#include "runtime/observe/reached.hpp"
#include "tests/files/cluster_fixture.hpp"

#include <algorithm>
#include <functional>
#include <string>

namespace dunlin::testkit {

/// A leader notes the writes to a table only after the first request for a lease on it.
constexpr int first_recalls = 1;

/// With a queue, an access node also knows its buckets without asking.
static std::string files_with_queues(const std::string& metadata) {
  auto text = files_topology();
  text.insert(text.rfind("\"database\""), "\"queue\", ");
  text.insert(0, "[cache]\nsamples_per_second = 0\n");  // a sample asks the leader
  return text.insert(text.find("partitions"), metadata);
}

/// The reader uses a1 unless `route` says otherwise, and the writer uses a2. Neither node leads.
class NfsReads : public Files {
protected:
  explicit NfsReads(const std::string& metadata = "read_lease = true\n")
      : Files(files_with_queues(metadata)) {}

  void SetUp() override {
    Files::SetUp();
    run(reader.mount("home"));
    run(writer.mount("home"));
    written = run(writer.open(root, "file", {.mode = 0666}));
    run(writer.write(written, 0, "old"));
    file = {written.handle};
  }

  /// Waits until all rows are quiet, and then gets the leases that the reads need.
  void settle(const std::function<void()>& reads) {
    cluster.time().run_for(2500ms);
    reads();
    reads();
  }

  struct traffic {
    int messages = 0;
    int queries = 0;  ///< about the bucket's files
  };

  /// Counts what a1 sends to other nodes in 20 rounds of 100 ms, each with so many reads.
  traffic traffic_with(int repeats, const std::function<void()>& reads) {
    traffic sent;
    // Each query of the file module has these bytes. Background jobs ask other modules.
    const auto head = files::protocol.query(bucket_id, "", {}).module().SerializeAsString();
    cluster.network().set_meter([&](const node_id& from, std::size_t, const buffer& frame) {
      if (from != "a1") return;
      ++sent.messages;
      const auto has = [&](const std::string& part) { return frame->find(part) != frame->npos; };
      if (frame && has("PartitionQuery") && has(head)) ++sent.queries;
    });
    for (int round = 0; round < 20; ++round) {
      const auto ends = cluster.time().now() + 100ms;
      for (int call = 0; call < repeats; ++call)
        reads();
      cluster.time().run_for(std::max(ends - cluster.time().now(), 0ns));
    }
    cluster.network().set_meter({});
    return sent;
  }

  /// Pings, gossip and renewals follow the clock, so three times the reads add next to nothing.
  void expect_no_messages(const std::function<void()>& reads) {
    settle(reads);
    const auto few = traffic_with(1, reads), many = traffic_with(3, reads);
    EXPECT_EQ(few.queries + many.queries, 0);
    EXPECT_LT(many.messages, few.messages + 20);
  }

  double recalls() const {
    double sum = 0;
    for (const auto* name : {"d1", "d2", "d3"})
      sum += cluster.counted(name, "dunlin_partition_lease_recalls_total");
    return sum;
  }

  /// The recall shows that the reader had a lease. The caller checks what it reads next.
  void change_under_lease(const std::function<void()>& reads, const std::function<void()>& change) {
    settle(reads);
    const auto before = recalls();
    change();
    EXPECT_GT(recalls(), before);
  }

  void through_a2(const std::function<void()>& calls) {
    route = &moved;
    calls();
    route = &reading;
  }

  void set_mode(const nfs::remote_file& of, std::uint32_t mode) {
    auto what = nfs::on(of);
    auto& out = what.add(nfs::op::setattr).fixed(std::string(16, '\0'));
    nfs::write_bitmap(out, nfs::bitmap_of({nfs::attr::mode}));
    out.opaque(rpc::writer().u32(mode).bytes);
    run(writer.call(what));
  }

  std::string read(const nfs::remote_file& from) { return run(reader.read(from, 0, 100)); }
  files::Error read_status(const nfs::remote_file& from) {
    return run(status_of(reader.read(from, 0, 100)));
  }
  files::Error look_up_status(const nfs::remote_file& in, const std::string& name) {
    return run(status_of(reader.look_up(in, name)));
  }

  /// Counts the answers of the actors of the file caches from now on.
  void count_cache_answers() {
    cluster.on_cache_event([this](const auto& where, const cache_event& what) {
      const auto* served = std::get_if<cache_served>(&what);
      if (served && where.type == "file" && !served->answer.from_cache) ++cache_answers;
    });
  }

  virtual_mount reading{cluster, "reading", 1}, writing{cluster, "writer", 2},
      moved{cluster, "moved", 2};
  virtual_mount* route = &reading;
  nfs::client reader{[this](std::string record, std::function<void(std::string)> done) {
                       route->channel->send(std::move(record), std::move(done));
                     },
                     "reader"};
  nfs::client& writer = writing.client;
  nfs::remote_file written, file;
  int cache_answers = 0;
};

TEST_F(NfsReads, F13_RepeatedAttributesAndNamesCostNoMessage) {
  auto create = nfs::on(root);
  create.add(nfs::op::create).u32(files::SYMLINK).opaque("file").opaque("link").u32(0).u32(0);
  run(writer.call(create));
  auto read_link = nfs::on(run(writer.look_up(root, "link"))), access = nfs::on(file);
  read_link.add(nfs::op::readlink);
  access.add(nfs::op::access).u32(1);
  expect_no_messages([&] {
    EXPECT_EQ(run(reader.stat(file)).size(), 3u);
    EXPECT_EQ(run(reader.look_up(root, "file")).handle, file.handle);
    EXPECT_EQ(look_up_status(root, "absent"), files::ERR_NOENT);
    auto target = run(reader.call(read_link));
    target.next();
    EXPECT_EQ(target.next().text(), "file");
    run(reader.call(access));
  });
}

TEST_F(NfsReads, F13_RepeatedReadsCostNoMessageWithAnyStateid) {
  const auto for_both = run(reader.open(root, "file"));
  const auto locked = run(reader.lock(for_both, 0, 1));
  run(writer.write(written, files::cell_bytes - 2, "across"));
  expect_no_messages([&] {
    for (const auto& one : {file, for_both, locked})
      EXPECT_EQ(run(reader.read(one, 0, 3)), "old");
    EXPECT_EQ(run(reader.read(for_both, files::cell_bytes - 1, 100)), "cross");
    EXPECT_EQ(run(reader.read(for_both, UINT64_MAX - 1, 100)), "");
  });
}

TEST_F(NfsReads, ALeasedMapGivesTheBytesOfEverySpan) {
  std::string expected = "old";
  for (const std::size_t offset : {2, 9, 5, 20, 6}) {
    const std::string patch(4, static_cast<char>('a' + offset));
    run(writer.write(written, offset, patch));
    expected.resize(std::max(expected.size(), offset + patch.size()));
    expected.replace(offset, patch.size(), patch);
  }
  settle([&] { read(file); });
  for (std::size_t offset = 0; offset <= expected.size(); ++offset)
    for (const std::uint32_t length : {0, 1, 3, 30})
      EXPECT_EQ(run(reader.read(file, offset, length)), expected.substr(offset, length));
}

TEST_F(NfsReads, F13_AChangeOfContentsIsSeenAtOnce) {
  const auto opened = run(reader.open(root, "file", {.access = files::share_read}));
  const auto reads = [&] {
    read(opened);
    run(reader.stat(file));
  };
  change_under_lease(reads, [&] { run(writer.write(written, 0, "newer")); });
  EXPECT_EQ(read(opened), "newer");
  EXPECT_EQ(run(reader.stat(file)).size(), 5u);
  change_under_lease(reads, [&] { run(writer.truncate(written, 2)); });
  EXPECT_EQ(read(opened), "ne");
  change_under_lease(reads, [&] { set_mode(file, 0600); });
  EXPECT_EQ(run(reader.stat(file)).mode(), 0600u);
}

TEST_F(NfsReads, F13_AChangeOfNamesIsSeenAtOnce) {
  const auto directory = run(writer.mkdir(root, "directory"));
  const auto reads = [&] {
    for (const auto* name : {"first", "second"})
      look_up_status(directory, name);
  };
  change_under_lease(reads, [&] { run(writer.link(file, directory, "first")); });
  EXPECT_EQ(look_up_status(directory, "first"), files::OK);
  change_under_lease(reads, [&] { run(writer.rename(directory, "first", directory, "second")); });
  EXPECT_EQ(look_up_status(directory, "first"), files::ERR_NOENT);
  EXPECT_EQ(look_up_status(directory, "second"), files::OK);
  change_under_lease(reads, [&] { run(writer.remove(directory, "second")); });
  EXPECT_EQ(look_up_status(directory, "second"), files::ERR_NOENT);
  reader.uid = reader.gid = 2000;
  change_under_lease(reads, [&] { set_mode(directory, 0700); });
  EXPECT_EQ(look_up_status(directory, "first"), files::ERR_ACCESS);
}

TEST_F(NfsReads, F13_AReadNoticesAChangeOfItsOpenThroughAnotherNode) {
  reader.uid = reader.gid = 2000;
  const auto opened = run(reader.open(root, "file"));
  set_mode(file, 0600);
  const auto reads = [&] { EXPECT_EQ(read(opened), "old"); };
  auto downgrade = nfs::on(opened);
  downgrade.add(nfs::op::open_downgrade).fixed(opened.state).u32(0).u32(files::share_write).u32(0);
  change_under_lease(reads, [&] { through_a2([&] { run(reader.call(downgrade)); }); });
  EXPECT_EQ(read_status(opened), files::ERR_ACCESS);
  set_mode(file, 0644);
  change_under_lease(reads, [&] { through_a2([&] { run(reader.close(opened)); }); });
  EXPECT_EQ(read_status(opened), files::ERR_BAD_STATEID);
}

TEST_F(NfsReads, AReadNoticesACloseThroughItsOwnNode) {
  const auto opened = run(reader.open(root, "file", {.access = files::share_read}));
  settle([&] { read(opened); });
  run(reader.close(opened));
  EXPECT_EQ(read_status(opened), files::ERR_BAD_STATEID);
}

TEST_F(NfsReads, AnAnonymousReadNoticesModesAndDenials) {
  reader.uid = reader.gid = 2000;
  const auto reads = [&] { EXPECT_EQ(read(file), "old"); };
  change_under_lease(reads, [&] { set_mode(file, 0600); });
  EXPECT_EQ(read_status(file), files::ERR_ACCESS);
  set_mode(file, 0644);
  run(writer.close(written));
  change_under_lease(reads, [&] { run(writer.open(root, "file", {.deny = files::share_read})); });
  EXPECT_EQ(read_status(file), files::ERR_LOCKED);
}

TEST_F(NfsReads, AReadThroughADelegationEndsWithIt) {
  run(writer.close(written));
  reading.take_callbacks();
  auto& holder = reading.client;
  run(holder.mount("home"));
  const auto opened =
      run(holder.open(root, "file", {.access = files::share_read, .wish = nfs::wants_read}));
  ASSERT_FALSE(opened.delegation.empty());
  const nfs::remote_file delegated{opened.handle, opened.delegation};
  expect_no_messages([&] { EXPECT_EQ(run(holder.read(delegated, 0, 9)), "old"); });
  run(holder.return_delegation(opened));
  EXPECT_EQ(run(status_of(holder.read(delegated, 0, 9))), files::ERR_BAD_STATEID);
}

TEST_F(NfsReads, ANameWhoseInodeLiesInAnotherPartitionIsLeasedInBoth) {
  split_at(128);
  nfs::remote_file far;
  for (;; run(writer.remove(root, "far"))) {
    far = run(writer.mkdir(root, "far"));
    if (files::shard_of(run(writer.stat(far)).number()) >= 128) break;
  }
  auto look_up = nfs::on(root);
  look_up.add(nfs::op::lookup).opaque("far");
  nfs::write_bitmap(look_up.add(nfs::op::getattr), nfs::bitmap_of({nfs::attr::mode}));
  const auto mode = [&] {
    auto got = run(reader.call(look_up));
    got.next();
    got.next();
    nfs::read_bitmap(got.next());
    return rpc::reader(got.in.opaque()).u32();
  };
  expect_no_messages([&] { EXPECT_EQ(mode(), 0755u); });
  change_under_lease(mode, [&] { set_mode(far, 0750); });
  EXPECT_EQ(mode(), 0750u);
  change_under_lease(mode, [&] { run(writer.rename(root, "far", root, "gone")); });
  EXPECT_EQ(look_up_status(root, "far"), files::ERR_NOENT);
}

TEST_F(NfsReads, WorkOnOneFileAfterAnotherCausesNoRecalls) {
  const auto name = [](int index) { return std::to_string(index); };
  for (int index = 0; index < 20; ++index) {
    const auto made = run(reader.open(root, name(index)));
    run(reader.write(made, 0, "data"));
    run(reader.stat(made));
    run(reader.close(made));
  }
  cluster.time().run_for(3s);
  for (int index = 0; index < 20; ++index) {
    const auto opened = run(reader.open(root, name(index), {.access = files::share_read}));
    EXPECT_EQ(read(opened), "data");
    run(reader.stat(opened));
    run(reader.close(opened));
  }
  for (int index = 0; index < 20; ++index) {
    run(reader.stat(run(reader.look_up(root, name(index)))));
    run(reader.remove(root, name(index)));
  }
  EXPECT_LE(recalls(), first_recalls);
}

TEST_F(NfsReads, AFileThatIsBeingWrittenIsReadWithoutTheCache) {
  count_cache_answers();
  const auto began = cluster.time().now();
  for (std::uint64_t cell = 0; cell < 100; ++cell) {
    run(writer.write(written, cell * files::cell_bytes, "new"));
    EXPECT_EQ(run(reader.read(file, cell * files::cell_bytes, 4096)), "new");
    run(reader.stat(file));
  }
  const auto intervals = 1 + (cluster.time().now() - began) / files::lease_pacer::interval;
  EXPECT_LE(cache_answers, 1 + 2 * intervals);
  EXPECT_LT(cache_answers, 20);
  EXPECT_LE(recalls(), first_recalls);
}

TEST_F(NfsReads, MinorZeroReadsFromALeaseUntilItsOpenIsClosed) {
  auto& old = reading.client;
  old.minor = 0;
  // Returns the stateid with which the second result begins.
  const auto state_from = [&](const nfs::request& what) {
    auto got = run(old.call_without_session(what));
    got.next();
    return std::string(got.next().fixed(16));
  };
  nfs::request identify, confirm;
  identify.add(nfs::op::setclientid).u64(1).opaque("old").u32(0).opaque("tcp").opaque("").u32(0);
  auto known = run(old.call_without_session(identify));
  const auto id = known.next().u64();
  confirm.add(nfs::op::setclientid_confirm).u64(id).u64(known.in.u64());
  run(old.call_without_session(confirm));
  auto open = nfs::on(root), confirm_open = nfs::on(file), read = nfs::on(file),
       close = nfs::on(file);
  auto& how = open.add(nfs::op::open).u32(0).u32(files::share_read).u32(0).u64(id).opaque("owner");
  how.flag(false).u32(nfs::claim_name).opaque("file");
  confirm_open.add(nfs::op::open_confirm).fixed(state_from(open)).u32(1);
  const auto state = state_from(confirm_open);
  read.add(nfs::op::read).fixed(state).u64(0).u32(100);
  close.add(nfs::op::close).u32(2).fixed(state);
  const auto contents = [&] {
    auto got = run(old.call_without_session(read));
    got.next();
    got.next().flag();
    return got.in.text();
  };
  expect_no_messages([&] { EXPECT_EQ(contents(), "old"); });
  change_under_lease(contents, [&] { run(writer.write(written, 0, "new")); });
  EXPECT_EQ(contents(), "new");
  // The lease of the client lasts 90 s, and nothing but these reads renews it.
  for (int round = 0; round < 8; ++round) {
    cluster.time().run_for(20s);
    settle(contents);
  }
  change_under_lease(contents, [&] { run(old.call_without_session(close)); });
  EXPECT_EQ(run(status_of(old.call_without_session(read))), files::ERR_BAD_STATEID);
}

class ConfirmedNfsReads : public NfsReads {
protected:
  ConfirmedNfsReads() : NfsReads("") {}
};

TEST_F(ConfirmedNfsReads, EachReadNeedsOneConfirmationAndNoQuery) {
  const auto reads = [&] { EXPECT_EQ(read(file), "old"); };
  settle(reads);
  const auto& confirmed = reached_at<"lease.confirmed">::place;
  const auto before = confirmed.times();
  EXPECT_EQ(traffic_with(10, reads).queries, 0);
  EXPECT_EQ(confirmed.times(), before + 200);
}

TEST(LeasePacer, AsksForAnItemOncePerIntervalUntilItIsLent) {
  files::lease_pacer pacer;
  EXPECT_TRUE(pacer.may_ask("item", 0ms, 0ms));
  EXPECT_FALSE(pacer.may_ask("item", 499ms, 0ms));
  EXPECT_TRUE(pacer.may_ask("item", 500ms, 0ms));
  pacer.note_lent("item", 500ms);
  EXPECT_TRUE(pacer.may_ask("item", 501ms, 1s));
}

TEST(LeasePacer, DelaysANewOrForgottenItem) {
  files::lease_pacer pacer;
  EXPECT_FALSE(pacer.may_ask("item", 0ms, 100ms));
  EXPECT_TRUE(pacer.may_ask("item", 100ms, 100ms));
  EXPECT_FALSE(pacer.may_ask("item", 60s, 100ms));
}

TEST(LeasePacer, LimitsTheRefusalsOfAllItems) {
  files::lease_pacer pacer;
  for (int item = 0; item < files::lease_pacer::refusals_max; ++item)
    EXPECT_TRUE(pacer.may_ask(std::to_string(item), 0ms, 0ms));
  EXPECT_FALSE(pacer.may_ask("one", 0ms, 0ms));
  pacer.note_lent("0", 0ms);
  EXPECT_TRUE(pacer.may_ask("one", 0ms, 0ms));
  EXPECT_FALSE(pacer.may_ask("two", 0ms, 0ms));
  EXPECT_TRUE(pacer.may_ask("two", 500ms, 0ms));
}

}  // namespace dunlin::testkit
