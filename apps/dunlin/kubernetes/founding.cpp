#include "apps/dunlin/kubernetes/founding.hpp"

#include "apps/assembly/cluster_files.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/crypto/random.hpp"

#include <algorithm>
#include <filesystem>

namespace dunlin::kubernetes {

namespace {

constexpr auto open_permit = "open";

std::optional<json::value> permits_of(api& server, const release& of) {
  return server.get("configmaps/" + of.founding());
}

}  // namespace

bool is_any_permit_claimed(api& server, const release& of) {
  return std::ranges::any_of(data_of(permits_of(server, of)),
                             [](const auto& permit) { return permit.second != open_permit; });
}

void issue_permits(api& server, const release& of, const topology::cluster& in) {
  text_map permits;
  for (const auto& node : in.nodes)
    permits[node.name] = open_permit;
  server.store("ConfigMap", of.founding(), of.name, permits_of(server, of), permits);
}

bool claim_permit(api& server, const release& of, const topology::cluster& in,
                  const topology::node& self) {
  namespace fs = std::filesystem;
  const auto claim_file = self.folder + "/node/claim";
  const auto mark = assembly::founding_mark(in, self.name);
  fs::remove(mark);
  const auto stored = permits_of(server, of);
  auto permits = data_of(stored);
  if (!permits.contains(self.name)) return false;
  auto& permit = permits[self.name];
  if (permit == open_permit) {
    // The volume gets the claim first, so that a crash in between wastes no permit. A volume with
    // data claims the permit too, or a later empty volume would find it open.
    permit = "claimed by volume " + crypto::hex(crypto::system_random().bytes(16));
    write_text_file(claim_file, permit);
    server.store("ConfigMap", of.founding(), of.name, stored, permits);
  }
  if (fs::exists(self.folder + "/" + assembly::layout_file())) fs::remove(claim_file);
  if (!fs::exists(claim_file) || read_text_file(claim_file) != permit) return false;
  // All founders must found the same layout, even if the number of nodes has been raised since.
  auto founders = in;
  std::erase_if(founders.nodes, [&](const auto& one) { return !permits.contains(one.name); });
  write_text_file(mark, assembly::render_layout(assembly::make_layout(founders)));
  return true;
}

}  // namespace dunlin::kubernetes
