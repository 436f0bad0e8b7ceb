#include "apps/importing/transfer.hpp"

#include "actors/s3_gateway/checksum.hpp"
#include "actors/s3_gateway/target.hpp"
#include "apps/importing/report.hpp"
#include "messages/bucket_settings.hpp"
#include "messages/classes/policy.hpp"
#include "messages/dunlin/v1/settings.pb.h"
#include "messages/part_marks.hpp"
#include "messages/piece.hpp"
#include "runtime/crypto/cipher.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/disk/crc32c.hpp"

#include <fmt/format.h>

#include <future>
#include <set>

namespace dunlin::importing {

namespace {

constexpr std::uint64_t large_piece_bytes = 1U << 20U, part_bytes_max = 5ULL << 30U;
constexpr std::size_t pieces_of_a_version_max = 4, md5_digits = 32, upload_id_bytes = 16;
constexpr std::uint64_t parts_max = 10'000;

void expect_done(status::Status said) {
  if (said == status::OK) return;
  if (said == status::OVER_QUOTA) throw std::runtime_error{"the bucket's quota is used up"};
  if (said == status::SEALED) throw std::runtime_error{"the bucket has been deleted"};
  if (said == status::LOCKED) throw obstacle{"its retention in this cluster forbids the change"};
  if (said == status::PRECONDITION_FAILED) throw obstacle{"a client has just changed it here"};
  throw obstacle{"the cluster answers " + status::Status_Name(said)};
}

/// Returns the number of parts that the ETag names, or 0.
std::uint32_t parts_in(const std::string& etag) {
  if (etag.find('-') != md5_digits) return 0;
  return static_cast<std::uint32_t>(
      s3::parse_number(std::string_view(etag).substr(md5_digits + 1), parts_max).value_or(0));
}

bool encrypts_by_default(const v1::BucketRecord& bucket) {
  const auto rule = setting_of<v1::EncryptionRule>(bucket, v1::BucketSetting::ENCRYPTION);
  return rule && rule->by_default();
}

template <class Headers>
std::set<std::pair<std::string, std::string>> as_set(const Headers& all) {
  std::set<std::pair<std::string, std::string>> made;
  for (const auto& one : all)
    made.emplace(one.name(), one.value());
  return made;
}

bool has_same_retention(const v1::ObjectRecord& one, const v1::ObjectRecord& other) {
  return one.retention().mode() == other.retention().mode() &&
         one.retention().until_ms() == other.retention().until_ms();
}

}  // namespace

std::chrono::milliseconds pacer::delay(std::uint64_t bytes, std::int64_t now_ms) {
  if (rate_ == 0) return {};
  const std::scoped_lock held{guard_};
  const auto now = static_cast<double>(now_ms), start = std::max(free_at_ms_, now);
  free_at_ms_ = start + (1000.0 * static_cast<double>(bytes) / static_cast<double>(rate_));
  return std::chrono::milliseconds(static_cast<std::int64_t>(start - now));
}

/// The bytes of one version on their way. Several pieces travel at once, and are hashed in order.
class transfer::version_copy {
public:
  version_copy(transfer& by, const std::string& key, const version& wanted)
      : by_{by}, wanted_{wanted} {
    item_.set_bucket_id(by.bucket_.id());
    item_.set_key(key);
  }

  v1::ObjectRecord run() {
    if (wanted_.etag.empty()) throw obstacle{"the source lists it without an ETag"};
    if (wanted_.size <= piece_bytes_max && parts_in(wanted_.etag) <= 1)
      copy_whole();
    else
      copy_in_pieces();
    return std::move(record_);
  }

  /// Drops the parts that were written, if there are any.
  void abandon() {
    under_way_.clear();
    if (item_.upload_id().empty()) return;
    v1::Command abort;
    naming(abort.mutable_abort_upload()).set_upload_id(item_.upload_id());
    execute(std::move(abort));
  }

private:
  using slot = std::shared_ptr<void>;
  struct written {
    std::string plain;
    v1::Layout layout;
  };
  struct piece {
    slot held;
    std::future<written> result;  ///< it is destroyed first, which waits for its thread
    std::optional<v1::PartRecord> ends_part{};
  };

