#include "actors/partition/machine/bodies.hpp"
#include "actors/partition/machine/commands.hpp"
#include "actors/partition/machine/copies.hpp"
#include "actors/partition/machine/loans.hpp"
#include "actors/partition/machine/notifier.hpp"
#include "actors/partition/machine/page_run.hpp"
#include "actors/partition/machine/past_objects.hpp"
#include "actors/partition/machine/quotas.hpp"
#include "actors/partition/machine/shares.hpp"
#include "actors/partition/machine/versions.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/observe/reached.hpp"

#include <algorithm>

namespace dunlin::machine {

static constexpr int etags_max = 64;

std::optional<current_object> find_object(const context& at, std::string_view bucket_id,
                                          std::string_view key) {
  return as_object(find_newest(at, {bucket_id, key}));
}

template <class Etags>
static bool names(const Etags& wished, const std::string& etag) {
  return std::any_of(wished.begin(), wished.end(),
                     [&](const std::string& one) { return one == "*" || one == etag; });
}

status::Status check(const v1::Precondition& wish, const std::optional<current_object>& current) {
  if (wish.if_match_size() > etags_max || wish.if_none_match_size() > etags_max)
    return status::INVALID;
  if (wish.if_tick() != 0 && (!current || current->record.tick() != wish.if_tick()))
    return status::PRECONDITION_FAILED;
  if (wish.if_match_size() > 0) {
    if (!current) return status::NO_SUCH_KEY;  // as S3 answers: there is nothing to match
    if (!names(wish.if_match(), current->record.etag())) return status::PRECONDITION_FAILED;
  }
  if (current && names(wish.if_none_match(), current->record.etag()))
    return status::PRECONDITION_FAILED;
  return status::OK;
}

v1::CommandReply reply_with(v1::ObjectRecord stored) {
  auto answer = reply(status::OK, stored.tick());
  answer.set_version(stored.version());
  *answer.mutable_object() = std::move(stored);
  return answer;
}

static bool well_formed(const v1::ObjectRecord& record) {
  return record.upload_id().empty() && record.parts_size() == 0 && !record.etag().empty() &&
         !record.delete_marker() && has_sound_bytes(record) &&
         small_enough(record, record.body().bytes().size());
}

static bool same_pages(const v1::Layout& a, const v1::Layout& b) {
  return a.runs_size() > 0 && a.SerializeAsString() == b.SerializeAsString();
}

v1::CommandReply apply(context& at, v1::PutObject& command) {
  const auto& [bucket_id, key] = std::tie(command.bucket_id(), command.key());
  if (const auto code = at.owns(bucket_id, key); code != status::OK) return reply(code);
  if (!command.source().borrows() && !well_formed(command.record())) return reply(status::INVALID);
  if (at.sealed(bucket_id) && !planted(bug::seal_ignored)) {
    DUNLIN_REACHED("machine.sealed_put_refused");
    return reply(status::SEALED);
  }
  const auto rules = rules_of(at, bucket_id);
  if (names_a_lock(command.record()) && !rules.has_lock()) return reply(status::BUCKET_STATE);
  const auto newest = find_newest(at, {bucket_id, key});
  const auto current = as_object(newest);
  if (const auto code = check(command.precondition(), current); code != status::OK)
    return reply(code, at.state.tick());
  if (fenced(at, item_of(bucket_id, key), command.record().layout()) &&
      !planted(bug::fence_ignored)) {
    DUNLIN_REACHED("machine.fenced_put_refused");
    return reply(status::FENCED, at.state.tick());
  }
  // Only a loan shares pages (decision 19), so equal pages are this very write again.
  if (current && same_pages(current->record.layout(), command.record().layout()))
    return reply_with(current->record);
  if (command.precondition().unless_buried() &&
      buried(at, item_of(bucket_id, key), command.record().layout()))
    return reply(status::FENCED, at.state.tick());
  const notifier notes(at, bucket_id, rules);
  object_copy copy(at, command, rules, notes);
  if (auto refused = copy.refusal(at, newest)) return *refused;
  if (!copy.is_a_move() && !version_fits(at, {bucket_id, key}, command.record().size()))
    return reply(status::OVER_QUOTA);
  if (lacks_time_for_lock(at, rules.lock(), command.record())) return reply(status::TIME_IN_DOUBT);
  if (auto refused = notes.refusal(notes.creation(), key)) return *refused;
  if (command.precondition().unless_buried() &&
      !use_plan(at, item_of(bucket_id, key), command.record().layout()))
    return reply(status::FENCED, at.state.tick());
  copy.borrow_pages(at, *command.mutable_record());
  auto done =
      add_version(at, {bucket_id, key}, std::move(*command.mutable_record()), newest, rules);
  notes.report(at, notes.creation(), key, done.object());
  copy.remove_source(at, done);
  return done;
}

status::Status answer(const context& at, const v1::GetObject& query, v1::QueryReply& reply) {
  const object_name name{query.bucket_id(), query.key()};
  if (const auto code = at.owns(name.bucket_id, name.key); code != status::OK) return code;
  if (query.has_pages()) {
    *reply.mutable_noncurrent_pages() = noncurrent_pages(at, name, query.pages());
    reply.mutable_noncurrent_pages()->MergeFrom(lent_pages(at, item_of(name.bucket_id, name.key)));
    reply.mutable_noncurrent_pages()->MergeFrom(
        shared_pages(at, item_of(name.bucket_id, name.key), query.pages()));
    // A change of class leaves so much garbage that it would look like lost metadata.
    reply.mutable_noncurrent_pages()->MergeFrom(
        queued_garbage(at, item_of(name.bucket_id, name.key)));
  }
  const bool named = query.has_version();
  const auto then_ms = query.as_of_ms();
  if (then_ms != 0 && !shows_past(at, name.bucket_id, then_ms)) return status::NO_SUCH_VERSION;
  auto found = then_ms != 0 ? find_past(at, name, then_ms)
               : named      ? find_version(at, name, query.version())
                            : find_newest(at, name);
  if (!found && at.sealed(name.bucket_id)) return status::SEALED;
  if (!found) return named ? status::NO_SUCH_VERSION : status::NO_SUCH_KEY;
  if (found->record.delete_marker()) {
    *reply.mutable_object() = std::move(found->record);
    return named ? status::DELETE_MARKER : status::NO_SUCH_KEY;
  }
  reply.set_unchanged(query.known_tick() != 0 && query.known_tick() == found->record.tick());
  if (reply.unchanged()) return status::OK;
  if (!load_body(at, *found)) {
    reply.set_damaged_row(found->row);
    return status::BODY_DAMAGED;
  }
  lay_out_parts(at, query.bucket_id(), query.key(), found->record);
  *reply.mutable_object() = std::move(found->record);
  return status::OK;
}

}  // namespace dunlin::machine
