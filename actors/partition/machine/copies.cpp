#include "actors/partition/machine/copies.hpp"

#include "actors/partition/machine/quotas.hpp"
#include "actors/partition/machine/shares.hpp"

namespace dunlin::machine {

object_copy::object_copy(const context& at, const v1::PutObject& command,
                         const v1::BucketRules& rules, const notifier& notes)
    : command_(command),
      source_(command.source()),
      rules_(rules),
      notes_(notes),
      removes_(source_.removes() && at.owns(command.bucket_id(), source_.key()) == status::OK) {
  if (source_.borrows()) parts_ = lendable_parts(at, command.bucket_id(), source_);
}

bool object_copy::fits_its_parts(const context& at) const {
  auto record = command_.record();
  std::uint64_t size = 0;
  for (const auto& one : parts_)
    size += one.size();
  if (size == 0 || size != record.size() || record.has_body() || record.has_layout()) return false;
  if (parts_.front().number() == 0) {
    *record.mutable_layout() = parts_.front().layout();
    return record.upload_id().empty() && record.parts().empty() && small_enough(record);
  }
  if (record.upload_id().size() != keys::id_bytes) return false;
  const auto upload = keys::upload(command_.bucket_id(), command_.key(), record.upload_id());
  return std::ranges::equal(parts_, record.parts(), {}, &v1::PartRecord::number) &&
         count_parts(at, upload, 1) == 0 && small_enough(record);
}

std::optional<v1::CommandReply> object_copy::refusal(
    const context& at, const std::optional<current_object>& newest) const {
  if (source_.over_version() != 0 && (rules_.versioning() != v1::BucketRules::ENABLED || !newest ||
                                      newest->record.version() != source_.over_version()))
    return reply(status::PRECONDITION_FAILED, at.state.tick());
  if (source_.borrows() && !fits_its_parts(at)) return reply(status::NO_SUCH_VERSION);
  if (!removes_) return std::nullopt;
  if (source_.key() == command_.key()) return reply(status::INVALID);
  const auto present = find_object(at, command_.bucket_id(), source_.key());
  if (!present || present->record.tick() != source_.tick()) return reply(status::NO_SUCH_VERSION);
  return notes_.refusal(notes_.removal(!is_a_move()), source_.key());
}

void object_copy::borrow_pages(context& at, v1::ObjectRecord& record) {
  for (auto& part : parts_) {
    borrow(at, *part.mutable_layout());
    if (part.number() == 0) return record.mutable_layout()->Swap(part.mutable_layout());
    const auto row = keys::part(
        keys::upload(command_.bucket_id(), command_.key(), record.upload_id()), part.number());
    part.set_tick(at.state.tick());
    at.put(table::parts, row, part);
    recount(at, command_.bucket_id(), table::parts, row, {}, usage_of(part));
  }
}

void object_copy::remove_source(context& at, v1::CommandReply& done) const {
  if (removes_)
    *done.add_removals() = remove_key(at, {command_.bucket_id(), source_.key()}, rules_, notes_);
}

}  // namespace dunlin::machine
