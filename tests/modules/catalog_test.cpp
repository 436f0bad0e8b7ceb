// Every table of the catalog goes through a sweep, a split, a backup, a restore and a merge.
#include "actors/partition/machine/change_notes.hpp"
#include "actors/partition/machine/key_codec.hpp"
#include "apps/backup/calls.hpp"
#include "apps/backup/moment.hpp"
#include "apps/backup/restoring.hpp"
#include "apps/backup/taking.hpp"
#include "apps/backup/upkeep.hpp"
#include "messages/audit/protocol.hpp"
#include "messages/backup_job/rules.hpp"
#include "messages/classes/protocol.hpp"
#include "messages/damage/protocol.hpp"
#include "messages/declarations/protocol.hpp"
#include "messages/events/rules.hpp"
#include "messages/files/protocol.hpp"
#include "messages/kms/protocol.hpp"
#include "messages/operators/protocol.hpp"
#include "messages/replication/rules.hpp"
#include "messages/set_id.hpp"
#include "messages/tenants/file_limits.hpp"
#include "messages/tenants/ledgers.hpp"
#include "messages/walks/protocol.hpp"
#include "tests/modules/fixture.hpp"

namespace dunlin::modules_test {

namespace {

using machine::placed;
using machine::table_spec;
using rows = std::map<std::string, std::string>;

/// Every run of pages in this test holds these bytes.
const std::string page_text(100, 'p');

rows rows_in(guest_cluster& cluster, partition_id partition, table where) {
  rows all;
  cluster.state(cluster.leader_of(partition), partition)
      ->scan(where, {}, [&](auto key, auto value) {
        // A fence starts a new life in the partition that takes it.
        all.emplace(key, where == table::fences ? "" : value);
        return true;
      });
  return all;
}

/// Returns what the rows of a table that is placed by content are about.
std::set<std::string> subjects_of(table where, const rows& all, const v1::HashRange& range) {
  std::set<std::string> subjects;
  for (const auto& [key, value] : all)
    if (machine::goes_with(range, where, key, value))
      subjects.insert(
          where == table::garbage
              ? machine::context::parse<v1::GarbageRecord>(value).layout().SerializeAsString()
              : key);
  return subjects;
}

v1::Layout pages_in(const table_spec& spec, const std::string& value) {
  using machine::context;
  v1::Layout pages;
  if (spec.pages == machine::pages_of::row) return context::parse<v1::ModuleRecord>(value).pages();
  if (spec.pages == machine::pages_of::upload)
    return context::parse<v1::PartRecord>(value).layout();
  if (spec.id == table::objects) return context::parse<v1::ObjectRecord>(value).layout();
  *pages.add_runs() = context::parse<v1::PageRun>(value);
  return pages;
}

void expect_pages(guest_cluster& cluster, const table_spec& spec) {
  if (spec.pages == machine::pages_of::nothing) return;
  int read = 0;
  for (const auto& [key, value] : rows_in(cluster, 1, spec.id))
    for (const auto& piece : backup::pieces_of(pages_in(spec, value))) {
      EXPECT_EQ(backup::read_piece(cluster.porters, piece), page_text);
      ++read;
    }
  EXPECT_GT(read, 0);
}

/// Writes, opens and locks a file. The partition takes the rows of files in any bucket.
void add_file(guest_cluster& cluster) {
  const auto id = cluster.id_of("work");
  files::Command snapshot, put, open, lock, prepare, abort;
  snapshot.mutable_snapshot()->mutable_take()->mutable_wish()->set_name("empty");
  snapshot.mutable_snapshot()->mutable_take()->set_snapshots_max(1);
  prepare.mutable_step()->mutable_prepare()->set_id("open");
  prepare.mutable_step()->mutable_prepare()->add_members();
  abort.mutable_step()->set_take_over("aborted");
  put.mutable_put_object()->set_key("file");
  put.add_data()->set_id(files::paged_bit);
  *put.mutable_data(0)->mutable_pages() = backup::write_piece(
      cluster.porters,
      owner_of_row(files::segment_table, id, files::shard_key(0), keys::number(files::paged_bit)),
      page_text);
  open.set_inode(files::root_inode);
  open.mutable_caller()->set_client(1);
  open.mutable_open()->set_name("file");
  open.mutable_open()->set_access(files::share_read);
  const auto run = [&](const files::Command& command) {
    const auto reply = cluster.run(1, files::protocol.command(id, files::shard_key(0), command));
    return machine::context::parse<files::Reply>(reply->payload());
  };
  run(snapshot);
  run(put);
  const auto opened = run(open);
  lock.set_inode(opened.inode().number());
  *lock.mutable_caller() = open.caller();
  *lock.mutable_state() = opened.state();
  lock.mutable_lock()->set_owner("owner");
  for (const auto& command : {lock, prepare, abort})
    run(command);
  files::LoanCommand lend;
  for (const auto& [row, value] : rows_in(cluster, 1, table::parts)) {
    lend.clear_loans();
    auto& loan = *lend.add_loans();
    loan.set_upload_id(std::string(keys::read_tail(row)->rest.substr(0, keys::id_bytes)));
    *loan.mutable_run() = machine::context::parse<v1::PartRecord>(value).layout().runs(0);
    cluster.run(1, files::loan_protocol.command(id, keys::read_tail(row)->key, lend));
  }
  files::SessionCommand mount;
  mount.mutable_exchange()->mutable_client()->set_id(1);
  mount.mutable_exchange()->mutable_client()->set_lease_ms(3'600'000);
  cluster.run(0, files::session_protocol.command("", "", mount));
}

/// The topology lacks the target, so the events stay.
void add_notification_rule(guest_cluster& cluster) {
  events::Rules rules;
  rules.add_all()->set_target("absent");
  rules.mutable_all(0)->set_kinds(events::kinds_named("s3:ObjectCreated:*"));
  v1::Command command;
  command.mutable_set_bucket_rules()->set_bucket_id(cluster.id_of("work"));
  command.mutable_set_bucket_rules()->mutable_rules()->set_notifications(rules.SerializeAsString());
  cluster.run(1, command);
}

/// The root partition has no pair, so nothing ships the pending rows or applies the staged ones.
void add_standby_rows(guest_cluster& cluster) {
  replication::PieceCommand copy, stage, own;
  copy.mutable_impose()->set_revision(1);
  copy.mutable_impose()->set_role(v1::StandbyRule::COPY);
  stage.set_session(1);
  for (const auto* key : {"a", "z"}) {
    auto& parcel = *stage.mutable_land()->add_parcels();
    parcel.set_key(key);
    parcel.add_entries()->set_kind(replication::FILE_ROW);
    parcel.mutable_entries(0)->set_id(std::string(1, files::inode_table));
  }
  own.mutable_impose()->set_revision(2);
  own.mutable_impose()->set_role(v1::StandbyRule::OWNER);
  for (const auto& command : {copy, stage, own})
    cluster.run(1, replication::piece_protocol.command(cluster.id_of("work"), "", command));
  replication::RootCommand store;
  store.mutable_store()->mutable_at()->set_url("https://store.test/bucket");
  cluster.run(0, replication::root_protocol.command("", "", store));
}

/// Gives every table rows, on both sides of the key "m". Returns pages that no row names.
v1::Layout fill(guest_cluster& cluster) {
  const auto send = [&](const char* method, const std::string& path, const std::string& query = {},
                        const std::string& body = {}) {
    const auto said = cluster.call("n1", method, path, query, body);
    EXPECT_LT(said.status, 300) << said.body;
    return said.body;
  };
  backup::moment(cluster.porters).keep_history(1h);
  send("PUT", "/gone");
  send("DELETE", "/gone");
  send("PUT", "/work");
  send("PUT", "/work", "versioning=",
       "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>");
  add_notification_rule(cluster);
  add_standby_rows(cluster);
  v1::Layout orphans;
  for (const std::string key : {"a", "z"}) {
    for (const auto& body : {page_text, page_text, std::string("small")})
      send("PUT", "/work/" + key, "", body);
    send("PUT", "/work/" + key + "-lender", "", page_text);
    EXPECT_EQ(cluster
                  .call("n1", "PUT", "/work/" + key + "-copy", "", "",
                        {{"x-amz-copy-source", "work/" + key + "-lender"}})
                  .status,
              200);
    const auto begun = send("POST", "/work/" + key, "uploads=");
    send("PUT", "/work/" + key,
         "partNumber=1&uploadId=" + begun.substr(begun.find("<UploadId>") + 10, 32), page_text);
    cluster.visit(key, "this becomes garbage");
    cluster.visit(key, page_text);
    const auto reserved = classes::pages_of_item(
        owner_of_row(0, cluster.id_of("work"), key, keys::number(0)),
        classes::set_id(1, classes::set_kind::external), std::string(keys::id_bytes, 'r'), 1);
    cluster.run(1, classes::reserving(reserved).command());
    orphans = backup::write_piece(cluster.porters,
                                  owner_of_row(static_cast<std::uint32_t>(guestbook::entries),
                                               cluster.id_of("work"), key, keys::number(0)),
                                  page_text);
  }
  add_file(cluster);
  v1::Command user, access, policy, note;
  user.mutable_create_user()->set_name("alice");
  access.mutable_create_access_key()->set_user("alice");
  access.mutable_create_access_key()->set_access_key("KEY");
  access.mutable_create_access_key()->set_secret("secret");
  policy.mutable_put_policy()->set_name("none");
  policy.mutable_put_policy()->set_document("{}");
  note.mutable_revival()->mutable_row()->set_table(static_cast<std::uint32_t>(root_notes));
  note.mutable_revival()->mutable_row()->mutable_record()->set_payload("note");
  tenants::UsageCommand usage;
  usage.mutable_add()->mutable_by()->set_sequence(1);
  for (const auto& command : {user, access, policy, note, tenants::protocol.command("", "", usage),
                              damage::protocol.command("", "", {})})
    EXPECT_EQ(cluster.run(0, command)->status(), status::OK);
  usage.mutable_add()->set_ledger(1);
  EXPECT_EQ(cluster.run(1, tenants::ledger_command(1, usage))->status(), status::OK);
  operators::OperatorChange sign_in;
  sign_in.mutable_signed_in()->set_name("carol");
  sign_in.mutable_signed_in()->set_source("ldap");
  cluster.run(0, operators::protocol.command("", "", sign_in));
  tenants::LimitsCommand limits;
  limits.set_account("000000000000");
  limits.mutable_set()->set_buckets(1);
  EXPECT_EQ(cluster.run(0, tenants::limits_protocol.command("", "", limits))->status(), status::OK);
  EXPECT_EQ(cluster.run(0, kms::record_use(kms::used_key("key", "vault:v1:AAAA")))->status(),
            status::OK);
  EXPECT_EQ(cluster.run(0, declarations::protocol.command("", "", {}))->status(), status::OK);
  backup_job::Command schedule;
  schedule.mutable_request();
  EXPECT_EQ(cluster.run(0, backup_job::protocol.command("", "", schedule))->status(), status::OK);
  EXPECT_EQ(cluster.run(0, walks::changing(walks::Command::START, {}))->status(), status::OK);
  audit::AuditCommand used;
  used.add_uses()->set_access_key("KEY");
  used.mutable_uses(0)->set_time_ms(cluster.wall_ms());
  EXPECT_EQ(cluster.run(0, audit::protocol.command("", "", used))->status(), status::OK);
  return orphans;
}

void expect_as_placed(guest_cluster& cluster, const table_spec& spec, const rows& before) {
  if (spec.place == placed::in_root) {
    EXPECT_EQ(rows_in(cluster, 0, spec.id), before);
  }
  const auto map = cluster.layout();
  for (const auto& partition : map.partitions()) {
    const auto range = maps::range_of(partition);
    const auto held = rows_in(cluster, partition.id(), spec.id);
    if (spec.place == placed::by_content) {
      EXPECT_FALSE(subjects_of(spec.id, before, range).empty());
      EXPECT_EQ(subjects_of(spec.id, held, range), subjects_of(spec.id, before, range));
    } else if (spec.place != placed::locally) {
      auto own = before;
      std::erase_if(own, [&](const auto& row) {
        return spec.place == placed::in_root || !machine::lies_in(range, row.first);
      });
      EXPECT_EQ(held, own);
    }
  }
}

}  // namespace

TEST(Catalog, TheRowsAndPagesOfEveryTableSurviveAsDeclared) {
  guest_cluster cluster;
  const auto each_table = [](const char* after,
                             const std::function<void(const table_spec&)>& check) {
    for (const auto& spec : machine::catalog()) {
      SCOPED_TRACE(fmt::format("table {} after {}", spec.name, after));
      check(spec);
    }
  };
  const auto home_of = [](const table_spec& spec) {
    return spec.place == placed::in_root ? 0u : 1u;
  };
  const auto orphans = fill(cluster);
  cluster.time().run_for(30s);
  EXPECT_FALSE(backup::read_piece(cluster.porters, backup::pieces_of(orphans).at(0)));
  std::map<table, rows> before;
  each_table("a sweep", [&](const table_spec& spec) {
    before[spec.id] = rows_in(cluster, home_of(spec), spec.id);
    EXPECT_TRUE(spec.place == placed::locally || !before[spec.id].empty())
        << "Give it rows in fill().";
    expect_pages(cluster, spec);
  });

  v1::LayoutOrder split, merge;
  split.set_action(v1::LayoutOrder::SPLIT);
  split.set_bucket("work");
  split.set_key("m");
  ASSERT_NO_FATAL_FAILURE(reshape(cluster, split, 2));
  each_table("a split",
             [&](const auto& spec) { expect_as_placed(cluster, spec, before[spec.id]); });

  const auto shelf = backup::shelf_on_disk(std::make_shared<simulation::sim_disk>(1), "archive");
  const auto archive = backup::archive::open_or_make(*shelf, {}, cluster.porters);
  const auto taken = backup::take_backup(cluster.porters, archive, {}, 0);
  EXPECT_EQ(backup::prune_archive(cluster.porters, archive, 1).files, 0u);

  merge.set_action(v1::LayoutOrder::MERGE);
  merge.set_partition(2);
  ASSERT_NO_FATAL_FAILURE(reshape(cluster, merge, 1));
  each_table("a merge",
             [&](const auto& spec) { expect_as_placed(cluster, spec, before[spec.id]); });

  // Bucket ids, ticks and page ids change in a restore, so rows are counted and pages are read.
  guest_cluster restored;
  backup::restore_all(restored.porters, {archive, taken.saved, {}});
  restored.time().run_for(30s);
  each_table("a restore", [&](const table_spec& spec) {
    if (spec.backups == machine::in_backups::no && spec.place != placed::with_object) return;
    if (spec.name == "cluster_settings") return;  // a restore only names them
    EXPECT_EQ(rows_in(restored, home_of(spec), spec.id).size(), before[spec.id].size());
    expect_pages(restored, spec);
  });
  EXPECT_EQ(rows_in(restored, 0, root_notes), before[root_notes]);
  EXPECT_EQ(restored.visit("z"), page_text);
}

}  // namespace dunlin::modules_test
