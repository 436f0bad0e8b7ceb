#include "apps/dunlin/serve_settings.hpp"

#include "actors/s3_gateway/target.hpp"
#include "apps/dunlin/minio_habits.hpp"
#include "apps/dunlin/own_cluster.hpp"
#include "apps/dunlin/served_disks.hpp"
#include "runtime/text.hpp"
#include "runtime/topology/machine.hpp"
#include "runtime/topology/values.hpp"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <unistd.h>
#include <boost/algorithm/string.hpp>

#include <algorithm>
#include <array>

namespace dunlin::commands {

namespace {

constexpr std::uint16_t usual_s3_port = 9000;
/// The other ports follow that of S3 in this order.
enum port_offset : std::uint8_t { console_offset = 1, control_offset, bulk_offset, admin_offset };

std::string text_of_file(const std::string& path, const std::string& named_by) {
  auto text = plain_text::read_file(path, 1U << 20U);
  if (!text) throw wrong_setting(fmt::format("{}: cannot read the file {}", named_by, path));
  return std::move(*text);
}

struct key_setting {
  std::string variable, value;
};

/// The first variable that is set wins.
std::optional<key_setting> key_from(const std::vector<std::string>& names) {
  for (const auto& name : names) {
    const auto value = environment(name), file = environment(name + "_FILE");
    if (!value.empty() && !file.empty())
      throw wrong_setting(fmt::format("{0} and {0}_FILE are both set: keep one", name));
    if (!value.empty()) return key_setting{name, value};
    if (file.empty()) continue;
    const auto text = text_of_file(file, name + "_FILE");
    return key_setting{name + "_FILE", std::string(plain_text::trimmed(text))};
  }
  return {};
}

void expect_key(const key_setting& key, std::size_t least, std::string_view forbidden) {
  constexpr std::size_t most = 128;
  const auto is_allowed = [&](char c) {
    return c > ' ' && c <= '~' && forbidden.find(c) == std::string_view::npos;
  };
  if (key.value.size() < least || key.value.size() > most ||
      !std::ranges::all_of(key.value, is_allowed))
    throw wrong_setting(fmt::format("{} needs {} to {} ASCII characters, without spaces{}{}",
                                    key.variable, least, most,
                                    forbidden.empty() ? "" : " or any of ", forbidden));
}

std::optional<assembly::credentials> root_keys_given() {
  const auto access = key_from({"DUNLIN_ROOT_ACCESS_KEY", "MINIO_ROOT_USER", "MINIO_ACCESS_KEY"});
  const auto secret =
      key_from({"DUNLIN_ROOT_SECRET_KEY", "MINIO_ROOT_PASSWORD", "MINIO_SECRET_KEY"});
  if (!access && !secret) return {};
  if (const auto& given = (access ? access : secret)->variable; !access || !secret)
    throw wrong_setting(
        fmt::format("{} is set, so set {} too", given,
                    given.starts_with("MINIO_")
                        ? (access ? "MINIO_ROOT_PASSWORD" : "MINIO_ROOT_USER")
                        : (access ? "DUNLIN_ROOT_SECRET_KEY" : "DUNLIN_ROOT_ACCESS_KEY")));
  expect_key(*access, 3, "/,=:~");
  expect_key(*secret, 8, "");
  return assembly::credentials{access->value, secret->value};
}

void add_buckets(std::string_view variable, const std::vector<std::string>& names,
                 std::vector<std::string>& to) {
  for (const auto& name : names) {
    if (name.empty() || std::ranges::contains(to, name)) continue;
    if (!s3::valid_bucket_name(name))
      throw wrong_setting(fmt::format(
          "{}: {:?} is not a valid bucket name: use 3 to 63 lower-case letters, digits, dots and "
          "dashes",
          variable, name));
    to.push_back(name);
  }
}

std::string first_machine_address() {
  std::string found = "127.0.0.1";
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) return found;
  for (const auto* one = all; one != nullptr; one = one->ifa_next) {
    if (one->ifa_addr == nullptr || one->ifa_addr->sa_family != AF_INET ||
        (one->ifa_flags & (IFF_UP | IFF_LOOPBACK)) != IFF_UP)
      continue;
    std::array<char, INET_ADDRSTRLEN> text{};
    found = ::inet_ntop(AF_INET, &reinterpret_cast<const sockaddr_in*>(one->ifa_addr)->sin_addr,
                        text.data(), text.size());
    break;
  }
  ::freeifaddrs(all);
  return found;
}

std::string host_given(const std::string& flag, const std::string& text) {
  const auto bare = boost::trim_copy_if(text, boost::is_any_of("[]"));
  const auto read = topology::parse_endpoint(topology::endpoint{bare, 1}.text());
  if (!read) throw wrong_setting(fmt::format("{}: {:?} is not a host without a port", flag, text));
  return read->host;
}

/// As with MinIO, ":9000" means all addresses.
topology::endpoint address_given(const std::string& flag, const std::string& text) {
  const auto read = topology::parse_endpoint(text.starts_with(':') ? "0.0.0.0" + text : text);
  if (!read) throw wrong_setting(fmt::format("{}: write HOST:PORT or :PORT, not {:?}", flag, text));
  return *read;
}

void add_addresses(serve_words said, const minio_reading& minio, topology::layers& to) {
  if (said.address.empty()) said.address = minio.address;
  if (said.console_address.empty() && minio.has_console)
    said.console_address = minio.console_address;
  const auto listen = host_given("--listen", said.listen);
  const auto is_open = topology::wildcard({listen, 1});
  auto told = is_open ? first_machine_address() : listen;
  if (!said.advertise.empty()) told = host_given("--advertise", said.advertise);
  const auto s3 = said.address.empty() ? topology::endpoint{listen, usual_s3_port}
                                       : address_given("--address", said.address);
  if (s3.port > UINT16_MAX - admin_offset)
    throw wrong_setting("--address: choose a lower port, because the node needs the next four too");
  if (s3.port + admin_offset + (3 * said.disks.size()) > UINT16_MAX)
    throw wrong_setting("--address: choose a lower port, because each disk needs three more");
  const auto after_s3 = [&](const std::string& host, port_offset offset) {
    return topology::endpoint{host, static_cast<std::uint16_t>(s3.port + offset)}.text();
  };
  to.defaults.push_back({"node.control", after_s3(told, control_offset)});
  to.defaults.push_back({"node.bulk", after_s3(told, bulk_offset)});
  to.defaults.push_back({"node.admin", after_s3(told, admin_offset)});
  if (is_open) to.defaults.push_back({"node.bind", listen});
  auto& layer = said.address.empty() ? to.defaults : to.overrides;
  if (std::ranges::count(said.roles, "access") == 0) {
    if (std::ranges::count(said.roles, "balancer") > 0)
      layer.push_back({"node.balancer", s3.text(), "--address"});
    return;
  }
  layer.push_back({"node.s3", s3.text(), "--address"});
  if (minio.has_console) to.defaults.push_back({"node.console", after_s3(listen, console_offset)});
  if (const auto* flag = "--console-address"; !said.console_address.empty())
    to.overrides.push_back(
        {"node.console", address_given(flag, said.console_address).text(), flag});
}

void add_disk_nodes(const serve_words& said, topology::layers& to) {
  if (said.disks.empty()) return;
  if (said.disks.size() < 2 || said.disks.size() > topology::machine_disks_max)
    throw wrong_setting(fmt::format("--disks: name 2 to {} disks", topology::machine_disks_max));
  for (const auto& disk : said.disks) {
    if (disk == said.folder || std::ranges::count(said.disks, disk) > 1)
      throw wrong_setting(fmt::format("--disks: {} is named twice", disk));
    to.disk_folders.push_back(data_folder_on(disk));
  }
  to.defaults.push_back({"node.roles", R"(["access", "queue"])"});
}

std::vector<std::string> checked_variables() {
  std::vector<std::string> all;
  for (auto* const* one = environ; *one != nullptr; ++one) {
    const auto& text = all.emplace_back(*one);
    const auto name = text.substr(0, text.find('='));
    if (const auto meant = topology::variable_meant_by(name))
      throw wrong_setting(fmt::format("{} is not a setting; did you mean {}?", name, *meant));
  }
  return all;
}

}  // namespace

