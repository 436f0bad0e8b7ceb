#include "tests/trials/trial_checks.hpp"

#include "tests/trials/cache_checks.hpp"
#include "tests/trials/files/file_checks.hpp"
#include "tests/trials/files/volume_checks.hpp"
#include "tests/trials/layout_check.hpp"
#include "tests/trials/rest_checks.hpp"

#include <fmt/format.h>

namespace dunlin::testkit {

using namespace std::chrono_literals;

static constexpr std::size_t states_max = 50'000;  // of the search for an order, per key
static constexpr std::size_t undecided_max = 3;    // keys of some thirty: a soak allows far less

/// Merges follow each other, and each waits until nobody repeats a command.
static constexpr auto time_to_move = 240s;
/// Of so many seeds one idles for a minute anyway: a cluster can also go wrong by being left alone.
static constexpr std::uint64_t rests_every = 13;

void await_moves(trial_mix& mix) {
  if (mix.cluster->shape().reshaped)
    mix.found.add_all("layout", check_layout(*mix.cluster, time_to_move));
}

void check_times(trial_mix& mix) {
  auto answer = 30s, silence = 30s;
  if (mix.cluster->clients()) {
    const auto& clients = mix.cluster->shape().clients;
    const auto a_try = std::chrono::ceil<std::chrono::seconds>(clients.answer_timeout + 5s);
    silence = clients.tries * a_try + clients.refusals * 3s;
    if (!mix.cluster->balancer_doors().empty()) answer = a_try;
  }
  const auto look = [&mix](const char* what, const auto& longest, std::chrono::seconds bound) {
    if (longest.took > bound)
      mix.found.add("progress",
                    fmt::format("{} {} {} ms", longest.request, what, longest.took.count()));
  };
  look("was answered after", mix.cluster->longest_answer(), answer);
  look("was given up after", mix.cluster->longest_silence(), silence);
}

void check_answers(trial_mix& mix) {
  mix.clients.read_all();
  mix.found.add_all("answers", mix.clients.history().mistakes());
  mix.found.add_all("listings", mix.clients.mistakes());
  mix.found.add_all("linearizable", mix.clients.history().judge_all(states_max));
  mix.report.histories = mix.clients.history().histories().size();
  mix.report.undecided = mix.clients.history().undecided();
  if (mix.report.undecided > undecided_max)
    mix.found.add("thin", fmt::format("{} of {} histories were too hard to judge",
                                      mix.report.undecided, mix.report.histories));
  // Until then a node may serve what it knew before the last change.
  mix.cluster->time().run_for(mix.cluster->topology().options.caches.at("object").staleness_max);
  mix.races.check_all();
  mix.found.add_all("races", mix.races.mistakes());
  // Rounds that failed put the next one off by up to sixteen times.
  mix.versions.read_all(collects_soon(*mix.cluster) ? 120s : 0s);
  mix.found.add_all("versions", mix.versions.mistakes());
  mix.found.add_all("pieces", mix.pieces.mistakes());
  mix.found.add_all("files", mix.files.mistakes());
  mix.found.add_all("snapshots", mix.snapshots.finish(mix.files.bucket_id()));
  mix.found.add_all("delegations", mix.delegations.mistakes());
  mix.found.add_all("leases", mix.leases.mistakes());
  mix.kms.read_all();
  mix.found.add_all("kms", mix.kms.mistakes());
  mix.found.add_all("operators", mix.operators.mistakes());
  mix.tickets.read_all();
  mix.found.add_all("tickets", mix.tickets.mistakes());
  mix.quotas.fill_up();
  mix.found.add_all("quotas", mix.quotas.mistakes());
  mix.found.add_all("volumes", mix.volumes.finish());
}

void check_coherence(trial_mix& mix) {
  mix.buckets.read_all();
  mix.users.read_all();
  mix.policies.read_all();
  mix.found.add_all("access", mix.users.mistakes());
  mix.found.add_all("access", mix.policies.mistakes());
  mix.found.add_all("answers", mix.buckets.mistakes());
  mix.found.add_all("buckets in time", mix.buckets.judge_all(states_max));
  mix.found.add_all("hearing", check_hearing(*mix.cluster, 20s));
  auto buckets = mix.buckets.names();
  for (auto& name : mix.policies.names())
    buckets.push_back(std::move(name));
  mix.found.add_all("caches", check_caches(*mix.cluster, {buckets, mix.users.access_keys(),
                                                          mix.users.policies()}));
  mix.found.add_all("look-ups", mix.lookups.mistakes());
  mix.found.add_all("staleness", check_staleness(*mix.cluster));
  mix.found.add_all("samples", mix.lookups.sampled_wrong());
}

void check_rest(trial_mix& mix) {
  rest_checks rest(*mix.cluster, mix.found,
                   {.bits_flipped = mix.faults.counts().contains("flip_bits"),
                    .may_lack_good_copies = mix.may_lack_good_copies()});
  if (mix.what.seed % rests_every == 0) mix.cluster->time().run_for(60s);
  rest.check_streams();
  rest.check_copies();
  await_moves(mix);
  mix.states.check_ticks_and_rows();
  mix.found.add_all("file rows", check_files(bucket_rows(*mix.cluster)));
  mix.found.add_all("volumes", check_quota_marks(bucket_rows(*mix.cluster)));
  rest.check_nodes();
  if (mix.what.seconds >= full_seconds &&
      (mix.faults.counts().size() < 3 || mix.cluster->requests() < operations_min))
    mix.found.add("thin", "fewer than 3 kinds of fault or 200 operations");
  rest.check_actors(mix.actors);
  if (collects_soon(*mix.cluster)) rest.check_collection(mix.faults.greatest_lead());
}

}  // namespace dunlin::testkit
