#include "actors/replication/intake.hpp"

#include "actors/replication/cargo.hpp"
#include "actors/replication/role_rights.hpp"
#include "actors/replication/shipped_keys.hpp"
#include "messages/bucket_settings.hpp"
#include "messages/classes/policy.hpp"
#include "messages/dunlin/v1/settings.pb.h"
#include "messages/files/protocol.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/side_by_side.hpp"
#include "runtime/tenancy/lookup.hpp"

namespace dunlin::replication {
namespace {

/// Each group is one command, whose answer a partition must be able to keep.
constexpr std::size_t group_bytes_max = 96U << 10U, group_parcels_max = 500;

task<Answer> write_pages(site& at, const v1::BucketRecord& bucket, const Call::Write& wish) {
  if (wish.item().bucket_id() != bucket.id() || wish.bytes().empty())
    throw jobs::failure{"the destination has been replaced"};
  auto cluster = at.work.new_client();
  cluster.placement = classes::placement_of(bucket, wish.storage_class());
  auto opening = granted(cluster.open_write(wish.item()), "writing pages");
  co_await opening;
  for (std::size_t done = 0; done < wish.bytes().size(); done += at.options.page_bytes) {
    auto writing = granted(cluster.write(std::make_shared<const std::string>(
                               wish.bytes(), done, at.options.page_bytes)),
                           "writing pages");
    co_await writing;
  }
  auto finishing = granted(cluster.finish_write(), "writing pages");
  Answer answer;
  *answer.mutable_pages() = co_await finishing;
  co_return answer;
}

/// Brings each parcel to the piece that has its key.
class distribution {
public:
  distribution(site& at, const std::string& bucket_id, Call& call)
      : shipment(call.has_land() ? *call.mutable_land() : *call.mutable_probe()),
        at_(at),
        call_(call) {
    answer.set_bucket_id(bucket_id);
    answer.mutable_outcomes()->Resize(shipment.parcels_size(), OTHER_PIECE);
  }

  task<Answer> run() {
    auto wrapping =
        coro::side_by_side(shipment.mode() == Shipment::COMPARE ? 0 : shipment.parcels_size(),
                           [this](std::size_t index) { return wrap(static_cast<int>(index)); });
    co_await wrapping;
    for (auto groups = open_groups(); !groups.empty(); groups = open_groups()) {
      auto sending =
          coro::side_by_side(groups.size(), [&](std::size_t index) { return send(groups[index]); });
      co_await sending;
    }
    co_return answer;
  }

  Shipment& shipment;
  Answer answer;

private:
  task<void> wrap(int index) {
    if (answer.outcomes(index) != OTHER_PIECE) co_return;
    auto wrapping =
        wrap_keys(at_, shipment.mode(), answer.bucket_id(), *shipment.mutable_parcels(index));
    if (const auto outcome = co_await wrapping; outcome != LANDED)
      answer.set_outcomes(index, outcome);
  }

  /// The map may be outdated, but the first parcel of each group always finds its piece.
  std::vector<std::vector<int>> open_groups() const {
    const auto cuts = at_.work.new_client().cuts_of(answer.bucket_id());
    std::map<std::ptrdiff_t, std::vector<int>> by_piece;
    for (int index = 0; index < shipment.parcels_size(); ++index)
      if (answer.outcomes(index) == OTHER_PIECE)
        by_piece[std::ranges::count_if(cuts, [&](const std::string& cut) {
          return cut <= shipment.parcels(index).key();
        })].push_back(index);
    std::vector<std::vector<int>> groups;
    for (const auto& [piece, all] : by_piece)
      for (auto bytes = group_bytes_max + 1; const auto index : all) {
        const auto size = shipment.parcels(index).ByteSizeLong();
        bytes += size;
        if (bytes > group_bytes_max || groups.back().size() == group_parcels_max) {
          groups.emplace_back();
          bytes = size;
        }
        groups.back().push_back(index);
      }
    return groups;
  }

  task<void> send(const std::vector<int>& group) {
    PieceCommand command;
    PieceQuery query;
    command.set_session(call_.session());
    auto& some = call_.has_land() ? *command.mutable_land() : *query.mutable_probe();
    some.set_mode(shipment.mode());
    for (const auto index : group)
      *some.add_parcels() = shipment.parcels(index);
    const auto& key = some.parcels(0).key();
    auto sending = call_.has_land() ? at_.tell_piece(answer.bucket_id(), key, command)
                                    : at_.ask_piece(answer.bucket_id(), key, query);
    const auto reply = co_await sending;
    for (int place = 0; const auto index : group)
      answer.set_outcomes(index, reply.outcomes(place++));
  }

