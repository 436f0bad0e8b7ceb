// How classes come and go, and which policies the cluster can keep.
#include <fmt/ranges.h>

#include "actors/placement/controller/class_plan.hpp"
#include "runtime/topology/class_rules.hpp"

namespace dunlin::steward {
namespace {

using classes::set_kind;

constexpr std::uint32_t voters_max = 9, voting_buckets_max = 1000, pinned_buckets_max = 400,
                        policy_page_bytes_min = 64U << 10U;

void refuse_if_any(std::string flaw) {
  if (!flaw.empty()) throw refusal{std::move(flaw)};
}

void open_table(v1::ClusterMap& draft) {
  if (!draft.has_classes()) draft.mutable_classes()->set_founded_voters(draft.root_nodes_size());
}

v1::StorageClass* class_named(v1::ClusterMap& draft, const std::string& name) {
  if (!draft.has_classes()) return nullptr;
  auto& all = *draft.mutable_classes()->mutable_all();
  const auto found =
      std::find_if(all.rbegin(), all.rend(), [&](const auto& one) { return one.name() == name; });
  return found == all.rend() ? nullptr : &*found;
}

v1::StorageClass active_class(const v1::ClusterMap& draft, const std::string& name) {
  const auto id = classes::active_id(draft, name);
  if (!id) throw refusal{fmt::format("the cluster has no class {:?}: see dunlin class list", name)};
  return classes::all_classes(draft)[*id];
}

void add_sets(v1::ClusterMap& draft, const v1::StorageClass& of, set_kind kind) {
  group vacant{.rule = rule_of(draft, classes::set_id(of.id(), kind))};
  add_vacancies(vacant, classes::shape_of(of, kind).width);
  std::vector groups(of.sets(), vacant);
  even_out(groups, places_for_sets(draft, {}));
  for (std::uint32_t index = 0; index < of.sets(); ++index) {
    auto& nodes = groups[index].nodes;
    // Reads use only the data columns, so each node gets its share of those.
    std::rotate(nodes.begin(), nodes.begin() + static_cast<int>(index % nodes.size()), nodes.end());
    for (std::uint32_t column = 0; column < nodes.size(); ++column) {
      if (column == 0 || kind == set_kind::coded)
        draft.add_replica_sets()->set_id(classes::set_id(of.id(), kind, index) + column);
      draft.mutable_replica_sets()->rbegin()->add_nodes(nodes[column]);
    }
  }
}

std::string flaw_of(const v1::StorageClass& one) {
  if (one.has_store()) return topology::flaw_of_class_name(one.name());
  return topology::flaw_of({one.name(),
                            one.copies(),
                            one.data(),
                            one.parity(),
                            std::string(classes::domain_word(one)),
                            one.per_domain(),
                            {one.labels().begin(), one.labels().end()},
                            one.sets()});
}

void add_class(v1::ClusterMap& draft, v1::StorageClass wanted, std::vector<std::string>& told) {
  if (wanted.per_domain() == 0) wanted.set_per_domain(1);
  if (wanted.sets() == 0) wanted.set_sets(topology::class_settings().sets);
  refuse_if_any(flaw_of(wanted));
  if (wanted.has_store() && wanted.store().sealed_secret().empty())
    throw refusal{"add a store with dunlin store add"};
  if (auto* known = class_named(draft, wanted.name());
      known && (known->has_store() || known->state() != v1::StorageClass::REMOVED)) {
    const auto is_changed = classes::describe(*known) != classes::describe(wanted);
    if ((is_changed && !(known->has_store() && wanted.has_store())) ||
        known->store().folder() != wanted.store().folder())
      throw refusal{fmt::format(
          "class {} exists already ({}), and a class never changes: choose another name",
          known->name(), classes::describe(*known))};
    known->set_state(v1::StorageClass::ACTIVE);
    if (wanted.has_store()) *known->mutable_store() = wanted.store();
    if (is_changed)
      return told.push_back(
          fmt::format("* class {} is now {}", known->name(), classes::describe(*known)));
    return told.push_back(
        fmt::format("* class {} {}", known->name(),
                    known->has_store() ? "uses the new credentials" : "exists already"));
  }
  refuse_if_any(shortage_of(draft, wanted));
  wanted.set_state(v1::StorageClass::ACTIVE);
  wanted.set_id(draft.classes().all_size() + 1);
  if (wanted.id() > classes::classes_max)
    throw refusal{"a cluster has at most 255 classes, including removed ones"};
  *draft.mutable_classes()->add_all() = wanted;
  told.push_back(fmt::format("+ class {}: {}", wanted.name(), classes::describe(wanted)));
  if (wanted.has_store()) return;
  add_sets(draft, wanted, set_kind::copies);
  if (wanted.data() > 0) add_sets(draft, wanted, set_kind::coded);
  const auto nodes = std::ranges::count_if(draft.members(), [&](const auto& one) {
    return takes_sets(one) && classes::has_labels(wanted, one);
  });
  if (nodes == classes::shape_of(wanted, classes::main_kind(wanted)).width)
    told.emplace_back(
        "! it has no spare node, so the data of a lost node are rebuilt only when that is "
        "replaced");
}

void check_device(const v1::ClusterMap& draft, const survey& said, const v1::StorageClass& of,
                  v1::Placement::Device device) {
  if (device == v1::Placement::ANY || of.has_store()) return;
  const auto is_ssd = device == v1::Placement::SSD;
  std::vector<node_id> lacking;
  for (const auto& one : draft.members())
    if (const auto* holds = said.of(one.name()); holds && takes_sets(one) &&
                                                 classes::has_labels(of, one) &&
                                                 !(is_ssd ? holds->has_ssd() : holds->has_hdd()))
      lacking.push_back(one.name());
  if (!lacking.empty())
    throw refusal{fmt::format("these nodes of class {} have no {} disk: {}", of.name(),
                              is_ssd ? "ssd" : "hdd", fmt::join(lacking, ", "))};
}

void check_policy(const v1::ClusterMap& draft, const survey& said,
                  const v1::ProtectionPolicy& policy) {
  for (const auto& tier : policy.tiers()) {
    if (!maps::has(classes::tier_names, tier.storage_class()))
      throw refusal{fmt::format("{:?} is not one of {}", tier.storage_class(),
                                fmt::join(classes::tier_names, ", "))};
    refuse_if_any(shortage_of(draft, active_class(draft, tier.class_name())));
  }
  for (const auto name : classes::tier_names)
    check_device(draft, said, active_class(draft, classes::placement_in(policy, name).class_name()),
                 policy.device());
  if (const auto bytes = policy.page_bytes();
      bytes != 0 && (bytes < policy_page_bytes_min || bytes > classes::stripe_bytes_max))
    throw refusal{"a page has 64KiB to 4MiB"};
}

std::string map_tier(v1::ClusterMap& draft, const v1::ProtectionPolicy::Tier& wanted) {
  const auto& name = wanted.storage_class();
  if (!classes::is_colder_tier(name))
    throw refusal{fmt::format(
        "{:?} is not one of {}; dunlin class default chooses the class of STANDARD", name,
        fmt::join(classes::tier_names.begin() + 1, classes::tier_names.end(), ", "))};
  auto& all = *draft.mutable_classes()->mutable_tiers();
  if (const auto known = std::ranges::find(all, name, &v1::ClassTable::Tier::storage_class);
      known != all.end())
    all.erase(known);
  if (wanted.class_name().empty())
    return fmt::format("* {} objects are stored like STANDARD, unless their bucket maps {}", name,
                       name);
  refuse_if_any(shortage_of(draft, active_class(draft, wanted.class_name())));
  auto& added = *all.Add();
  added.set_storage_class(name);
  added.set_class_name(wanted.class_name());
  return fmt::format("* {} objects move to {}, unless their bucket maps {}", name,
                     wanted.class_name(), name);
}

void check_voters(const v1::ClusterMap& draft, std::uint32_t count) {
  const auto least = classes::usual_voters(draft);
  if (count % 2 == 0 || count < least || count > voters_max)
    throw refusal{
        fmt::format("metadata have an odd number of copies, from {} to {}", least, voters_max)};
  if (const auto nodes = std::ranges::count_if(draft.members(), takes_partitions); nodes < count)
    throw refusal{fmt::format(
        "{0} metadata copies need {0} database nodes, and the cluster has {1}", count, nodes)};
}

void check_pin(const v1::ClusterMap& draft, const classes::label_list& labels,
               std::uint32_t count) {
  if (const auto nodes = classes::database_nodes_with(draft, labels); nodes < count)
    throw refusal{
        fmt::format("{0} metadata copies need {0} database nodes with {1}, and {2} have it", count,
                    fmt::join(labels, ", "), nodes)};
}

void plan_voters(v1::ClusterMap& draft, const v1::LayoutOrder& order) {
  const auto& id = order.classes().bucket_id();
  const auto& policy = order.classes().policy();
  const auto count = policy.metadata_copies(), least = classes::usual_voters(draft);
  const auto labels = classes::wanted_pin(draft, id, policy);
  auto& all = *draft.mutable_classes()->mutable_voters();
  const auto known = std::ranges::find(all, id, &v1::ClassTable::Voters::bucket_id);
  if (known != all.end()) all.erase(known);
  // A policy may be older than the growth of the cluster.
  const auto is_usual = count == 0 || ((count % 2 == 1 || count == 2) && count <= least &&
                                       count >= draft.classes().founded_voters());
  if (is_usual && labels.empty()) return;
  if (id.size() != spot::id_bytes) throw refusal{"the order has no bucket id"};
  if (!is_usual) {
    check_voters(draft, count);
    check_pin(draft, labels.empty() ? classes::default_pin(draft) : labels, count);
  }
  if (std::cmp_greater_equal(all.size(), voting_buckets_max))
    throw refusal{
        fmt::format("at most {} buckets can have more metadata copies", voting_buckets_max)};
  const auto is_pinned = [](const auto& one) { return !one.labels().empty(); };
  if (!labels.empty() && std::ranges::count_if(all, is_pinned) >= pinned_buckets_max)
    throw refusal{fmt::format(
        "at most {} buckets can name a class with labels: make it the default class instead",
        pinned_buckets_max)};
  auto& added = *all.Add();
  added.set_bucket_id(id);
  added.set_bucket(order.bucket());
  added.set_count(std::max(count, least));
  added.mutable_labels()->Assign(labels.begin(), labels.end());
}

void expect_nodes(const v1::ClusterMap& draft, bool (*takes)(const v1::Member&),
                  std::string_view role, std::uint32_t copies) {
  if (const auto nodes = std::ranges::count_if(draft.members(), takes); nodes < copies)
    throw refusal{fmt::format("{0} copies need {0} {1} nodes that serve, and the cluster has {2}",
                              copies, role, nodes)};
}

void expect_all_to_answer(const v1::ClusterMap& draft, const survey& said) {
  for (const auto& one : draft.members())
    if (one.state() == v1::Member::SERVING && said.of(one.name()) == nullptr)
      throw refusal{one.name() + " does not answer: start it, or remove it", true};
}

/// Each node refuses new pages from the epoch of the removal on.
bool is_drained(const v1::ClusterMap& draft, const survey& said, const v1::StorageClass& of) {
  for (const auto& set : draft.replica_sets()) {
    if (classes::class_of(set.id()) != of.id()) continue;
    for (const auto& name : maps::holders(set)) {
      const auto* holds = said.of(name);
      const auto has_listed = holds && holds->epoch() >= of.order() && holds->page_capacity() > 0;
      if (!has_listed && !maps::find_member(draft, name)->given_up()) return false;
    }
    for (const auto& [name, holds] : said.answers())
      if (const auto* held = said.held(name, set.id()); held && held->bytes() > 0) return false;
  }
  return true;
}

}  // namespace

std::vector<std::string> change_classes(v1::ClusterMap& draft, const v1::LayoutOrder& order,
                                        const survey& said) {
  const auto& change = order.classes();
  std::vector<std::string> told;
  open_table(draft);
  auto& table = *draft.mutable_classes();
  table.set_revision(table.revision() + 1);
  if (change.has_add()) add_class(draft, change.add(), told);
  if (!change.make_default().empty()) {
    const auto chosen = active_class(draft, change.make_default());
    if (chosen.has_store())
      throw refusal{"an external store cannot be the default class: choose it for each bucket"};
    refuse_if_any(shortage_of(draft, chosen));
    table.set_default_id(chosen.id());
    told.push_back("* buckets that name no class move to " + chosen.name());
  }
  for (const auto& tier : change.tiers())
    told.push_back(map_tier(draft, tier));
  if (!change.remove().empty()) {
    const auto id = active_class(draft, change.remove()).id();
    if (id == 0 || id == table.default_id())
      throw refusal{"the class base and the default class cannot be removed"};
    for (const auto& tier : table.tiers())
      if (tier.class_name() == change.remove())
        throw refusal{
            fmt::format("the cluster maps {} to this class: change that with dunlin class map",
                        tier.storage_class())};
    auto& going = *class_named(draft, change.remove());
    going.set_state(v1::StorageClass::REMOVING);
    going.set_order(draft.epoch());
    told.push_back("- class " + going.name() +
                   " takes no new data, and ends when its last page is freed");
  }
  if (change.has_policy()) {
    check_policy(draft, said, change.policy());
    plan_voters(draft, order);
  }
  return told;
}

std::vector<std::string> raise_copies(v1::ClusterMap& draft, const v1::LayoutOrder& order,
                                      const survey& said) {
  const auto copies = order.copies(), voters = order.voters() > 0 ? order.voters() : copies;
  const auto is_mirror = copies == 2 && order.voters() == 2;  // as two disks of a machine are
  if (!is_mirror && (copies % 2 == 0 || voters % 2 == 0 || std::max(copies, voters) > voters_max))
    throw refusal{fmt::format("give an odd number of copies, up to {}", voters_max)};
  const auto present = draft.has_classes() ? classes::usual_voters(draft)
                                           : static_cast<std::uint32_t>(draft.root_nodes_size());
  const auto raises_voters = voters > present, raises_pages = copies > classes::base_copies(draft);
  if (!raises_voters && !raises_pages) return {};
  if (raises_voters) expect_nodes(draft, takes_partitions, "database", voters);
  if (raises_pages) expect_nodes(draft, takes_sets, "storage", copies);
  expect_all_to_answer(draft, said);
  open_table(draft);
  std::vector<std::string> told;
  if (raises_voters) {
    draft.mutable_classes()->set_raised_voters(voters);
    told.push_back(fmt::format("* the metadata get {} copies", voters));
  }
  if (raises_pages) {
    draft.mutable_classes()->set_raised_copies(copies);
    if (is_mirror) draft.mutable_classes()->set_raised_quorum(copies);
    told.push_back(fmt::format("* class {} gets {} copies", classes::base_name, copies));
  }
  return told;
}

std::optional<refusal> add_declared(v1::ClusterMap& draft,
                                    const std::vector<v1::ClassChange>& declared,
                                    const survey& said) {
  std::optional<refusal> refused;
  for (const auto& one : declared) {
    const auto* known = class_named(draft, one.add().name());
    if (known && classes::describe(*known) == classes::describe(one.add())) continue;
    v1::LayoutOrder order;
    *order.mutable_classes() = one;
    try {
      auto next = draft;
      change_classes(next, order, said);
      draft = std::move(next);
    } catch (const refusal& why) {
      refused = why;
    }
  }
  return refused;
}

void removal_watch::observe(std::chrono::milliseconds now, v1::ClusterMap& draft,
                            const survey& said) {
  if (!draft.has_classes()) return;
  auto before = std::exchange(empty_since_, {});
  for (auto& one : *draft.mutable_classes()->mutable_all()) {
    if (one.state() != v1::StorageClass::REMOVING || !is_drained(draft, said, one)) continue;
    const auto since = empty_since_[one.order()] =
        before.try_emplace(one.order(), now).first->second;
    if (one.has_store() || now - since >= std::chrono::seconds(30))
      one.set_state(v1::StorageClass::REMOVED);
  }
  auto& sets = *draft.mutable_replica_sets();
  const auto has_ended = [&](const auto& set) {
    return maps::class_state(draft, set.id()) == v1::StorageClass::REMOVED;
  };
  sets.erase(std::remove_if(sets.begin(), sets.end(), has_ended), sets.end());
}

}  // namespace dunlin::steward
