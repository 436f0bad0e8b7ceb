#include "actors/s3_gateway/foreign_versions.hpp"

#include "actors/s3_gateway/listing.hpp"
#include "actors/s3_gateway/version_id.hpp"
#include "messages/importing/imported.hpp"

#include <algorithm>

namespace dunlin::s3 {

namespace {

constexpr std::uint64_t absent_version = UINT64_MAX;
/// Most keys have few versions, and a listing also returns the keys that follow.
constexpr std::uint32_t first_search_page = 8;

task<v1::ObjectRecord> record_of_version(context& c, std::string key, std::uint64_t own) {
  v1::PartitionQuery query;
  query.mutable_get_object()->set_bucket_id(c.bucket.id());
  query.mutable_get_object()->set_key(std::move(key));
  query.mutable_get_object()->mutable_version()->set_id(own);
  auto asking = ask(c, to_bucket(c.bucket.id()), std::move(query));
  auto reply = co_await asking;
  co_return std::move(*reply.mutable_object());
}

task<std::uint64_t> search_version(context& c, std::string key, std::string foreign) {
  v1::PartitionQuery query;
  auto& list = *query.mutable_list_objects();
  list.set_bucket_id(c.bucket.id());
  list.set_prefix(key);
  list.set_versions(true);
  for (auto wanted = first_search_page;;
       wanted = std::min<std::uint32_t>(wanted * first_search_page, list_items_max)) {
    list.set_items_max(wanted);
    auto asking = ask(c, to_bucket(c.bucket.id()), query);
    const auto page = co_await asking;
    if (page.status() == v1::CommandReply::SEALED) co_return absent_version;
    expect_ok(page.status());
    for (const auto& one : page.objects()) {
      if (one.key() != key) co_return absent_version;
      if (one.foreign_version() == foreign) co_return one.version();
    }
    if (!page.truncated() || page.objects().empty()) co_return absent_version;
    list.set_after(key);
    list.mutable_after_version()->set_id(page.objects().rbegin()->version());
  }
}

}  // namespace

std::string shown_version(const context& c, std::uint64_t own, const std::string& foreign) {
  return own != 0 && !foreign.empty() && importing::is_imported(c.bucket) ? foreign
                                                                          : show_version(own);
}

task<std::string> look_up_shown_version(context& c, std::uint64_t own) {
  if (own == 0 || !importing::is_imported(c.bucket)) co_return show_version(own);
  auto finding = record_of_version(c, c.where.key, own);
  const auto record = co_await finding;
  co_return shown_version(c, own, record.foreign_version());
}

task<std::optional<v1::VersionId>> resolve_version(context& c, std::string key, std::string text) {
  auto id = parse_version(text);
  if (!importing::is_imported(c.bucket) || (id && id->id() == 0) || !may_be_a_version(text))
    co_return id;
  v1::ObjectRecord record;
  if (id) {
    auto finding = record_of_version(c, key, id->id());
    record = co_await finding;
    if (record.version() != 0 && shown_version(c, record) == text) co_return id;
  }
  auto searching = search_version(c, std::move(key), std::move(text));
  const auto found = co_await searching;
  // Policies compare the text, so a version has one id. Only the root user may also give the
  // partition's, which reports such as `dunlin damage` show.
  if (found != absent_version || record.version() == 0 || !c.root_user) id.emplace().set_id(found);
  co_return id;
}

task<std::optional<v1::VersionId>> requested_version(context& c) {
  const auto* text = c.where.find("versionId");
  if (!text || !importing::is_imported(c.bucket)) co_return version_named(c.where);
  auto resolving = resolve_version(c, c.where.key, *text);
  const auto id = co_await resolving;
  co_return id ? id : version_named(c.where);
}

}  // namespace dunlin::s3
