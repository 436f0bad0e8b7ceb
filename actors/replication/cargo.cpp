#include "actors/replication/cargo.hpp"

#include "runtime/crypto/cipher.hpp"
#include "runtime/side_by_side.hpp"

namespace dunlin::replication {
namespace {

/// Each becomes a run of pages, and the runs of 5 GiB must fit into one record.
constexpr std::uint64_t transfer_bytes = 4U << 20U;
constexpr int transfer_attempts = 3, probed_at_once = 500;

verdict verdict_of(int outcome) {
  const auto failed = [](const char* why) { return verdict{v1::ObjectRecord::FAILED, why}; };
  switch (outcome) {
    case LANDED: return {};
    case LACKING: return {v1::ObjectRecord::PENDING, "the destination lacks some of its bytes"};
    case LOCKED: return failed("it is under retention by the destination's clock");
    case NO_ROOM: return failed("the destination's quota or event backlog is full");
    case NO_VERSIONING: return failed("the destination does not have versioning enabled");
    case NO_LOCK: return failed("the destination has no object lock");
    case EXISTS: return failed("the destination has that key already, and no versioning");
    case DENIED: return failed("the role may not replicate to the destination");
    case NO_SEALING_KEY: return failed("the destination has no sealing key");
    default: return failed("its key or its record is too long for the destination");
  }
}

class cargo {
public:
  cargo(site& at, const cargo_route& to, std::vector<Parcel> parcels)
      : at_(at), to_(to), parcels_(std::move(parcels)), said_(parcels_.size()) {}

  task<verdicts> send() {
    for (std::size_t index = 0; index < parcels_.size(); ++index)
      prepare(index);
    for (std::size_t first = 0; first < paged_.size(); first += probed_at_once)
      co_await probe(first);
    auto copying = coro::side_by_side(paged_.size(),
                                      [this](std::size_t index) { return copy(paged_[index]); });
    co_await copying;
    co_await land();
    co_return std::move(said_);
  }

private:
  struct paged_entry {
    std::size_t parcel;
    Entry* entry;
    v1::Layout source;
    bool is_lacking = false;
  };

  void prepare(std::size_t index) {
    try {
      for (auto& entry : *parcels_[index].mutable_entries()) {
        if (entry.length() > 0) paged_.push_back({index, &entry, entry.pages()});
        entry.clear_pages();
        if (auto* sealed = sealed_encryption(entry)) sealed->set_wrapped_key(unseal(at_, *sealed));
      }
    } catch (const jobs::failure& met) {
      said_[index] = {v1::ObjectRecord::PENDING, met.why};
    }
  }

  task<Answer> ask_about(Call call, int parcels) {
    auto asking = to_.call(std::move(call));
    auto answer = co_await asking;
    if (answer.outcomes_size() != parcels)
      throw jobs::failure{"the destination's answer is incomplete"};
    co_return answer;
  }

  task<void> probe(std::size_t first) {
    Call call;
    call.mutable_probe()->set_mode(to_.mode);
    for (auto index = first; index < std::min(paged_.size(), first + probed_at_once); ++index) {
      auto& one = *call.mutable_probe()->add_parcels();
      one.set_key(parcels_[paged_[index].parcel].key());
      *one.add_entries() = *paged_[index].entry;
    }
    const auto answer = co_await ask_about(call, call.probe().parcels_size());
    destination_id_ = answer.bucket_id();
    for (const auto outcome : answer.outcomes()) {
      auto& one = paged_[first++];
      one.is_lacking = outcome == LACKING;
      if (outcome != LACKING && outcome != LANDED) said_[one.parcel] = verdict_of(outcome);
    }
  }

  task<void> transfer(const paged_entry& one, std::uint64_t offset) {
    const auto buffer = co_await at_.take_buffer();
    const auto length = std::min(transfer_bytes, one.entry->length() - offset);
    auto reading =
        to_.read ? to_.read(offset, length) : read_pages(at_, one.source, offset, length);
    Call call;
    auto& write = *call.mutable_write();
    *write.mutable_bytes() = co_await reading;
    *write.mutable_item() = owner_of(destination_id_, parcels_[one.parcel].key(), *one.entry);
    write.set_storage_class(one.entry->version().storage_class());
    auto writing = to_.call(std::move(call));
    const auto answer = co_await writing;
    one.entry->mutable_pages()->MergeFrom(answer.pages());
  }

  task<void> copy(const paged_entry& one) {
    std::uint64_t offset = 0;
    for (int failures = 0;
         one.is_lacking && said_[one.parcel].why.empty() && offset < one.entry->length();) {
      try {
        co_await transfer(one, offset);
        offset += transfer_bytes;
        failures = 0;
      } catch (const jobs::failure& met) {
        if (offset == 0 || ++failures == transfer_attempts)
          said_[one.parcel] = {v1::ObjectRecord::PENDING, met.why};
      }
    }
  }