serve_settings::serve_settings(const serve_words& said)
    : root_keys(root_keys_given()), folder_(said.folder) {
  const auto variables = checked_variables();
  const auto minio = read_minio_variables(variables, said.disks.size());
  ignored = minio.ignored;
  std::vector<std::string> names;
  boost::split(names, environment("DUNLIN_BUCKETS"), boost::is_any_of(", \n"));
  add_buckets("DUNLIN_BUCKETS", names, buckets);
  add_buckets("MINIO_DEFAULT_BUCKETS", minio.buckets, buckets);
  // To choose an address beyond loopback is the consent that a topology file gives with these keys.
  layers_.defaults = {{"cluster.name", "dunlin"},
                      {"cluster.folder", "."},
                      {"cluster.allow_wildcard", "true"},
                      {"console.insecure", "true"},
                      {"s3.insecure", "true"},
                      {"s3.any_host", "true"},
                      {"console.hosts", "*"},
                      {"console.operators", "true"},
                      {"metadata.replicas", "1"},
                      {"objects.replicas", "1"},
                      {"node.roles", fmt::format(R"(["{}"])", fmt::join(said.roles, R"(", ")"))}};
  layers_.settings_file = said.settings_file;
  if (!said.settings_file.empty())
    layers_.settings = text_of_file(said.settings_file, "--settings");
  layers_.overrides = minio.keys;
  layers_.overrides.append_range(topology::assignments_in(variables));
  add_addresses(said, minio, layers_);
  add_disk_nodes(said, layers_);
  if (!said.may_share_disks) separate_disks = said.disks;
}

topology::composition serve_settings::topology_of(const membership& as) const {
  auto all = layers_;
  all.defaults.push_back({"node.name", topology::as_toml_text(as.name)});
  for (const auto& [key, value] : as.settings) {
    if (key == "admin.insecure") continue;  // older folders have it without the operator's consent
    const auto is_text = key == "cluster.name" || key == "s3.region";
    all.defaults.push_back({key, is_text ? topology::as_toml_text(value) : value});
  }
  all.peers = as.peers;
  auto made = topology::compose(all, served_topology(folder_));
  if (!made.read) throw wrong_setting(fmt::format("{}", fmt::join(made.mistakes, "\n")));
  if (made.read->options.folder != folder_)
    throw wrong_setting("cluster.folder is the FOLDER of `dunlin serve`: leave the key out");
  return made;
}

}  // namespace dunlin::commands
