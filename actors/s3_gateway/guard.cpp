#include "actors/s3_gateway/guard.hpp"

#include "actors/s3_gateway/error.hpp"
#include "actors/s3_gateway/header_guard.hpp"
#include "actors/s3_gateway/version_id.hpp"
#include "runtime/http/text.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <vector>

namespace dunlin::s3 {

namespace {

constexpr auto unbuilt = std::to_array<std::string_view>({
    "abac",
    "accelerate",
    "acl",
    "analytics",
    "annotation",
    "append",
    "attributes",
    "cors",
    "directory-bucket",
    "encryption",
    "intelligent-tiering",
    "inventory",
    "legal-hold",
    "lifecycle",
    "logging",
    "metadataAnnotationTable",
    "metadataConfiguration",
    "metadataInventoryTable",
    "metadataJournalTable",
    "metadataTable",
    "metrics",
    "notification",
    "object-lock",
    "ownershipControls",
    "partNumber",
    "policyStatus",
    "position",
    "publicAccessBlock",
    "renameObject",
    "replication",
    "requestPayment",
    "restore",
    "retention",
    "select",
    "select-type",
    "session",
    "tagging",
    "torrent",
    "updateObjectEncryption",
    "versionId",
    "versioning",
    "versions",
    "website",
});

bool is_unbuilt(std::string_view name) {
  return std::find(unbuilt.begin(), unbuilt.end(), name) != unbuilt.end();
}

std::pair<std::size_t, bool> rank_of(const operation& row) {
  return {row.selectors.size(), !row.selecting_header.empty()};
}

const operation& selected_by(const http::request& request, const target& where) {
  const auto on = where.bucket.empty() ? scope::service
                  : where.key.empty()  ? scope::bucket
                                       : scope::object;
  const operation* best = nullptr;
  for (const auto& each : operations()) {
    if (each.on != on || each.method != request.method) continue;
    if (best && rank_of(each) <= rank_of(*best)) continue;
    if (!each.selecting_header.empty() && !find_header(request, each.selecting_header)) continue;
    if (std::all_of(each.selectors.begin(), each.selectors.end(),
                    [&](std::string_view name) { return where.find(name); }))
      best = &each;
  }
  if (best) return *best;
  for (const auto& [name, value] : where.parameters)
    if (is_unbuilt(name)) throw not_implemented("query parameter", name);
  throw error("MethodNotAllowed");
}

/// Who lists objects without naming a bucket would take a list of buckets for an empty one, so
/// there the small words of other operations count, too.
bool means_another(const operation& chosen, std::string_view name) {
  const bool strict = chosen.on == scope::service;
  return std::any_of(operations().begin(), operations().end(), [&](const operation& other) {
    return contains(other.selectors, name) || (strict && contains(other.parameters, name));
  });
}

/// S3 adds sub-resources over time, and they have no value. If a write ignored one, or a misspelled
/// versionId, it would overwrite or delete the object itself.
bool may_select(const std::string& name, const std::string& value) {
  const auto same = [&](std::string_view known) { return http::same_name(name, known); };
  return (value.empty() && !lower(name).starts_with("x-")) || same("uploadId") ||
         std::ranges::any_of(unbuilt, same);
}

void check_parameters(const operation& chosen, const target& where) {
  names seen;
  for (const auto& [name, value] : where.parameters) {
    // Newer SDKs name their operation; it selects nothing.
    if (name == "x-id") continue;
    const bool understood = contains(chosen.selectors, name) || contains(chosen.parameters, name);
    if (understood && contains(seen, name))
      throw error("InvalidArgument", "The query parameter " + name + " is given twice.");
    seen.push_back(name);
    if (understood) continue;
    if (is_unbuilt(name)) throw not_implemented("query parameter", name);
    if (means_another(chosen, name))
      throw error("InvalidArgument",
                  "This operation does not accept the query parameter " + name + ".");
    if (!chosen.reads() && may_select(name, value)) throw not_implemented("query parameter", name);
  }
}

}  // namespace

const operation& operation_of(const http::request& request, const target& where) {
  const auto& chosen = selected_by(request, where);
  check_parameters(chosen, where);
  check_version_parameter(where);
  check_headers(chosen, request);
  return chosen;
}

std::span<const std::string_view> unbuilt_parameters() { return unbuilt; }

}  // namespace dunlin::s3