  task<void> land() {
    Call call;
    call.set_bucket_id(destination_id_);
    call.mutable_land()->set_mode(to_.mode);
    for (std::size_t index = 0; index < parcels_.size(); ++index)
      if (said_[index].why.empty())
        *call.mutable_land()->add_parcels() = std::move(parcels_[index]);
    const auto count = call.land().parcels_size();
    if (count == 0) co_return;
    auto asking = ask_about(std::move(call), count);
    const auto answer = co_await asking;
    auto outcome = answer.outcomes().begin();
    for (auto& one : said_)
      if (one.why.empty()) one = verdict_of(*outcome++);
  }

  site& at_;
  const cargo_route& to_;
  std::vector<Parcel> parcels_;
  verdicts said_;
  std::vector<paged_entry> paged_;
  std::string destination_id_;
};

task<verdict> send_parts(site& at, const cargo_route& to, const Parcel& of,
                         const std::string& source_key) {
  constexpr std::size_t parts_at_once = 8;
  const auto& version = of.entries(0).version();
  auto parts = co_await list_parts(at, to.bucket_id, source_key, version);
  while (!parts.empty()) {
    std::vector<Parcel> some(1);
    some[0].set_key(of.key());
    for (; !parts.empty() && std::cmp_less(some[0].entries_size(), parts_at_once);
         parts.pop_back()) {
      auto& entry = *some[0].add_entries();
      entry.set_kind(PART);
      entry.set_id(version.upload_id());
      entry.set_length(parts.back().size());
      entry.set_allocated_pages(parts.back().release_layout());
      *entry.mutable_part() = parts.back();
    }
    const auto said = co_await send_cargo(at, to, some);
    if (!said[0].why.empty()) co_return said[0];
  }
  co_return verdict();
}

}  // namespace

task<verdicts> send_cargo(site& at, const cargo_route& to, std::vector<Parcel> parcels) {
  cargo load(at, to, std::move(parcels));
  co_return co_await load.send();
}

task<verdicts> send_versions(site& at, const cargo_route& to, std::vector<Parcel> parcels,
                             std::vector<std::string> source_keys) {
  verdicts of_parts(parcels.size());
  for (std::size_t index = 0; index < parcels.size(); ++index) {
    const auto& entry = parcels[index].entries(0);
    if (entry.is_new() && !entry.version().upload_id().empty())
      of_parts[index] = co_await send_parts(at, to, parcels[index], source_keys[index]);
  }
  auto sending = send_cargo(at, to, std::move(parcels));
  auto said = co_await sending;
  for (std::size_t index = 0; index < said.size(); ++index)
    if (!of_parts[index].why.empty()) said[index] = of_parts[index];
  co_return said;
}

task<std::string> read_pages(site& at, v1::Layout pages, std::uint64_t offset,
                             std::uint64_t length) {
  auto cluster = at.work.new_client();
  auto opening = granted(cluster.open_read(std::move(pages), offset, length), "reading its pages");
  co_await opening;
  std::string bytes;
  bytes.reserve(length);
  while (bytes.size() < length) {
    auto reading = granted(cluster.next(at.options.page_bytes), "reading its pages");
    const auto next = co_await reading;
    if (!next || next->empty()) throw jobs::failure{"its pages end early"};
    bytes += *next;
  }
  co_return bytes;
}

task<std::vector<v1::PartRecord>> list_parts(site& at, const std::string& bucket_id,
                                             const std::string& key,
                                             const v1::ObjectRecord& version) {
  std::vector<v1::PartRecord> all;
  v1::PartitionQuery query;
  auto& list = *query.mutable_list_parts();
  list.set_bucket_id(bucket_id);
  list.set_key(key);
  list.set_upload_id(version.upload_id());
  list.set_items_max(500);
  while (std::ssize(all) < version.parts_size()) {
    auto asking = at.work.ask(cluster_io::to_bucket(bucket_id), query);
    const auto page = co_await asking;
    if (page.parts().empty()) throw jobs::failure{"a version was removed while it was read"};
    all.insert(all.end(), page.parts().begin(), page.parts().end());
    list.set_after(all.back().number());
  }
  co_return all;
}

v1::Encryption* sealed_encryption(Entry& entry) {
  if (!entry.version().encryption().sealed_by().empty())
    return entry.mutable_version()->mutable_encryption();
  return entry.upload().encryption().sealed_by().empty()
             ? nullptr
             : entry.mutable_upload()->mutable_encryption();
}

std::string unseal(const site& at, const v1::Encryption& stored) {
  for (const auto& sealing : at.options.sealing_keys)
    if (auto key = crypto::name_of_key(sealing) == stored.sealed_by()
                       ? crypto::unwrap_key(sealing, stored.wrapped_key())
                       : std::nullopt)
      return *key;
  throw jobs::failure{"node " + at.options.cluster->node + " lacks its sealing key"};
}

}  // namespace dunlin::replication
