#include "apps/importing/minio_export.hpp"

#include "runtime/policy/iso_time.hpp"

#include <fmt/format.h>
#include <zip.h>
#include <boost/algorithm/string.hpp>
#include <boost/json.hpp>

#include <memory>

namespace dunlin::importing {

namespace {

constexpr zip_uint64_t member_bytes_max = 256U << 20U;

class zip_reader {
public:
  explicit zip_reader(const std::string& path) {
    int code = 0;
    archive_.reset(zip_open(path.c_str(), ZIP_RDONLY, &code));
    if (archive_) return;
    zip_error_t error;
    zip_error_init_with_code(&error, code);
    const std::string why = zip_error_strerror(&error);
    zip_error_fini(&error);
    throw std::runtime_error{why};
  }

  std::vector<std::string> names() const {
    std::vector<std::string> all;
    for (zip_int64_t index = 0; index < zip_get_num_entries(archive_.get(), 0); ++index)
      if (const auto* name = zip_get_name(archive_.get(), static_cast<zip_uint64_t>(index), 0))
        all.emplace_back(name);
    return all;
  }

  bool has(const std::string& name) const {
    return zip_name_locate(archive_.get(), name.c_str(), 0) >= 0;
  }

  /// MinIO writes `null` for some empty maps.
  boost::json::object object_in(const std::string& name) const {
    zip_stat_t about;
    if (zip_stat(archive_.get(), name.c_str(), 0, &about) != 0)
      throw std::runtime_error{"it has no " + name};
    if (about.size > member_bytes_max) throw std::runtime_error{name + " is larger than 256 MiB"};
    const std::unique_ptr<zip_file_t, int (*)(zip_file_t*)> file{
        zip_fopen(archive_.get(), name.c_str(), 0), zip_fclose};
    // libzip checks the CRC only when it reads past the end.
    std::string text(about.size + 1, '\0');
    if (!file ||
        zip_fread(file.get(), text.data(), text.size()) != static_cast<zip_int64_t>(about.size) ||
        zip_fread(file.get(), &text.back(), 1) != 0)
      throw std::runtime_error{name + " is damaged or encrypted"};
    text.pop_back();
    if (text.starts_with("\xef\xbb\xbf")) text.erase(0, 3);
    boost::json::error_code failed;
    auto parsed = boost::json::parse(text, failed);
    if (failed || !(parsed.is_object() || parsed.is_null()))
      throw std::runtime_error{name + " is not a JSON object"};
    return parsed.is_null() ? boost::json::object() : std::move(parsed.get_object());
  }

private:
  std::unique_ptr<zip_t, void (*)(zip_t*)> archive_{nullptr, zip_discard};
};

/// One member of a map in the export.
struct export_entry {
  std::string name;
  boost::json::value value;

