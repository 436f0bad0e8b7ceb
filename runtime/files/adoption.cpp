#include "runtime/files/adoption.hpp"

namespace dunlin::files {

namespace {

constexpr std::uint64_t drafted_bytes_max = 512 * cell_bytes;
constexpr int drafted_runs_max = 128;

/// The segments come first. A draft that is given up then returns every loan that it has got.
task<Reply> borrow(cluster_client& cluster, const v1::Item& lender, Command& extension) {
  auto reply = co_await call(cluster, lender.bucket_id(), extension);
  if (reply.error() != OK) co_return reply;
  extension.set_inode(reply.inode().number());
  std::map<std::string, LoanCommand> by_lender;
  for (const auto& one : extension.data())
    *by_lender[one.lender().SerializeAsString()].add_loans() =
        loan_of(one.lender(), one.pages(), one.id());
  extension.clear_data();
  for (const auto& [name, lending] : by_lender)
    if (reply.error() == OK)
      reply = co_await call(cluster, lender.bucket_id(), lending.loans(0).key(), lending);
  co_return reply;
}

}  // namespace

task<void> choose_shard(cluster_client& cluster, const std::string& bucket_id, Command& put) {
  if (!put.has_tuning()) co_return;
  Query query;
  query.set_shard_for_key(put.put_object().key());
  const auto reply = co_await call(cluster, bucket_id, query);
  if (reply.has_shard()) put.mutable_tuning()->set_shard(reply.shard());
}

void add_lent_runs(std::vector<NewSegment>& to, const v1::Layout& pages, Cipher cipher) {
  for (const auto& run : pages.runs()) {
    auto& segment = to.emplace_back();
    *segment.mutable_pages()->add_runs() = run;
    if (pages.has_loan()) *segment.mutable_lender() = pages.loan().lender();
    if (cipher.content_key() != 0) *segment.mutable_cipher() = cipher;
    cipher.set_offset(cipher.offset() + run.length());
  }
}

task<Reply> adopt(cluster_client& cluster, const v1::Item& lender,
                  const std::vector<NewSegment>& runs, Command put) {
  co_await choose_shard(cluster, lender.bucket_id(), put);
  Command draft;
  draft.set_inode(first_number(put.tuning().shard()));
  draft.mutable_extend_draft();
  Reply reply;
  // Only an empty draft is checked against the quota's number of objects.
  if (!put.converts() || runs.empty()) reply = co_await borrow(cluster, lender, draft);
  for (auto run = runs.begin(); run != runs.end() && reply.error() == OK;) {
    for (std::uint64_t bytes = 0;
         run != runs.end() && bytes < drafted_bytes_max && draft.data_size() < drafted_runs_max;
         ++run) {
      auto& segment = *draft.add_data() = *run;
      segment.set_id(random_number(cluster) | paged_bit);
      if (!segment.has_lender()) *segment.mutable_lender() = lender;
      segment.set_storage_class(put.put_object().record().storage_class());
      bytes += run->pages().runs(0).length();
    }
    reply = co_await borrow(cluster, lender, draft);
  }
  put.set_draft(draft.inode());
  if (reply.error() == OK) reply = co_await call(cluster, lender.bucket_id(), put);
  draft.clear_data();
  draft.mutable_drop_draft();
  if (reply.error() != OK) co_await call(cluster, lender.bucket_id(), draft);
  co_return reply;
}

v1::ObjectRecord record_for_file(v1::ObjectRecord record) {
  record.clear_layout();
  record.clear_body();
  record.clear_upload_id();
  record.clear_parts();
  record.clear_part_marks();
  record.clear_place();
  record.clear_encryption();
  // Nobody could verify it without the sizes of the parts.
  if (record.checksum().composite()) record.clear_checksum();
  return record;
}

}  // namespace dunlin::files
