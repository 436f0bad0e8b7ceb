// Lists one kind of row across the shards of a partition, for the janitor and for operators.
#include "actors/partition/files/delegations.hpp"
#include "actors/partition/files/operations.hpp"
#include "messages/clock_jump.hpp"

namespace dunlin::files {

namespace {

constexpr std::size_t survey_bytes_max = 64U << 10U, survey_scan_rows = 64;
constexpr std::int64_t decision_life_ms = 60'000, takeover_life_ms = 86'400'000;

address surveyed_rows(Survey::Kind kind, std::uint32_t shard) {
  switch (kind) {
    case Survey::HOLDERS: return rows::holder;
    case Survey::KEPT_FILES:
    case Survey::CHORES: return rows::chores(shard);
    case Survey::SPLITS: return rows::split;
    case Survey::DEBTS: return rows::debt;
    case Survey::INTENTS: return rows::intent;
    case Survey::OLD_DECISIONS: return rows::decision;
    case Survey::TAKEOVERS:
    case Survey::OLD_TAKEOVERS: return rows::takeover;
    case Survey::LOCKS: return rows::lock;
    case Survey::RECALLS: return rows::recall;
    case Survey::ARRAYS: return rows::array;
    case Survey::XATTRS: return rows::xattrs;
    default: throw refusal{ERR_INVAL};
  }
}

/// Decisions are ordered by age, so all that follow in the shard are too young as well.
bool is_too_young(const view& in, Survey::Kind kind, const std::string& rest) {
  if (kind != Survey::OLD_DECISIONS && kind != Survey::OLD_TAKEOVERS) return false;
  const auto age = expiry_time_ms(in.stored().partition().state) -
                   static_cast<std::int64_t>(keys::read_number(rest.substr(0, 8)));
  return age < (kind == Survey::OLD_DECISIONS ? decision_life_ms : takeover_life_ms);
}

bool is_worth_a_command(const view& in, Survey::Kind kind, const std::string& rest) try {
  if (kind == Survey::CHORES) return is_due(in, keys::read_number(rest));
  if (kind == Survey::KEPT_FILES) return !is_due(in, keys::read_number(rest));
  if (kind != Survey::XATTRS) return true;
  const auto file = in.get(rows::inode / keys::read_number(rest));
  return file && file->xattr_bytes() == 0;
} catch (const busy&) {
  return kind == Survey::XATTRS;  // a later round finds a chore again
}

/// Leaves out what is large and of no use to the caller.
std::string shown_payload(const view& in, Survey::Kind kind, const Row& row) {
  using machine::context;
  if (kind == Survey::OLD_DECISIONS || kind == Survey::OLD_TAKEOVERS || kind == Survey::XATTRS)
    return {};
  if (kind == Survey::INTENTS) {
    auto intent = context::parse<Intent>(row.payload());
    intent.clear_locks();
    return intent.SerializeAsString();
  }
  if (kind == Survey::TAKEOVERS) {
    auto decision = context::parse<Decision>(row.payload());
    decision.clear_members();
    return decision.SerializeAsString();
  }
  if (kind == Survey::KEPT_FILES) {
    Reply::Conflict keepers;
    for (const auto& one : in.scan(rows::open / keys::read_number(row.suffix()), survey_scan_rows))
      keepers.add_other_clients(one.number());
    return keepers.SerializeAsString();
  }
  if (kind != Survey::LOCKS && kind != Survey::RECALLS) return row.payload();
  const scanned<Nothing> ending{row.suffix().substr(row.suffix().size() - 16), {}};
  auto state = in.get(rows::state_of(ending.number(0), ending.number(1))).value_or(State());
  state.clear_waiters();
  return state.SerializeAsString();
}

/// Returns false if the page is full.
bool survey_shard(const view& in, Survey::Kind kind, std::uint32_t shard, const std::string& from,
                  std::size_t& bytes, Reply& reply) {
  const auto prefix = surveyed_rows(kind, shard);
  Read read;
  read.set_table(static_cast<std::uint32_t>(prefix.where));
  read.set_prefix(prefix.suffix);
  read.set_rows_max(survey_scan_rows);
  for (read.set_from(from);; read.set_from(read.rows().rbegin()->suffix() + '\0')) {
    in.source().here().perform(shard, read);
    for (const auto& one : read.rows()) {
      if (is_too_young(in, kind, one.suffix())) return true;
      if (bytes >= survey_bytes_max) {
        reply.set_cursor(static_cast<char>(shard) + one.suffix());
        return false;
      }
      bytes += survey_bytes_max / batch_rows;
      if (!is_worth_a_command(in, kind, one.suffix())) continue;
      auto& found = *reply.add_found();
      found.set_shard(shard);
      found.set_rest(one.suffix());
      found.set_payload(shown_payload(in, kind, one));
      bytes += 4 * found.payload().size();  // as JSON it is that much longer
    }
    if (std::cmp_less(read.rows_size(), survey_scan_rows)) return true;
  }
}

}  // namespace

void survey(const view& in, const Query& query, Reply& reply) {
  const auto& here = in.source().here();
  const auto kind = query.survey().kind();
  auto shard = shard_of(query.inode());
  if (!here.has(shard)) throw elsewhere{shard};
  *reply.mutable_piece() = here.described();
  reply.set_release(in.stored().partition().state.release());
  reply.set_has_standby((kind == Survey::RECALLS || kind == Survey::SPLITS) && has_standby(in));
  std::size_t bytes = 0;
  for (auto from = query.survey().from(); here.has(shard); from.clear()) {
    if (!survey_shard(in, kind, shard, from, bytes, reply)) return;
    shard = here.next_with_rows(surveyed_rows(kind, 1).where, shard + 1);
  }
  if (shard < shard_count) reply.set_cursor(std::string(1, static_cast<char>(shard)));
}

}  // namespace dunlin::files
