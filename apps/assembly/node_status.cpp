#include "apps/assembly/node_status.hpp"

#include "apps/assembly/json_reader.hpp"

namespace dunlin::assembly {

namespace json = boost::json;

namespace {

json::array list(const std::vector<std::string>& words) {
  return json::array(words.begin(), words.end());
}

json::object to_object(const replica_status& replica) {
  json::object made{
      {"id", replica.id},
      {"role", replica.role},
      {"leader", replica.leader.empty() ? json::value(nullptr) : json::value(replica.leader)},
      {"term", replica.term},
      {"commit", replica.commit},
      {"applied", replica.applied},
      {"known_commit", replica.known_commit},
      {"learner", replica.learner},
      {"release", replica.release},
      {"members", list(replica.members)},
      {"first_hash", replica.first_hash},
      {"last_hash", replica.last_hash}};
  if (!replica.from_key.empty()) made["from_key"] = replica.from_key;
  if (replica.resting) made["resting"] = true;
  if (!replica.until_key.empty()) made["until_key"] = replica.until_key;
  if (!replica.sealing_keys.empty()) made["sealing_keys"] = list(replica.sealing_keys);
  if (!replica.facts.founding.empty()) made["founding"] = replica.facts.founding;
  if (replica.facts.backup_age_s) made["backup_age_s"] = *replica.facts.backup_age_s;
  if (replica.facts.restoring) made["restoring"] = true;
  if (replica.facts.lost_objects > 0) made["lost_objects"] = replica.facts.lost_objects;
  if (replica.facts.has_unlisted_losses) made["has_unlisted_losses"] = true;
  return made;
}

json::object to_object(const roster_status& roster) {
  json::array sets;
  for (const auto& one : roster.sets)
    sets.push_back(json::object{{"class", one.storage_class},
                                {"nodes", list(one.nodes)},
                                {"needed", one.needed},
                                {"quorum", one.quorum},
                                {"count", one.count},
                                {"coded", one.coded}});
  return {{"epoch", roster.epoch},
          {"holders", list(roster.holders)},
          {"removed", list(roster.removed)},
          {"spares", list(roster.spares)},
          {"partitions", json::array(roster.partitions.begin(), roster.partitions.end())},
          {"sets", std::move(sets)}};
}

roster_status read_roster(const json::value& value) {
  roster_status roster;
  const json_reader from{value};
  from.read("epoch", roster.epoch);
  from.read("holders", roster.holders);
  from.read("spares", roster.spares);
  from.read("removed", roster.removed);
  from.each("partitions", [&](const json::value& one) {
    boost::system::error_code error;
    roster.partitions.push_back(one.to_number<partition_id>(error));
  });
  from.read_all("sets", roster.sets, [](const json_reader& one, set_group& into) {
    one.read("class", into.storage_class);
    one.read("nodes", into.nodes);
    one.read("needed", into.needed);
    one.read("quorum", into.quorum);
    one.read("count", into.count);
    one.read("coded", into.coded);
  });
  return roster;
}

peer_status read_peer(const json::value& value) {
  peer_status peer;
  const json_reader from{value};
  from.read("node", peer.node);
  from.read("connected", peer.connected);
  from.read("error", peer.error);
  from.read("idle", peer.idle);
  return peer;
}

replica_status read_replica(const json::value& value) {
  replica_status replica;
  const json_reader from{value};
  from.read("id", replica.id);
  from.read("role", replica.role);
  from.read("leader", replica.leader);
  from.read("term", replica.term);
  from.read("commit", replica.commit);
  from.read("applied", replica.applied);
  from.read("known_commit", replica.known_commit);
  from.read("learner", replica.learner);
  from.read("resting", replica.resting);
  from.read("release", replica.release);
  from.read("members", replica.members);
  from.read("first_hash", replica.first_hash);
  from.read("last_hash", replica.last_hash);
  from.read("from_key", replica.from_key);
  from.read("until_key", replica.until_key);
  from.read("sealing_keys", replica.sealing_keys);
  from.read("founding", replica.facts.founding);
  if (from.find("backup_age_s")) from.read("backup_age_s", replica.facts.backup_age_s.emplace());
  from.read("restoring", replica.facts.restoring);
  from.read("lost_objects", replica.facts.lost_objects);
  from.read("has_unlisted_losses", replica.facts.has_unlisted_losses);
  return replica;
}

}  // namespace

std::string to_json(const node_status& status) {
  json::array peers, partitions;
  for (const auto& peer : status.peers)
    peers.push_back(json::object{{"node", peer.node},
                                 {"connected", peer.connected},
                                 {"error", peer.error},
                                 {"idle", peer.idle}});
  for (const auto& replica : status.partitions)
    partitions.push_back(to_object(replica));
  json::array doubts;
  for (const auto& one : status.doubts)
    doubts.push_back(json::object{{"node", one.node},
                                  {"state", one.state},
                                  {"since_ms", one.since_ms},
                                  {"duty", one.duty},
                                  {"accusers", list(one.accusers)}});
  json::array disks;
  for (const auto& one : status.disks)
    disks.push_back(json::object{{"folder", one.folder},
                                 {"class", one.kind},
                                 {"state", one.state},
                                 {"pages", one.pages},
                                 {"bytes", one.bytes},
                                 {"room", one.room}});
  json::object storage;
  for (const auto& [key, amount] : status.storage)
    storage[key] = amount;
  return json::serialize(json::object{
      {"name", status.name},
      {"pid", status.pid},
      {"version", status.version},
      {"roles", list(status.roles)},
      {"state", status.state},
      {"s3", status.s3 ? json::value(*status.s3) : json::value(nullptr)},
      {"balancer", status.balancer ? json::value(*status.balancer) : json::value(nullptr)},
      {"incarnation", status.incarnation},
      {"uptime_s", status.uptime_s},
      {"peers", std::move(peers)},
      {"partitions", std::move(partitions)},
      {"storage", std::move(storage)},
      {"disks", std::move(disks)},
      {"warnings", list(status.warnings)},
      {"troubles", list(status.troubles)},
      {"trouble_kinds", list(status.trouble_kinds)},
      {"bundle", status.bundle},
      {"certificate_ends", status.certificate_ends},
      {"doubts", std::move(doubts)},
      {"roster", to_object(status.roster)},
      {"sealing_keys",
       status.sealing_keys ? json::value(list(*status.sealing_keys)) : json::value(nullptr)}});
}

result<node_status> parse_node_status(std::string_view text) {
  boost::system::error_code error;
  const auto value = json::parse(text, error);
  if (error || !value.is_object()) return ec::bad_message;
  node_status status;
  const json_reader from{value};
  from.read("name", status.name);
  if (status.name.empty()) return ec::bad_message;
  from.read("pid", status.pid);
  from.read("version", status.version);
  from.read("roles", status.roles);
  from.read("state", status.state);
  if (std::string s3; from.read("s3", s3), !s3.empty()) status.s3 = s3;
  if (std::string url; from.read("balancer", url), !url.empty()) status.balancer = url;
  from.read("incarnation", status.incarnation);
  from.read("uptime_s", status.uptime_s);
  from.each("peers", [&](const auto& peer) { status.peers.push_back(read_peer(peer)); });
  from.each("partitions", [&](const auto& one) { status.partitions.push_back(read_replica(one)); });
  from.read("warnings", status.warnings);
  from.read("troubles", status.troubles);
  from.read("trouble_kinds", status.trouble_kinds);
  from.read("bundle", status.bundle);
  from.read("certificate_ends", status.certificate_ends);
  from.read_all("doubts", status.doubts, [](const json_reader& one, member_doubt& into) {
    one.read("node", into.node);
    one.read("state", into.state);
    one.read("since_ms", into.since_ms);
    one.read("duty", into.duty);
    one.read("accusers", into.accusers);
  });
  from.read_all("disks", status.disks, [](const json_reader& one, disk_status& into) {
    one.read("folder", into.folder);
    one.read("class", into.kind);
    one.read("state", into.state);
    one.read("pages", into.pages);
    one.read("bytes", into.bytes);
    one.read("room", into.room);
  });
  if (const auto* roster = from.find("roster")) status.roster = read_roster(*roster);
  if (const auto* keys = from.find("sealing_keys"); keys && keys->is_array())
    from.read("sealing_keys", status.sealing_keys.emplace());
  if (const auto* storage = from.find("storage"); storage && storage->is_object())
    for (const auto& [key, amount] : storage->get_object()) {
      std::uint64_t number = 0;
      json_reader{*storage}.read(key, number);
      status.storage[key] = number;
    }
  return status;
}

}  // namespace dunlin::assembly
