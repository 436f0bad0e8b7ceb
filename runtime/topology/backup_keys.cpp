#include "runtime/topology/backup_keys.hpp"

#include "runtime/topology/file_reader.hpp"

namespace dunlin::topology {

static void check_backup_archive(table_reader& from, const backup_settings& of) {
  constexpr std::size_t to_bytes_max = 1024;
  auto encrypt = true, insecure = false;
  from.flag("encrypt", encrypt);
  from.flag("insecure", insecure);
  if (!encrypt && !of.key_file.empty())
    from.refuse("key_file", "contradicts encrypt = false", "remove one of them");
  if (of.to.empty() || (of.to.starts_with('/') && of.to.size() <= to_bytes_max)) return;
  const auto path = of.to.find('/', std::string_view("https://").size());
  const auto url = parse_url(of.to.substr(0, path));
  if (of.to.starts_with("s3://"))
    from.refuse("to", "names no host",
                "write https://HOST/BUCKET/PREFIX; that of AWS is s3.REGION.amazonaws.com");
  else if (!url || path >= of.to.size() - 1 || of.to.size() > to_bytes_max ||
           of.to.find_first_of("?#") != std::string::npos)
    from.refuse("to", "is neither an absolute folder nor the URL of a bucket",
                "write for example /mnt/backups or https://s3.example.org/BUCKET/PREFIX");
  else if (!url->secure && !insecure && !url->at.loopback())
    from.refuse("to", "would send backups over the network without TLS",
                "use https, or set insecure = true");
  else if (encrypt && of.key_file.empty())
    from.refuse("key_file", "is missing, so the store could read all backups",
                "name a file with the output of `openssl rand -base64 32`, or set encrypt = false");
}

void read_backup_section(file_reader& file) {
  using namespace std::chrono_literals;
  auto from = file.section("backup");
  auto& to = file.options().sections.edit<backup_settings>();
  const auto read_file_name = [&](const std::string& key, std::string& into) {
    if (from.text(key, into) && !into.empty()) into = absolute_path(file.folder, into);
  };
  from.text("to", to.to);
  from.duration("every", to.every, 1s, std::chrono::days(30));
  from.duration("keep", to.keep, 0s, std::chrono::days(36'500));
  from.size("per_second", to.per_second, 1U << 20U, std::uint64_t{100} << 30U);
  from.text("region", to.region);
  read_file_name("key_file", to.key_file);
  read_file_name("credentials_file", to.credentials_file);
  read_file_name("ca_file", to.ca_file);
  if (!from.has("to") && (from.has("every") || from.has("keep") || from.has("key_file")))
    from.refuse("to", "is missing", R"(name the archive, or write to = "" to take no backups)");
  check_backup_archive(from, to);
  from.finish();
}

}  // namespace dunlin::topology
