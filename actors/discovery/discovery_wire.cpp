#include "actors/discovery/discovery_wire.hpp"

#include <algorithm>

namespace dunlin::discovery {

namespace {

constexpr std::array<std::string_view, 5> state_words{"new", "ok", "suspected", "failed", "left"};
constexpr std::array<std::string_view, 3> duty_words{"in_service", "draining", "maintenance"};

std::uint64_t age_of(const member& one, time now) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>((now - one.since).count(), 0));
}

/// No sum of two overflows.
time span_of(std::uint64_t ms) { return time(std::min<std::uint64_t>(ms, 1ull << 48)); }

void write_member(v1::GossipMember& to, const member& one, time now) {
  to.set_key(one.key);
  to.set_version(one.version);
  to.set_health(static_cast<std::uint32_t>(one.state));
  to.set_age_ms(age_of(one, now));
  to.mutable_accusers()->Add(one.accusers.begin(), one.accusers.end());
  to.set_closed(one.closed);
  for (const auto& performs : one.functions) {
    auto& added = *to.add_functions();
    added.set_group(performs.group);
    added.set_address(performs.address);
  }
  to.set_about(one.about);
  to.set_keeper(one.keeper);
  to.set_lease_ms(static_cast<std::uint64_t>(one.lease.count()));
  to.set_duty(static_cast<std::uint32_t>(one.duty));
  to.set_duty_version(one.duty_version);
  to.set_release(one.release);
}

member read_member(const v1::GossipMember& from, time now) {
  member one{from.key(), from.version(), static_cast<health>(from.health()),
             now - span_of(from.age_ms())};
  one.accusers.assign(from.accusers().begin(), from.accusers().end());
  one.closed = from.closed();
  for (const auto& performs : from.functions())
    one.functions.push_back({performs.group(), performs.address()});
  one.about = from.about();
  one.keeper = from.keeper();
  one.lease = span_of(from.lease_ms());
  one.duty = static_cast<duty>(from.duty());
  one.duty_version = from.duty_version();
  one.release = from.release();
  return one;
}

}  // namespace

v1::Gossip to_message(const node_id& from, const gossip& said, time now) {
  v1::Gossip message;
  message.set_from(from);
  message.set_kind(static_cast<std::uint32_t>(said.what));
  message.set_sequence(said.sequence);
  message.set_target(said.target);
  message.set_wanted(said.wanted);
  if (said.what == gossip::kind::compare)
    message.mutable_digests()->Add(said.sums.begin(), said.sums.end());
  for (const auto& one : said.members)
    write_member(*message.add_members(), one, now);
  return message;
}

std::optional<gossip> to_gossip(const v1::Gossip& said, time now) {
  if (said.from().empty() || said.kind() > static_cast<std::uint32_t>(gossip::kind::differences))
    return std::nullopt;
  gossip read{static_cast<gossip::kind>(said.kind()), said.sequence(), said.target()};
  read.wanted = said.wanted();
  std::copy_n(said.digests().begin(), std::min<std::size_t>(said.digests().size(), shelves),
              read.sums.begin());
  for (const auto& one : said.members())
    if (one.health() < state_words.size() && one.duty() < duty_words.size())
      read.members.push_back(read_member(one, now));
  return read;
}

void add_instances(v1::Members& to, const member& one, const std::string& group, time now) {
  for (const auto& performs : one.functions) {
    if (!group.empty() && performs.group != group) continue;
    auto& instance = *to.add_instances();
    instance.set_group(performs.group);
    instance.set_id(one.key.substr(one.key.find('/') + 1));
    instance.set_address(performs.address);
    instance.set_state(std::string(to_string(one.state)));
    instance.set_since_ms(age_of(one, now));
    instance.set_duty(std::string(to_string(one.duty)));
    instance.set_keeper(one.keeper);
    if (one.state == health::suspected || one.state == health::failed)
      instance.mutable_accusers()->Add(one.accusers.begin(), one.accusers.end());
  }
}

std::string_view to_string(health state) { return state_words.at(static_cast<std::size_t>(state)); }
std::string_view to_string(duty which) { return duty_words.at(static_cast<std::size_t>(which)); }

std::optional<duty> duty_named(std::string_view word) {
  const auto* found = std::ranges::find(duty_words, word);
  if (found == duty_words.end()) return std::nullopt;
  return static_cast<duty>(found - duty_words.begin());
}

}  // namespace dunlin::discovery