  std::runtime_error malformed(std::string_view field) const {
    return std::runtime_error{fmt::format("{:?} has no valid {}", name, field)};
  }
  const boost::json::value* find(std::string_view field) const {
    const auto* found = value.is_object() ? value.get_object().if_contains(field) : nullptr;
    return found && !found->is_null() ? found : nullptr;
  }
  std::string text(std::string_view field) const {
    const auto* found = find(field);
    if (!found || !found->is_string()) throw malformed(field);
    return std::string(found->get_string());
  }
  bool is_enabled() const {
    const auto word = text("status");
    if (word != "enabled" && word != "on" && word != "disabled" && word != "off")
      throw malformed("status");
    return word == "enabled" || word == "on";
  }
};

std::vector<export_entry> entries_in(const zip_reader& zip, const std::string& file) {
  std::vector<export_entry> all;
  for (auto& one : zip.object_in("iam-assets/" + file))
    all.push_back({std::string(one.key()), std::move(one.value())});
  return all;
}

std::map<std::string, std::set<std::string>> mappings_in(const zip_reader& zip,
                                                         const std::string& file) {
  std::map<std::string, std::set<std::string>> all;
  for (const auto& one : entries_in(zip, file)) {
    std::vector<std::string> names;
    boost::split(names, one.text("policy"), [](char letter) { return letter == ','; });
    for (const auto& name : names)
      if (auto trimmed = boost::trim_copy(name); !trimmed.empty())
        all[one.name].insert(std::move(trimmed));
  }
  return all;
}

minio_identities::group group_in(const export_entry& one) {
  minio_identities::group made{{}, one.is_enabled()};
  const auto* members = one.find("members");
  if (!members) return made;
  if (!members->is_array()) throw one.malformed("members");
  for (const auto& member : members->get_array()) {
    if (!member.is_string()) throw one.malformed("members");
    made.members.emplace(member.get_string());
  }
  return made;
}

minio_identities::service_account service_account_in(const export_entry& one) {
  minio_identities::service_account made{one.text("parent"), one.text("secretKey"),
                                         one.is_enabled()};
  // MinIO of 2023 has keys that expire, and exports them without this field.
  if (!one.value.as_object().contains("expiration")) made.expires_ms.reset();
  if (one.find("expiration")) {
    const auto time = policy::parse_iso_time(one.text("expiration"));
    if (!time) throw one.malformed("expiration");
    made.expires_ms = std::max<std::int64_t>(*time, 0);
  }
  // A label here is one line.
  const auto label = [&](std::string_view field) {
    auto text = one.find(field) ? one.text(field) : "";
    std::ranges::replace_if(
        text, [](unsigned char letter) { return letter < ' '; }, ' ');
    return text;
  };
  made.name = label("name");
  made.description = label("description");
  const auto* claims = one.find("claims");
  const export_entry claimed{one.name, claims ? *claims : nullptr};
  if (const auto* given = one.find("sessionPolicy")) {
    // For MinIO, only a policy without a version and without statements is no policy.
    const export_entry document{one.name, *given};
    const auto* version = document.find("Version");
    if (!given->is_object() || document.find("Statement") || (version && *version != ""))
      made.policy = boost::json::serialize(*given);
  } else if (claimed.find("sessionPolicy")) {
    throw one.malformed("sessionPolicy");
  }
  return made;
}

minio_identities identities_in(const zip_reader& zip) {
  minio_identities all;
  for (const auto& one : entries_in(zip, "policies.json"))
    all.policies[one.name] = boost::json::serialize(one.value);
  for (const auto& one : entries_in(zip, "users.json"))
    all.users[one.name] = {one.text("secretKey"), one.is_enabled()};
  for (const auto& one : entries_in(zip, "groups.json"))
    all.groups[one.name] = group_in(one);
  for (const auto& one : entries_in(zip, "svcaccts.json"))
    if (one.name != "site-replicator-0") all.service_accounts[one.name] = service_account_in(one);
  all.policies_of_users = mappings_in(zip, "user_mappings.json");
  all.policies_of_groups = mappings_in(zip, "group_mappings.json");
  if (zip.has("iam-assets/stsuser_mappings.json"))
    for (const auto& [name, policies] : mappings_in(zip, "stsuser_mappings.json"))
      all.external_names.insert(name);
  for (const auto& [name, policies] : all.policies_of_groups)
    if (!all.groups.contains(name)) all.external_names.insert(name);
  return all;
}

}  // namespace

minio_identities read_iam_export(const std::string& path) {
  try {
    return identities_in(zip_reader(path));
  } catch (const std::runtime_error& why) {
    throw std::runtime_error{
        fmt::format("cannot read {}, which must come from `mc admin cluster iam export`: {}", path,
                    why.what())};
  }
}

std::map<std::string, std::uint64_t> read_bucket_export(const std::string& path) {
  try {
    const zip_reader zip(path);
    if (zip.has("iam-assets/users.json")) throw std::runtime_error{"it is the export of users"};
    std::map<std::string, std::uint64_t> quotas;
    for (const auto& name : zip.names()) {
      if (!name.ends_with("/quota.json")) continue;
      const export_entry quota{name, zip.object_in(name)};
      // Later releases of MinIO call it the size.
      for (const auto* field : {"quota", "size"}) {
        const auto* bytes = quota.find(field);
        if (bytes && (!bytes->is_int64() || bytes->get_int64() < 0)) throw quota.malformed(field);
        if (bytes && bytes->get_int64() > 0)
          quotas[name.substr(0, name.find('/'))] = static_cast<std::uint64_t>(bytes->get_int64());
      }
    }
    return quotas;
  } catch (const std::runtime_error& why) {
    throw std::runtime_error{
        fmt::format("cannot read {}, which must come from `mc admin cluster bucket export`: {}",
                    path, why.what())};
  }
}

}  // namespace dunlin::importing