  template <class Command>
  Command& naming(Command* command) const {
    command->set_bucket_id(item_.bucket_id());
    command->set_key(item_.key());
    return *command;
  }

  status::Status execute(v1::Command command) {
    return by_.to_.execute(backup::to_bucket(item_.bucket_id()), std::move(command)).status();
  }

  /// It never blocks while it holds a slot, or all threads could wait for each other.
  slot take_slot() {
    while (!by_.large_pieces_.try_acquire()) {
      if (under_way_.empty()) {
        by_.large_pieces_.acquire();
        break;
      }
      finish_piece();
    }
    return {nullptr, [&slots = by_.large_pieces_](void*) { slots.release(); }};
  }

  void describe(std::string* bytes) {
    record_ = by_.from_.describe(item_.key(), wanted_, bytes);
    if (record_.has_checksum()) checksum_.emplace(record_.checksum().algorithm());
    // Under a KMS key, the ETag is no MD5.
    checks_etag_ = by_.options_.checks_etags && !record_.encryption().has_kms() &&
                   crypto::from_hex(wanted_.etag.substr(0, md5_digits)) &&
                   (wanted_.etag.size() == md5_digits || parts_in(wanted_.etag) > 0);
    if (!record_.has_encryption() && !encrypts_by_default(by_.bucket_)) return;
    v1::PorterCall call;
    *call.mutable_new_key()->mutable_bucket() = by_.bucket_;
    call.mutable_new_key()->set_key(item_.key());
    const auto answer = by_.to_.call(call);
    if (answer.data_key().empty())
      throw std::runtime_error{"the cluster cannot encrypt: " + answer.refusal()};
    data_key_ = answer.data_key();
    *record_.mutable_encryption() = answer.encryption();
  }

  void expect_etag(const std::string& md5) const {
    if (checks_etag_ && crypto::hex(md5) != s3::lower(wanted_.etag.substr(0, md5_digits)))
      throw obstacle{
          "its bytes do not match its ETag; if the source's ETags are no MD5 sums, give "
          "--no-etag-check"};
  }

  void expect_checksum() {
    if (checksum_ &&
        s3::checksum_text(checksum_->finish()) != s3::checksum_text(record_.checksum()))
      throw obstacle{"its bytes do not match its checksum"};
  }

  /// It only borrows the bytes, so that they need no copy to be hashed afterwards.
  v1::Layout write(std::string& bytes, const std::string& nonce, std::uint64_t offset) const {
    v1::PorterCall call;
    auto& wish = *call.mutable_write();
    *wish.mutable_item() = item_;
    *wish.mutable_placement() = classes::placement_of(by_.bucket_, record_.storage_class());
    wish.mutable_placement()->set_background(true);
    if (data_key_.empty()) {
      wish.mutable_bytes()->swap(bytes);
    } else {
      wish.set_bytes(bytes);
      crypto::apply_keystream(data_key_, nonce, offset, *wish.mutable_bytes());
    }
    auto layout = by_.to_.call(call).layout();
    if (data_key_.empty()) wish.mutable_bytes()->swap(bytes);
    return layout;
  }

  void copy_whole() {
    const auto held = wanted_.size > large_piece_bytes ? take_slot() : slot{};
    by_.await_turn(by_.reserve_turn(wanted_.size));
    std::string bytes;
    describe(&bytes);
    by_.bytes_read_ += bytes.size();
    if (checks_etag_) {
      const auto md5 = crypto::md5::of(bytes);
      expect_etag(parts_in(wanted_.etag) == 1 ? crypto::md5::of(md5) : md5);
    }
    if (checksum_) checksum_->update(bytes);
    expect_checksum();
    if (bytes.empty()) return;
    const auto& nonce = record_.encryption().nonce();
    if (bytes.size() > by_.options_.small_bytes) {
      *record_.mutable_layout() = write(bytes, nonce, 0);
      return;
    }
    if (!data_key_.empty()) crypto::apply_keystream(data_key_, nonce, 0, bytes);
    record_.mutable_body()->set_crc32c(crc32c(bytes));
    record_.mutable_body()->set_bytes(std::move(bytes));
  }