  site& at_;
  const Call& call_;
};

void adapt_to(const v1::BucketRecord& bucket, Shipment& shipment, v1::ObjectRecord& parts_of) {
  const auto adapt = [&](v1::ObjectRecord& version, const std::string& kms_key_id) {
    choose_kms_key(bucket, shipment.mode(), kms_key_id, version);
    version.set_owner(bucket.owner());
    version.clear_acl();
    if (!classes::is_kept_tier(version.storage_class())) version.clear_storage_class();
  };
  adapt(parts_of, shipment.parcels().empty() ? "" : shipment.parcels(0).kms_key_id());
  for (auto& parcel : *shipment.mutable_parcels())
    for (auto& entry : *parcel.mutable_entries())
      if (entry.has_version()) adapt(*entry.mutable_version(), parcel.kms_key_id());
}

v1::EncryptionRule encryption_of(const v1::BucketRecord& bucket) {
  return setting_of<v1::EncryptionRule>(bucket, v1::BucketSetting::ENCRYPTION)
      .value_or(v1::EncryptionRule());
}

/// Tells a sender what the bucket can take, and whether it wants its versions encrypted.
task<Answer> offer_terms(site& at, const v1::BucketRecord& bucket) {
  const auto found = co_await at.survey(bucket.id());
  Answer answer;
  answer.set_bucket_id(bucket.id());
  answer.set_release(found.release);
  if (!encryption_of(bucket).by_default()) co_return answer;
  if (at.options.sealing_keys.empty()) throw refusal("the destination has no sealing key");
  answer.set_key_seed(
      crypto::hmac_sha256(at.options.sealing_keys[0], "keys of replicas " + bucket.id()));
  co_return answer;
}

task<bool> is_out_of_space(site& at, const v1::BucketRecord& bucket) {
  if (!accounts::is_tenants(bucket.owner())) co_return false;
  auto finding = at.find_user(accounts::row_of(accounts::of(bucket.owner())));
  const auto row = co_await finding;
  auto cluster = at.work.new_client();
  auto asking = tenants::is_out_of_space(cluster, at.options.tenants.get(),
                                         std::make_shared<const v1::Tenant>(row.tenant()));
  const auto is_full = co_await asking;
  if (!is_full) throw jobs::failure{"the space of the destination's account cannot be read"};
  co_return *is_full;
}

/// Pages are asked for by a probe, so only such a version needs space when it lands.
bool is_new_without_pages(const Entry& entry) {
  const auto& version = entry.version();
  return entry.is_new() && entry.length() == 0 && version.upload_id().empty() &&
         !version.delete_marker();
}

/// A replica needs the rights of the rule's role, and meets the same limits as a client's write.
task<Answer> take_replicas(site& at, const v1::BucketRecord& bucket, const Call& call,
                           distribution& parcels) {
  const auto rights = co_await role_rights::read(at, call.role());
  const auto there = rights.in(bucket);
  const auto is_full = co_await is_out_of_space(at, bucket);
  const auto blocks_customer_keys = encryption_of(bucket).customer_keys_blocked();
  for (int index = 0; auto& parcel : *parcels.shipment.mutable_parcels()) {
    for (auto& entry : *parcel.mutable_entries()) {
      const auto& version = entry.has_part() ? call.parts_of() : entry.version();
      const auto& key = version.encryption();
      const auto is_blocked = blocks_customer_keys && (entry.is_new() || entry.has_part()) &&
                              !key.wrapped_key().empty() && key.sealed_by().empty();
      if (is_blocked || !there.may_write(parcel.key(), version))
        parcels.answer.set_outcomes(index, DENIED);
      else if (is_full && is_new_without_pages(entry))
        parcels.answer.set_outcomes(index, NO_SPACE);
      if (entry.has_version() && !there.may_write_tags(parcel.key(), version)) {
        entry.mutable_version()->clear_tags();
        entry.set_keeps_tags(true);
      }
    }
    ++index;
  }
  auto answer = co_await parcels.run();
  if (is_full && call.has_probe())
    std::replace(answer.mutable_outcomes()->begin(), answer.mutable_outcomes()->end(), LACKING,
                 NO_SPACE);
  co_return answer;
}

}  // namespace

task<Answer> take_for_standby(site& at, Call& call) {
  const auto& id = call.pair().bucket_id();
  if (!call.has_write()) {
    distribution parcels(at, id, call);
    co_return co_await parcels.run();
  }
  RootQuery query;
  query.set_settings(id);
  auto saved = co_await at.ask_root(query);
  saved.mutable_settings()->mutable_bucket()->set_id(id);
  co_return co_await write_pages(at, saved.settings().bucket(), call.write());
}

task<Answer> take_for_bucket(site& at, Call& call) {
  const auto bucket = co_await at.find_bucket(call.bucket());
  if (bucket.name().empty() || bucket.state() != v1::BucketRecord::ACTIVE ||
      (!call.bucket_id().empty() && call.bucket_id() != bucket.id()))
    throw jobs::failure{fmt::format("the bucket {:?} is not served in that region", call.bucket())};
  if (!call.account().empty() && call.account() != accounts::of(bucket.owner()))
    throw refusal(bucket.name() + " belongs to another account than the rule expects");
  if (files::is_file_bucket(bucket))
    throw refusal(bucket.name() + " is a file bucket, which takes no copies of versions");
  if (call.pinned() && !find_setting(bucket, v1::BucketSetting::PINNED))
    throw refusal("the bucket is pinned, but " + bucket.name() + " is not");
  if (call.has_write()) co_return co_await write_pages(at, bucket, call.write());
  // A revoked region may still compare, and must not get the seed of keys.
  if (call.has_probe() && call.probe().parcels().empty() &&
      call.probe().mode() != Shipment::COMPARE)
    co_return co_await offer_terms(at, bucket);
  distribution parcels(at, bucket.id(), call);
  const auto mode = parcels.shipment.mode();
  if (mode != Shipment::COMPARE) adapt_to(bucket, parcels.shipment, *call.mutable_parts_of());
  auto taking =
      mode == Shipment::REPLICA ? take_replicas(at, bucket, call, parcels) : parcels.run();
  co_return co_await taking;
}

}  // namespace dunlin::replication
