#include "apps/backup/file_buckets.hpp"

#include "actors/partition/files/rows.hpp"

#include <algorithm>

namespace dunlin::backup {

void drop_pending_events(v1::ModuleRow& row) {
  const auto is_a = [&](const files::address& kind) {
    return static_cast<table>(row.table()) == kind.where && row.suffix().starts_with(kind.suffix);
  };
  if (!is_a(files::rows::decision) && !is_a(files::rows::takeover)) return;
  files::Decision decision;
  if (!decision.ParseFromString(row.record().payload())) return;
  const auto is_event = [](const files::Row& one) {
    return files::rows::is_event(static_cast<table>(one.table()), one.suffix());
  };
  for (auto& member : *decision.mutable_members()) {
    auto& writes = *member.mutable_writes();
    writes.erase(std::remove_if(writes.begin(), writes.end(), is_event), writes.end());
  }
  row.mutable_record()->set_payload(decision.SerializeAsString());
}

}  // namespace dunlin::backup