  /// Returns none if the source does not show them all. MinIO does not if their numbers have gaps.
  std::vector<std::uint64_t> sizes_of_parts(std::uint32_t count) const {
    std::vector<std::uint64_t> sizes;
    auto rest = wanted_.size;
    for (std::uint32_t number = 1; number <= count; ++number) {
      by_.to_.in.heed();
      const auto size = by_.from_.part_size(item_.key(), wanted_, number);
      if (!size || *size > rest) return {};
      rest -= sizes.emplace_back(*size);
    }
    if (rest != 0) sizes.clear();
    return sizes;
  }

  void copy_in_pieces() {
    describe(nullptr);
    const auto parts = parts_in(wanted_.etag);
    const auto sizes = parts > 1 ? sizes_of_parts(parts) : std::vector<std::uint64_t>{};
    has_source_parts_ = !sizes.empty();
    if (!has_source_parts_ && wanted_.size <= part_bytes_max) {
      start_pieces(0, wanted_.size, record_.encryption().nonce());
      finish_pieces();
      *record_.mutable_layout() = std::move(layout_);
    } else {
      copy_parts(sizes);
    }
    if (has_source_parts_)
      expect_etag(crypto::md5::of(part_sums_));
    else if (parts <= 1)
      expect_etag(parts == 1 ? crypto::md5::of(sum_.finish()) : sum_.finish());
    expect_checksum();
  }

  /// Returns the parts that an interrupted run has written.
  std::map<std::uint32_t, v1::PartRecord> open_upload() {
    // The same id each time, so that an interrupted run leaves no second upload behind.
    item_.set_upload_id(crypto::sha256::of(fmt::format("import {} {} {}", wanted_.id, wanted_.etag,
                                                       wanted_.modified_ms))
                            .substr(0, upload_id_bytes));
    v1::PartitionQuery query;
    auto& list = naming(query.mutable_list_parts());
    list.set_upload_id(item_.upload_id());
    list.set_items_max(parts_max);
    std::map<std::uint32_t, v1::PartRecord> kept;
    for (auto has_more = true; has_more;) {
      const auto page = by_.to_.ask(backup::to_bucket(item_.bucket_id()), query);
      if (!page.has_upload() && !page.parts().empty()) {
        // The version that this one replaces has these parts.
        item_.set_upload_id(by_.to_.in.random_bytes(upload_id_bytes));
        break;
      }
      // Parts under another data key are of no use.
      if (page.has_upload() &&
          (page.upload().has_encryption() || !data_key_.empty() || !has_source_parts_)) {
        abandon();
        break;
      }
      for (const auto& part : page.parts())
        list.set_after(kept.emplace(part.number(), part).first->first);
      has_more = page.truncated();
    }
    v1::Command create;
    auto& upload = *naming(create.mutable_create_upload()).mutable_record();
    upload.set_upload_id(item_.upload_id());
    upload.set_owner(by_.bucket_.owner());
    upload.set_placeholder(true);
    if (!data_key_.empty()) *upload.mutable_encryption() = record_.encryption();
    if (const auto said = execute(std::move(create)); said != status::ALREADY_EXISTS)
      expect_done(said);
    return kept;
  }

  /// Without the source's parts, it cuts the version into the largest ones that S3 allows.
  void copy_parts(std::vector<std::uint64_t> sizes) {
    for (auto rest = has_source_parts_ ? 0 : wanted_.size; rest > 0; rest -= sizes.back())
      sizes.push_back(std::min(part_bytes_max, rest));
    const auto kept = open_upload();
    record_.set_upload_id(item_.upload_id());
    std::uint64_t offset = 0;
    for (std::uint32_t number = 1; number <= sizes.size(); ++number) {
      const auto size = sizes[number - 1];
      if (const auto old = kept.find(number); old != kept.end() && old->second.size() == size) {
        finish_pieces();
        checksum_.reset();  // The ETag still covers this part.
        const auto sum = crypto::from_hex(old->second.etag());
        part_sums_ += sum ? *sum : "";
      } else {
        start_part(number, offset, size);
      }
      offset += size;
      record_.add_parts(number);
      if (number % parts_a_mark == 0) record_.add_part_marks(offset);
    }
    finish_pieces();
  }

