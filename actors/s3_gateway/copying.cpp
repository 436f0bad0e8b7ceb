#include "actors/s3_gateway/copying.hpp"

#include "actors/s3_gateway/access.hpp"

namespace dunlin::s3 {

namespace {

bool has_pages_to_lend(const context& c, const copy_source& source) {
  return source.is_beside(c) && source.record().size() > 0 && !source.record().has_body();
}

/// The partition cannot lend the pages, or some of its replicas are not upgraded yet.
bool is_refused_loan(const failure& why) {
  return why.code == "NoSuchVersion" || why.code == "NotImplemented";
}

task<std::optional<v1::ObjectRecord>> share_object(context& c, const copy_source& source,
                                                   v1::ObjectRecord copy, v1::Precondition wanted) {
  const auto& from = source.record();
  copy.set_size(from.size());
  copy.set_etag(from.etag());
  if (from.has_checksum()) *copy.mutable_checksum() = from.checksum();
  if (from.has_encryption()) *copy.mutable_encryption() = from.encryption();
  *copy.mutable_parts() = from.parts();
  *copy.mutable_part_marks() = from.part_marks();
  if (!from.upload_id().empty()) copy.set_upload_id(c.world.random_bytes(from.upload_id().size()));
  const auto before = c.source;
  if (!c.source) c.source = source.name();
  c.source->set_borrows(true);
  try {
    co_return co_await name_object(c, std::move(copy), std::move(wanted));
  } catch (const failure& why) {
    c.source = before;
    if (!is_refused_loan(why)) throw;
  }
  co_return std::nullopt;
}

/// An encrypted upload has a data key of its own, so it shares nothing.
task<std::optional<stored_part>> share_part(context& c, copy_source& source,
                                            const std::string& upload_id, std::uint32_t number) {
  if (!has_pages_to_lend(c, source) || source.key()) co_return std::nullopt;
  const auto lent = co_await source.whole_part();
  // An imported object may have the ETag of a multipart upload.
  if (!lent || lent->etag().contains('-')) co_return std::nullopt;
  const auto found = co_await ask_upload(c, upload_id);
  expect_ok(found.status());
  const auto& upload = found.upload();
  const auto kind = upload.has_checksum() ? upload.checksum().algorithm() : default_checksum;
  if (upload.has_encryption() || upload.storage_class() != source.record().storage_class() ||
      lent->checksum().algorithm() != kind || lent->checksum().composite())
    co_return std::nullopt;
  stored_part part;
  part.record.set_number(number);
  part.record.set_size(lent->size());
  part.record.set_etag(lent->etag());
  *part.record.mutable_checksum() = lent->checksum();
  c.source = source.name();
  c.source->set_part(lent->number());
  c.source->set_borrows(true);
  try {
    co_await name_part(c, upload_id, part.record);
  } catch (const failure& why) {
    c.source.reset();
    if (!is_refused_loan(why)) throw;
    co_return std::nullopt;
  }
  if (!upload.has_checksum()) part.record.clear_checksum();
  co_return part;
}

}  // namespace

task<void> take_tags(context& c, copy_source& source, v1::ObjectRecord& copy) {
  *copy.mutable_tags() = source.record().tags();
  if (copy.tags().empty()) co_return;
  co_await source.expect_tags_readable();
  std::vector<permission> wanted(1, permission_for("s3:PutObjectTagging", c.where));
  wanted.front().facts = policy::facts_of_tags(copy.tags());
  co_await expect_rights(c, std::move(wanted));
}

bool is_stored_alike(const copy_source& source, const v1::ObjectRecord& copy) {
  const auto wrapping = [](const v1::ObjectRecord& of) {
    auto kms = of.encryption().kms();
    kms.clear_wrapped_bucket_key();
    return std::tuple(of.has_encryption(), of.encryption().sealed_by(), kms.SerializeAsString());
  };
  return source.record().storage_class() == copy.storage_class() && !source.key().of_the_client() &&
         wrapping(source.record()) == wrapping(copy);
}

task<v1::ObjectRecord> store_copy(context& c, copy_source& source, v1::ObjectRecord copy,
                                  data_key key, v1::Precondition wanted) {
  const auto& from = source.record();
  const auto kind = checksum_named(header_text(c.request(), "x-amz-checksum-algorithm"));
  const auto has_checksum = !kind || (from.parts().empty() && !from.checksum().composite() &&
                                      from.checksum().algorithm() == *kind);
  if (has_pages_to_lend(c, source) && has_checksum && is_stored_alike(source, copy))
    if (auto shared = co_await share_object(c, source, copy, wanted)) co_return std::move(*shared);
  if (kind)
    source.digests.compute(*kind);
  else if (from.has_checksum() &&
           !(key.of_the_client() && from.checksum().algorithm() == default_checksum))
    source.digests.compute(from.checksum().algorithm());
  source.begin();
  co_return co_await store_object(c, std::move(copy), std::move(key), std::move(wanted), source);
}

task<stored_part> store_copied_part(context& c, copy_source& source, std::string upload_id,
                                    std::uint32_t number) {
  source.begin();
  if (auto shared = co_await share_part(c, source, upload_id, number)) co_return std::move(*shared);
  co_return co_await store_part(c, std::move(upload_id), number, source);
}

}  // namespace dunlin::s3
