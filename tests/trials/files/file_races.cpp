#include "tests/trials/files/file_races.hpp"

#include "actors/file_manager/janitor.hpp"
#include "runtime/files/folding.hpp"
#include "tests/trials/files/chain_races.hpp"
#include "tests/trials/files/file_checks.hpp"
#include "tests/trials/files/file_model.hpp"
#include "tests/trials/files/index_races.hpp"

#include <fmt/format.h>

#include <array>
#include <functional>

namespace dunlin::testkit {

using namespace std::chrono_literals;

namespace {

struct mounted_locally {
  explicit mounted_locally(std::uint32_t partitions = 1, std::uint64_t seed = 1)
      : store(partitions, seed) {}

  void expect_sound_rows() {
    partition_rows all;
    for (auto& one : store.pieces)
      join_rows(all, rows_of(one.rows));
    for (const auto& wrong : check_files(all))
      expect_of_files(false, wrong);
  }

  local_files store;
  nfs::client client = store.new_client("racer");
  nfs::remote_file root = at_once(client.mount("home"));
};

}  // namespace

void race_model_and_listings(std::uint64_t seed) {
  mounted_locally at(1 + seed % 4, seed);
  file_model model(at.client, at.root, seed, [](auto) -> coro::async<bool> {
    throw std::runtime_error{"an I/O error without a fault"};
  });
  for (int step = 0; step < 150; ++step)
    at_once(model.step());
  at_once(model.check_all());
  at.expect_sound_rows();
  for (const std::string prefix : {"", "a", "a/", "b/a."})
    for (const std::string delimiter : {"", "/", ".", "/a"}) {
      std::set<std::string> expected;
      for (const auto& [key, one] : model.paths()) {
        const auto cut = delimiter.empty() ? key.npos : key.find(delimiter, prefix.size());
        if (!key.empty() && key.starts_with(prefix))
          expected.insert(cut == key.npos ? key : key.substr(0, cut + delimiter.size()));
      }
      expect_of_files(
          std::ranges::equal(at.store.list_keys(prefix, delimiter, 1 + seed % 5), expected),
          fmt::format("S3 lists other keys below {:?} with delimiter {:?}", prefix, delimiter));
    }
}

void race_folds(std::uint64_t seed) {
  constexpr std::size_t span = 400;
  mounted_locally at;
  const auto file = at_once(at.client.open(at.root, "file"));
  const auto inode = at_once(at.client.stat(file)).number();
  crypto::seeded_random random(seed);
  std::string expected(span, '\0');
  const auto patch = [&] {
    const auto offset = random.next() % (span - 100);
    expected.replace(offset, 100, random.bytes(100));
    at_once(at.client.write(file, offset, expected.substr(offset, 100)));
  };
  // The truncations of another cell push that of the first cell out of the write log.
  const auto cut = [&](std::uint64_t later_cuts) {
    expected.resize(random.next() % span);
    at_once(at.client.truncate(file, expected.size()));
    expected.resize(span);
    for (auto left = later_cuts + 1; left > 0; --left)
      at_once(at.client.truncate(file, 2 * files::cell_bytes + left));
  };
  cut(0);
  for (int round = 0; round < 12; ++round) {
    patch();
    patch();
    at.store.before_command = [&] { random.next() % 2 == 0 ? patch() : cut(random.next() % 40); };
    files::keyring keys(at.store, "", at.store.bucket_id);
    at_once(files::pack_or_fold(keys, random.next(), {inode, 0, 0, files::cell_work::fold}));
    at.store.before_command = nullptr;
    expect_of_files(at_once(at.client.read(file, 0, span)) == expected,
                    "a file has other bytes after a fold");
  }
  at.expect_sound_rows();
}

void race_packs(std::uint64_t seed) {
  constexpr std::size_t unit = 20, units = 12, span = unit * units;
  mounted_locally at;
  at.client.minor = 2;
  const auto file = at_once(at.client.open(at.root, "file"));
  const auto inode = at_once(at.client.stat(file)).number();
  crypto::seeded_random random(seed);
  std::string expected(span, '\0');
  // Most patches begin where another one ends, so that packs join them.
  const auto patch = [&] {
    const auto offset = random.next() % (units - 1) * unit + (random.next() % 4 == 0 ? 7 : 0);
    expected.replace(offset, unit, random.bytes(unit));
    at_once(at.client.write(file, offset, expected.substr(offset, unit)));
  };
  const auto punch = [&] {
    const auto offset = random.next() % (span - unit), length = 1 + random.next() % unit;
    expected.replace(offset, length, length, '\0');
    auto punching = nfs::on(file);
    punching.add(nfs::op::deallocate).fixed(file.state).u64(offset).u64(length);
    at_once(at.client.call(punching));
  };
  const auto cut = [&] {
    expected.resize(random.next() % span);
    at_once(at.client.truncate(file, expected.size()));
    expected.resize(span);
    at_once(at.client.truncate(file, span));
  };
  const auto copy = [&](files::cell_work work) {
    files::keyring keys(at.store, "", at.store.bucket_id);
    at_once(files::pack_or_fold(keys, random.next(), {inode, 0, 0, work}));
  };
  const auto pack = [&] { copy(files::cell_work::pack); };
  const auto fold = [&] { copy(files::cell_work::fold); };
  const std::array<std::function<void()>, 6> steps{patch, punch, punch, cut, pack, fold};
  cut();
  for (int round = 0; round < 12; ++round) {
    for (int left = 8; left > 0; --left)
      patch();
    at.store.before_command = [&] {
      for (auto left = random.next() % 4; left > 0; --left)
        steps.at(random.next() % steps.size())();
    };
    round % 4 == 3 ? fold() : pack();
    at.store.before_command = nullptr;
    expect_of_files(at_once(at.client.read(file, 0, span)) == expected,
                    "a file has other bytes after a pack");
  }
  at.expect_sound_rows();
}

void race_consolidations(std::uint64_t seed) {
  constexpr std::size_t span = 400, start = files::cell_bytes - span / 2;
  mounted_locally at;
  const auto file = at_once(at.client.open(at.root, "file"));
  const auto inode = at_once(at.client.stat(file)).number();
  crypto::seeded_random random(seed);
  for (int round = 0; round < 8; ++round) {
    auto expected = random.bytes(span);
    at_once(at.client.write(file, start, expected));
    const auto offset = random.next() % span;
    const auto truncates = round % 2 == 0;
    at.store.before_command = [&] {
      if (!truncates)
        return at_once(at.client.write(file, start + offset, {&++expected[offset], 1}));
      expected.replace(offset, span, span - offset, '\0');
      at_once(at.client.truncate(file, start + offset));
      at_once(at.client.truncate(file, start + span));
    };
    files::keyring keys(at.store, "", at.store.bucket_id);
    const auto done = at_once(files::consolidate(keys, random.next(), inode, 0, 2));
    expect_of_files(done.bytes == (truncates ? 0 : span) &&
                        at_once(at.client.read(file, start, span)) == expected,
                    "a consolidation has the wrong outcome");
  }
  at.expect_sound_rows();
}

void race_former_node(std::uint64_t seed) {
  mounted_locally at(1 + seed % 3, seed);
  const auto file = at_once(at.client.open(at.root, "file"));
  const auto repeat_through = [&](const node_id& node) {
    at.store.node = node;
    at.store.serve(at.store.last_call);
  };
  at.store.before_command = [&] { repeat_through("a2"); };
  at_once(at.client.mkdir(at.root, "once"));

  // This copy of the client has the same slots, and sends the same requests.
  auto moved = at.client;
  at.store.before_command = [&] {
    at.store.node = "a3";
    at_once(moved.write(file, 0, "old"));
    at_once(moved.write(file, 0, "new"));
  };
  at_once(status_of(at.client.write(file, 0, "old")));
  expect_of_files(at_once(moved.read(file, 0, 9)) == "new",
                  "the late write of a former node has replaced a newer one");
}

void race_lease_and_outage(std::uint64_t seed) {
  mounted_locally at;
  jobs::progress cleaning;
  files::janitor janitor(15s, *at.store.counts);
  const auto pass = [&](std::uint64_t rounds, bool with_leaders) {
    at.store.has_leaders = with_leaders;
    for (; rounds > 0; --rounds, at.store.now += 15s)
      at_once(janitor.run_round(at.store, cleaning));
  };
  const auto try_lock = [&](nfs::client other) {
    const auto file = at_once(other.open(at_once(other.mount("home")), "file"));
    return at_once(status_of(other.lock(file, 0, 1)));
  };
  at_once(at.client.lock(at_once(at.client.open(at.root, "file")), 0, 1));
  pass(1 + seed % 6, true);
  pass(10, false);
  pass(6, true);
  expect_of_files(try_lock(at.store.new_client("early")) == files::ERR_DENIED,
                  "a lock was lost within its lease");
  pass(3, true);
  expect_of_files(try_lock(at.store.new_client("late")) == files::OK, "a lock outlives its lease");
}

void run_file_races(std::uint64_t seed, findings& found) {
  for (const auto race :
       {race_model_and_listings, race_folds, race_packs, race_consolidations, race_former_node,
        race_lease_and_outage, race_takeovers, race_readers_and_clocks, race_crossed_moves,
        race_reshaping, race_conversion, race_locks, race_sorting})
    try {
      race(seed);
    } catch (const std::runtime_error& wrong) {
      found.add("file races", wrong.what());
    } catch (const files::unanswered&) {
      found.add("file races", "an operation has not ended");
    } catch (const files::refusal& why) {
      found.add("file races", "an operation failed with " + Error_Name(why.code));
    }
}

}  // namespace dunlin::testkit