  void start_part(std::uint32_t number, std::uint64_t offset, std::uint64_t size) {
    v1::PartRecord part;
    part.set_number(number);
    part.set_size(size);
    if (!data_key_.empty()) part.set_nonce(by_.to_.in.random_bytes(crypto::nonce_bytes));
    start_pieces(offset, size, part.nonce());
    if (size > 0) {
      under_way_.back().ends_part = std::move(part);
    } else {
      finish_pieces();
      finish_part(std::move(part));
    }
  }

  void start_pieces(std::uint64_t start, std::uint64_t size, const std::string& nonce) {
    for (std::uint64_t done = 0; done < size; done += piece_bytes_max) {
      if (under_way_.size() == pieces_of_a_version_max) finish_piece();
      const auto length = std::min(piece_bytes_max, size - done);
      auto held = take_slot();
      const auto carry = [this, start, done, length, nonce, turn = by_.reserve_turn(length)] {
        by_.await_turn(turn);
        written made{by_.from_.read(item_.key(), wanted_, start + done, length), {}};
        by_.bytes_read_ += length;
        made.layout = write(made.plain, nonce, done);
        return made;
      };
      const auto when = by_.to_.in.jobs() > 0 ? std::launch::async : std::launch::deferred;
      under_way_.push_back({std::move(held), std::async(when, carry)});
    }
  }

  void finish_piece() {
    auto oldest = std::move(under_way_.front());
    under_way_.pop_front();
    const auto done = oldest.result.get();
    sum_.update(done.plain);
    if (checksum_) checksum_->update(done.plain);
    layout_.MergeFrom(done.layout);
    if (oldest.ends_part) finish_part(std::move(*oldest.ends_part));
  }

  void finish_pieces() {
    while (!under_way_.empty())
      finish_piece();
  }

  void finish_part(v1::PartRecord part) {
    const auto md5 = has_source_parts_ ? sum_.finish() : crypto::md5::of(wanted_.etag);
    part_sums_ += md5;
    part.set_etag(crypto::hex(md5));
    *part.mutable_layout() = std::exchange(layout_, {});
    v1::Command put;
    naming(put.mutable_put_part()).set_upload_id(item_.upload_id());
    *put.mutable_put_part()->mutable_record() = std::move(part);
    expect_done(execute(std::move(put)));
  }

