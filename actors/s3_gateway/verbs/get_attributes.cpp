#include "actors/s3_gateway/access.hpp"
#include "actors/s3_gateway/checksum.hpp"
#include "actors/s3_gateway/listing.hpp"
#include "actors/s3_gateway/object_read.hpp"
#include "actors/s3_gateway/times.hpp"
#include "actors/s3_gateway/verbs.hpp"
#include "messages/classes/policy.hpp"

#include <algorithm>
#include <utility>

namespace dunlin::s3 {

namespace {

std::vector<std::string> attributes_wanted(const http::request& request) {
  static const names all = {"ETag", "Checksum", "ObjectParts", "StorageClass", "ObjectSize"};
  auto wanted = items_of(find_list(request, "x-amz-object-attributes").value_or(""));
  if (wanted.empty() ||
      !std::ranges::all_of(wanted, [](const std::string& one) { return contains(all, one); }))
    throw error("InvalidArgument",
                "Name in x-amz-object-attributes some of ETag, Checksum, ObjectParts, StorageClass "
                "and ObjectSize.");
  return wanted;
}

int header_number(const http::request& request, const std::string& name, int otherwise) {
  if (!find_header(request, name)) return otherwise;
  const auto number = parse_number(header_text(request, name), INT32_MAX);
  if (!number) throw error("InvalidArgument", name + " must be a whole number.");
  return static_cast<int>(*number);
}

/// Numbered as `partNumber` reads them.
task<void> write_object_parts(context& c, const v1::ObjectRecord& object, xml_writer& xml) {
  constexpr int page_max = list_items_max;
  const auto most = std::min(header_number(c.request(), "x-amz-max-parts", page_max), page_max);
  const auto after =
      std::min(header_number(c.request(), "x-amz-part-number-marker", 0), object.parts_size());
  const auto last = std::min(after + most, object.parts_size());
  xml.open("ObjectParts");
  xml.number("PartsCount", static_cast<std::uint64_t>(object.parts_size()));
  xml.number("PartNumberMarker", static_cast<std::uint64_t>(after));
  xml.number("NextPartNumberMarker", static_cast<std::uint64_t>(last));
  xml.number("MaxParts", static_cast<std::uint64_t>(most));
  xml.boolean("IsTruncated", last < object.parts_size());
  part_cursor parts(c, object);
  for (auto number = after + 1; number <= last; ++number) {
    try {
      co_await parts.advance_to_part(number);
    } catch (const unreadable&) {
      throw error("ServiceUnavailable", "The object was replaced meanwhile. Try again.");
    }
    xml.open("Part");
    xml.number("PartNumber", static_cast<std::uint64_t>(number));
    xml.number("Size", parts.part().size());
    if (const auto& sum = parts.part().checksum(); parts.part().has_checksum())
      xml.text(checksum_element(sum.algorithm()), checksum_text(sum));
    xml.close();
  }
  xml.close();
}

}  // namespace

task<void> get_attributes(context& c) {
  const auto wanted = attributes_wanted(c.request());
  const auto wants = [&](std::string_view name) { return std::ranges::count(wanted, name) > 0; };
  std::vector<permission> to_read(1, permission_of(operation_named("GetObject"), c.where));
  co_await expect_rights(c, std::move(to_read));
  const auto found = co_await resolve_object(c, true);
  const auto& object = found.record->object();
  co_await open_data_key(c, object.encryption());
  xml_writer xml;
  xml.open_root("GetObjectAttributesResponse");
  if (wants("ETag")) xml.text("ETag", object.etag());
  if (wants("Checksum") && object.has_checksum()) {
    xml.open("Checksum");
    write_checksum(xml, object.checksum());
    xml.close();
  }
  if (wants("ObjectParts") && !object.parts().empty()) co_await write_object_parts(c, object, xml);
  if (wants("StorageClass")) xml.text("StorageClass", classes::tier_text(object.storage_class()));
  if (wants("ObjectSize")) xml.number("ObjectSize", object.size());
  xml.close();
  std::vector<http::header> headers;
  headers.push_back({"Last-Modified", http_time(object.modified_ms())});
  add_version_id(headers, c, object);
  auto document = xml.take();
  co_await answer_xml(c, std::move(document), std::move(headers));
}

}  // namespace dunlin::s3