  transfer& by_;
  const version& wanted_;
  v1::Item item_;
  v1::ObjectRecord record_;
  std::string data_key_, part_sums_;
  bool checks_etag_ = false, has_source_parts_ = false;
  crypto::md5 sum_;
  std::optional<s3::running_checksum> checksum_;
  v1::Layout layout_;
  std::deque<piece> under_way_;  ///< the last member, because its threads use the others
};

transfer::transfer(source_bucket& from, destination& to, v1::BucketRecord bucket,
                   transfer_options options)
    : from_{from},
      to_{to},
      bucket_{std::move(bucket)},
      options_{options},
      pacer_{options.bytes_per_second} {}

std::chrono::milliseconds transfer::reserve_turn(std::uint64_t bytes) {
  return pacer_.delay(bytes, to_.in.now_ms());
}

void transfer::await_turn(std::chrono::milliseconds delay) {
  constexpr std::chrono::milliseconds step{200};
  for (; delay.count() > 0; delay -= step) {
    to_.in.heed();
    to_.in.pause(std::min(delay, step));
  }
}

void transfer::copy(const std::string& key, const key_plan::copy& step) {
  const auto& wanted = step.wanted;
  version_copy bytes(*this, key, wanted);
  try {
    v1::Command command;
    command.mutable_revival()->set_above_tick(step.place);
    auto& wish = *command.mutable_revival()->mutable_version();
    wish.set_bucket_id(bucket_.id());
    wish.set_key(key);
    auto& record = *wish.mutable_record() = wanted.is_marker ? v1::ObjectRecord() : bytes.run();
    record.set_delete_marker(wanted.is_marker);
    record.set_owner(bucket_.owner());
    record.set_modified_ms(wanted.modified_ms);
    record.set_foreign_version(wanted.id);
    record.set_place(step.place);
    record.set_version(wanted.is_null() ? 0 : step.place);
    if (step.replaced && wanted.is_null())
      wish.set_replaces_tick(step.replaced->tick);
    else if (step.replaced)
      remove(key, *step.replaced);
    const auto said = to_.execute(backup::to_bucket(bucket_.id()), std::move(command)).status();
    if (said == status::OK) return;
    // A command that is repeated after a lost answer finds its own version.
    const auto now = to_.record_of(bucket_.id(), key,
                                   {.id = wanted.id, .own_id = wanted.is_null() ? 0 : step.place});
    if (now.foreign_version() != wanted.id || now.place() != step.place)
      expect_done(said == status::ALREADY_EXISTS ? status::PRECONDITION_FAILED : said);
  } catch (const obstacle&) {
    bytes.abandon();
    throw;
  } catch (const vanished&) {
    bytes.abandon();
    throw;
  }
}

void transfer::change(const std::string& key, const v1::ObjectRecord& held, v1::ChangeObject wish) {
  wish.set_bucket_id(bucket_.id());
  wish.set_key(key);
  wish.mutable_version()->set_id(held.version());
  wish.mutable_precondition()->set_if_tick(held.tick());
  wish.set_bypass_governance(true);
  v1::Command command;
  *command.mutable_change_object() = std::move(wish);
  expect_done(to_.execute(backup::to_bucket(bucket_.id()), std::move(command)).status());
}

void transfer::update(const std::string& key, const v1::ObjectRecord& held,
                      const v1::ObjectRecord& wanted) {
  v1::ChangeObject wish;
  *wish.mutable_tags()->mutable_all() = wanted.tags();
  if (!has_same_retention(held, wanted)) *wish.mutable_retention() = wanted.retention();
  if ((held.legal_hold() == v1::HOLD_ON) != (wanted.legal_hold() == v1::HOLD_ON))
    wish.set_legal_hold(wanted.legal_hold() == v1::HOLD_ON ? v1::HOLD_ON : v1::HOLD_OFF);
  change(key, held, std::move(wish));
}

void transfer::remove(const std::string& key, const version& held) {
  // The removal of another version may have given this one a new tick.
  const auto current = [&] {
    auto record = to_.record_of(bucket_.id(), key, held);
    if (record.foreign_version() != held.id) record.Clear();
    return record;
  };
  auto record = current();
  if (record.legal_hold() == v1::HOLD_ON) {
    v1::ChangeObject release;
    release.set_legal_hold(v1::HOLD_OFF);
    change(key, record, release);
    record = current();
  }
  if (record.tick() == 0) return;
  v1::Command command;
  command.mutable_remove_versions()->set_bucket_id(bucket_.id());
  auto& wish = *command.mutable_remove_versions()->add_all();
  wish.set_key(key);
  wish.mutable_version()->set_id(held.own_id);
  wish.mutable_precondition()->set_if_tick(record.tick());
  wish.set_bypass_governance(true);
  const auto reply = to_.execute(backup::to_bucket(bucket_.id()), std::move(command));
  expect_done(reply.removals().empty() ? reply.status() : reply.removals(0).status());
}

std::vector<std::string> differing_details(const v1::ObjectRecord& one,
                                           const v1::ObjectRecord& other) {
  std::vector<std::string> names;
  if (as_set(one.content_headers()) != as_set(other.content_headers()) ||
      as_set(one.user_metadata()) != as_set(other.user_metadata()))
    names.emplace_back("metadata");
  if (as_set(one.tags()) != as_set(other.tags())) names.emplace_back("tags");
  if (!has_same_retention(one, other)) names.emplace_back("retention");
  if ((one.legal_hold() == v1::HOLD_ON) != (other.legal_hold() == v1::HOLD_ON))
    names.emplace_back("legal hold");
  return names;
}

}  // namespace dunlin::importing
