// Writes files and directories of a backup anew, into a file bucket that exists.
#include "apps/backup/copy_rights.hpp"
#include "apps/backup/file_buckets.hpp"
#include "apps/backup/restore_run.hpp"
#include "apps/backup/saved_tree.hpp"
#include "messages/piece.hpp"
#include "runtime/crypto/cipher.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/files/segments.hpp"

#include <fmt/format.h>

namespace dunlin::backup {

namespace {

constexpr std::size_t file_body_bytes_max = 16U << 10U;
constexpr int segment_attempts_max = 3;

files::Attributes attributes_of(const files::Inode& saved) {
  files::Attributes made;
  made.set_mode(saved.mode());
  made.set_uid(saved.uid());
  made.set_gid(saved.gid());
  if (saved.has_acl()) *made.mutable_acl() = saved.acl();
  *made.mutable_atime()->mutable_time() = saved.atime();
  *made.mutable_mtime()->mutable_time() = saved.mtime();
  if (saved.has_birth()) *made.mutable_birth() = saved.birth();
  if (saved.type() == files::REGULAR) made.set_size(saved.size());
  return made;
}

/// A file that an earlier restore has written has another inode, so its attributes must decide.
occupant occupant_of(const files::Inode& there, const files::Inode& saved) {
  if (there.number() == 0) return occupant::none;
  const auto essence = [](const files::Inode& file) {
    auto attributes = attributes_of(file);
    attributes.clear_atime();
    attributes.clear_birth();
    return std::tuple(file.type(), file.size(), file.has_xattrs(), attributes.SerializeAsString());
  };
  const auto was_written =
      there.number() == saved.number() && there.content_tick() != saved.content_tick();
  return !was_written && essence(there) == essence(saved) ? occupant::same : occupant::different;
}

v1::ChangeObject metadata_change(const v1::ObjectRecord& record) {
  v1::ChangeObject change;
  *change.mutable_tags()->mutable_all() = record.tags();
  *change.mutable_metadata()->mutable_content_headers() = record.content_headers();
  *change.mutable_metadata()->mutable_user_metadata() = record.user_metadata();
  return change;
}

bool continues(const saved_tree::stretch& first, const saved_tree::stretch& next) {
  auto cipher = first.cipher;
  if (cipher.content_key() != 0) cipher.set_offset(cipher.offset() + first.bytes.size());
  return next.offset == first.offset + first.bytes.size() &&
         next.cipher.SerializeAsString() == cipher.SerializeAsString();
}

/// Changes the tree of a bucket as its root user. Any command may be sent twice, so a refusal that
/// a repetition would cause is checked by a look. The functions throw `files::refusal`.
struct tree_writer {
  files::Reply call(std::uint64_t inode, files::Command command) const {
    command.set_inode(inode);
    if (const auto settings = files::settings_of(bucket); settings.leaf_entries() != 0) {
      auto& tuning = *command.mutable_tuning();
      tuning.set_leaf_entries(settings.leaf_entries());
      // Encrypted patches cannot be joined here, and each may cut another one in two.
      tuning.set_patches(command.has_rewrap() ? 4 * files::patches_max : settings.patches());
      if (command.has_create()) tuning.set_shard(random_number() % files::shard_count);
    }
    return call_files(in, bucket.id(), command);
  }

  void change(std::uint64_t inode, const files::Command& command,
              files::Error also_fine = files::OK) const {
    const auto code = call(inode, command).error();
    files::require(code == files::OK || code == also_fine, code);
  }

  std::uint64_t random_number() const {
    return keys::read_number(in.random_bytes(sizeof(std::uint64_t)));
  }

  /// The inode has the number 0 if the name does not exist.
  files::Inode look_up(std::uint64_t directory, const std::string& name) const {
    files::Query query;
    query.set_inode(directory);
    query.set_look_up(name);
    const auto reply = call_files(in, bucket.id(), query);
    files::require(reply.error() == files::OK || reply.error() == files::ERR_NOENT, reply.error());
    return reply.inode();
  }

  std::uint64_t create(std::uint64_t directory, const files::Command::Create& wish) const {
    files::Command command;
    *command.mutable_create() = wish;
    const auto reply = call(directory, command);
    files::require(reply.error() == files::OK || reply.error() == files::ERR_EXIST, reply.error());
    const auto made = reply.error() == files::OK ? reply.inode() : look_up(directory, wish.name());
    files::require(made.type() == wish.type(), files::ERR_EXIST);
    if (made.has_acl() && !wish.attributes().has_acl()) {
      files::Attributes without_inherited;
      without_inherited.set_mode(wish.attributes().has_mode() ? wish.attributes().mode() : 0600);
      without_inherited.mutable_acl()->set_limit(0);
      set_attributes(made.number(), without_inherited);
    }
    return made.number();
  }

  /// The porter wraps the key for the bucket, so this program needs no sealing key.
  void prepare_cipher(saved_tree::stretch& part, files::Command& command) const {
    const auto keys = files::keys_of(bucket);
    if (const auto number = part.cipher.content_key(); number != 0) {
      if (number > saved_keys.size()) throw damage{"the backup lacks a key of the file bucket"};
      files::require(!keys.empty(), files::ERR_ENCR_ALG_UNSUPP);
      *command.mutable_rewrap()->mutable_from() = saved_keys[number - 1];
    } else if (!keys.empty()) {
      part.cipher.set_wrapped_key(in.random_bytes(crypto::key_bytes));
      files::apply_cipher(part.cipher.wrapped_key(), part.cipher, 0, part.bytes);
    }
    if (keys.empty()) return;
    *command.mutable_rewrap()->mutable_to() = keys.back();
    part.cipher.set_content_key(keys.size());
  }

  void write(std::uint64_t file, saved_tree::stretch part) const {
    files::Command command;
    command.set_write_at(part.offset);
    prepare_cipher(part, command);
    const auto& bytes = part.bytes;
    const auto is_small = bytes.size() <= file_body_bytes_max && !part.has_pages;
    auto code = files::ERR_FENCED;
    for (auto attempt = 0; code == files::ERR_FENCED && attempt < segment_attempts_max; ++attempt) {
      command.clear_data();
      auto& data = *command.add_data() =
          is_small ? files::small_segment(bytes) : paged(file, bytes);
      if (command.has_rewrap()) *data.mutable_cipher() = part.cipher;
      code = call(file, command).error();
    }
    files::require(code == files::OK, code);
  }

  files::NewSegment paged(std::uint64_t file, const std::string& bytes) const {
    files::NewSegment made;
    made.set_id(random_number() | files::paged_bit);
    const auto item =
        owner_of_row(files::segment_table, bucket.id(), files::shard_key(files::shard_of(file)),
                     keys::number(made.id()));
    *made.mutable_pages() =
        write_piece(in, item, bytes, classes::placement_in(classes::policy_of(bucket)));
    return made;
  }

  void set_attributes(std::uint64_t file, const files::Attributes& wish) const {
    files::Command command;
    *command.mutable_set() = wish;
    change(file, command);
  }

  void remove(std::uint64_t directory, const std::string& name) const {
    files::Command command;
    command.set_remove(name);
    change(directory, command, files::ERR_NOENT);
  }

  void rename(std::uint64_t directory, std::uint64_t file, const std::string& from,
              const std::string& to) const {
    // Another restore of the same path would use the same temporary name.
    files::require(look_up(directory, from).number() == file, files::ERR_STALE);
    files::Command command;
    command.mutable_rename()->set_name(from);
    command.mutable_rename()->set_to_directory(directory);
    command.mutable_rename()->set_to_name(to);
    const auto code = call(directory, command).error();
    files::require(code == files::OK || look_up(directory, to).number() == file, code);
  }

  /// Returns false if another file has the name.
  bool link(std::uint64_t directory, std::uint64_t file, const std::string& name) const {
    files::Command command;
    command.mutable_link()->set_file(file);
    command.mutable_link()->set_name(name);
    const auto code = call(directory, command).error();
    files::require(code == files::OK || code == files::ERR_EXIST, code);
    return code == files::OK || look_up(directory, name).number() == file;
  }

  surroundings& in;
  const v1::BucketRecord& bucket;
  std::vector<v1::Encryption> saved_keys;  ///< of the bucket in the backup
};

/// Returns what precedes the last name of a path, with its slash.
std::string directory_part(const std::string& path) { return path.substr(0, path.rfind('/') + 1); }

std::string without_slashes(const std::string& path) {
  const auto first = path.find_first_not_of('/');
  return first == std::string::npos ? ""
                                    : path.substr(first, path.find_last_not_of('/') + 1 - first);
}

std::string refusal_text(files::Error code) {
  if (code == files::ERR_EXIST || code == files::ERR_NOTDIR || code == files::ERR_NOTEMPTY)
    return "something of another type has its name, or the name of one of its directories";
  if (code == files::ERR_BADNAME) return "a file cannot have that path";
  if (code == files::ERR_DQUOT) return "the quota of its bucket or directory is used up";
  if (code == files::ERR_ENCR_ALG_UNSUPP)
    return "it is encrypted, and the bucket is not: run `dunlin bucket encrypt` first";
  if (code == files::ERR_ACCESS) return "the KMS key of one of the two buckets cannot be used";
  return "the cluster answers " + files::Error_Name(code);
}

class tree_restorer {
public:
  tree_restorer(surroundings& in, const restore_source& source, const v1::SavedBucket& saved,
                const v1::BucketRecord& bucket, bool overwrite)
      : overwrite_(overwrite),
        tree_(source.from, saved, [&in] { in.heed(); }),
        writer_{in, bucket, files::keys_of(saved.record())},
        run_{in, source} {}

  /// `as` replaces `prefix`. Unless `is_prefix`, the prefix must be a whole path.
  restored restore(const std::string& prefix, const std::string& as, bool is_prefix) {
    auto has_found = false;
    const denied_keys denied(writer_.bucket);
    tree_.walk([&](const std::string& path, const files::Entry& entry) {
      const auto marked = entry.directory() ? path + "/" : path;
      const auto is_wanted =
          is_prefix ? marked.starts_with(prefix) : path == prefix || path.starts_with(prefix + "/");
      if (is_wanted) {
        const auto target = as + marked.substr(prefix.size());
        // If `as` replaces a directory's slash too, it only begins the names of the entries.
        if (!entry.directory() && denied.would_escape(path, target))
          run_.pass_over(writer_.bucket.name() + "/" + target, run_.done.left_out, escapes_denial);
        else if (!entry.directory() || target.ends_with('/'))
          restore_entry(entry.directory() ? without_slashes(target) : target, entry);
      }
      const auto is_above = !is_wanted && entry.directory() && prefix.starts_with(marked);
      if (is_above) ancestors_[marked] = tree_.inode(entry.number());
      has_found = has_found || is_wanted;
      return is_wanted || is_above;
    });
    run_.workers.finish();
    if (!has_found)
      throw std::runtime_error{
          fmt::format("{} had no file at {:?} at that time: choose another backup with --at",
                      writer_.bucket.name(), prefix)};
    // Their new entries have changed their times.
    for (const auto& one : created_)
      attempt(one.path, [&] { writer_.set_attributes(one.number, one.attributes); });
    return run_.done;
  }

private:
  struct created_directory {
    std::string path;
    std::uint64_t number;
    files::Attributes attributes;
  };

  void attempt(const std::string& path, const std::function<void()>& work) {
    const auto name = writer_.bucket.name() + "/" + path;
    try {
      run_.unless_damaged(work, fmt::format(": {:?} is left out", name));
    } catch (const files::refusal& why) {
      run_.pass_over(name, run_.done.left_out, refusal_text(why.code));
    }
  }

  void restore_entry(const std::string& path, const files::Entry& entry) {
    attempt(path, [&] {
      files::require(!files::components_of(path).empty() && !path.ends_with('/'),
                     files::ERR_BADNAME);
      const auto saved = tree_.inode(entry.number());
      if (entry.directory()) return static_cast<void>(open_directory(path + "/", saved));
      if (!tree_.is_whole(saved))
        return run_.pass_over(writer_.bucket.name() + "/" + path, run_.done.lost, lost_before);
      const auto directory = open_directory(directory_part(path), nearest_ancestor());
      // The names of one file wait for each other, because the later ones become links.
      if (saved.links() > 1) return place_file(directory, path, saved, linked_[saved.number()]);
      run_.workers.add([this, directory, path, saved] {
        std::uint64_t file = 0;
        attempt(path, [&] { place_file(directory, path, saved, file); });
      });
    });
  }

  /// Gives its attributes to a directory that the backup does not have.
  files::Inode nearest_ancestor() const {
    files::Inode plain;
    plain.set_mode(0755);
    return ancestors_.empty() ? plain : ancestors_.rbegin()->second;
  }

  /// `path` ends with a slash, or is empty. A directory that exists keeps its attributes. A plan
  /// gets 0 for one that is missing.
  std::uint64_t open_directory(const std::string& path, const files::Inode& model) {
    if (const auto known = opened_.find(path); known != opened_.end()) return known->second;
    const auto above = directory_part(without_slashes(path));
    const auto name = without_slashes(path).substr(above.size());
    const auto parent = open_directory(above, nearest_ancestor());
    if (parent == 0) return 0;
    if (const auto there = writer_.look_up(parent, name); there.number() != 0) {
      files::require(there.type() == files::DIRECTORY, files::ERR_NOTDIR);
      return opened_[path] = there.number();
    }
    if (run_.source.only_plan) return opened_[path] = 0;
    const auto& saved = ancestors_.contains(path) ? ancestors_.at(path) : model;
    files::Command::Create wish;
    wish.set_name(name);
    wish.set_type(files::DIRECTORY);
    *wish.mutable_attributes() = attributes_of(saved);
    const auto made = writer_.create(parent, wish);
    copy_xattrs(saved, made);
    if (saved.has_mtime()) created_.push_back({path, made, wish.attributes()});
    return opened_[path] = made;
  }

  /// The file gets its name only when it is complete. `file` is 0 unless it has another name.
  void place_file(std::uint64_t directory, const std::string& path, const files::Inode& saved,
                  std::uint64_t& file) {
    const auto name = path.substr(directory_part(path).size());
    const auto draft = ".dunlin-restore-" + crypto::hex(crypto::sha256::of(name).substr(0, 8));
    if (!run_.source.only_plan) writer_.remove(directory, draft);
    const auto shown = writer_.bucket.name() + "/" + path;
    const auto bytes = file == 0 ? saved.size() : 0;
    const auto there = directory == 0 ? files::Inode() : writer_.look_up(directory, name);
    files::require(there.type() != files::DIRECTORY, files::ERR_EXIST);
    auto found = occupant_of(there, saved);
    if (found == occupant::same && !has_saved_metadata(saved, path)) found = occupant::different;
    if (!run_.should_write(shown, found, overwrite_, bytes)) {
      if (found == occupant::same) file = there.number();
      return;
    }
    try {
      const auto made = file != 0 ? file : copy_file(saved, directory, directory_part(path), draft);
      if (overwrite_) {
        if (file != 0) files::require(writer_.link(directory, made, draft), files::ERR_EXIST);
        writer_.rename(directory, made, draft, name);
      } else {
        // Unlike a rename, a link fails if a client has taken the name meanwhile.
        const auto is_placed = writer_.link(directory, made, name);
        writer_.remove(directory, draft);
        if (!is_placed)
          return static_cast<void>(run_.should_write(shown, occupant::different, false, bytes));
      }
      run_.count({1, bytes});
      file = made;
    } catch (const files::refusal&) {
      writer_.remove(directory, draft);
      throw;
    } catch (const damage&) {
      writer_.remove(directory, draft);
      throw;
    }
  }

  std::uint64_t copy_file(const files::Inode& saved, std::uint64_t directory,
                          const std::string& above, const std::string& name) {
    files::Command::Create wish;
    wish.set_name(name);
    wish.set_type(saved.type());
    wish.set_device(saved.device());
    if (const auto target = tree_.get(files::rows::target / saved.number()))
      wish.set_target(target->bytes());
    const auto made = writer_.create(directory, wish);
    copy_contents(saved, made);
    copy_xattrs(saved, made);
    // A new size drops the S3 metadata, and new metadata change the mtime.
    auto attributes = attributes_of(saved);
    if (attributes.has_size()) {
      files::Attributes length;
      length.set_size(attributes.size());
      writer_.set_attributes(made, length);
      attributes.clear_size();
    }
    copy_object_metadata(saved, above + name);
    writer_.set_attributes(made, attributes);
    return made;
  }

  void copy_contents(const files::Inode& saved, std::uint64_t to) const {
    saved_tree::stretch stripe;
    tree_.read(saved, [&](const saved_tree::stretch& next) {
      const auto goes_on =
          continues(stripe, next) && stripe.bytes.size() + next.bytes.size() <= piece_bytes_max;
      if (!goes_on && !stripe.bytes.empty()) writer_.write(to, std::exchange(stripe, {}));
      if (stripe.bytes.empty())
        stripe = next;
      else
        stripe.bytes += next.bytes;
    });
    if (!stripe.bytes.empty()) writer_.write(to, std::move(stripe));
  }

  void copy_xattrs(const files::Inode& saved, std::uint64_t to) const {
    const auto all = tree_.get(files::rows::xattrs / saved.number()).value_or(files::Xattrs());
    for (const auto& one : all.all()) {
      files::Command command;
      *command.mutable_set_xattr()->mutable_xattr() = one;
      writer_.change(to, command);
    }
  }

  std::optional<v1::ObjectRecord> saved_metadata(const files::Inode& saved) const {
    auto record = tree_.get(files::rows::object / saved.number());
    if (record && record->tick() != saved.content_tick()) files::forget_former_contents(*record);
    return record;
  }

  bool has_saved_metadata(const files::Inode& saved, const std::string& key) const {
    files::Query query;
    query.set_inode(files::root_inode);
    query.mutable_get_object()->set_key(key);
    const auto now = call_files(writer_.in, writer_.bucket.id(), query).object();
    return metadata_change(now).SerializeAsString() ==
           metadata_change(saved_metadata(saved).value_or(v1::ObjectRecord())).SerializeAsString();
  }

  void copy_object_metadata(const files::Inode& saved, const std::string& key) const {
    const auto record = saved_metadata(saved);
    if (!record) return;
    files::Command command;
    *command.mutable_change_object() = metadata_change(*record);
    command.mutable_change_object()->set_key(key);
    writer_.change(files::root_inode, command);
  }

  const bool overwrite_;
  const saved_tree tree_;
  const tree_writer writer_;
  std::map<std::string, files::Inode> ancestors_;  ///< the saved directories above the prefix
  std::map<std::string, std::uint64_t> opened_{{"", files::root_inode}};
  std::vector<created_directory> created_;
  std::map<std::uint64_t, std::uint64_t> linked_;  ///< the new inodes, by the saved ones
  restore_run run_;                                // last: its workers use the others
};

}  // namespace

restored restore_files(surroundings& in, const restore_source& source, const v1::BucketRecord& into,
                       const object_wish& wish, bool is_prefix) {
  if (!is_open_tree(into))
    throw std::runtime_error{into.name() + " is closed: finish the restore of the bucket first"};
  const auto trimmed = [&](const std::string& path) {
    return without_slashes(path) + (is_prefix && path.ends_with('/') ? "/" : "");
  };
  if (files::components_of(without_slashes(wish.as)).empty())
    throw std::runtime_error{fmt::format("{:?} is not a path in a file bucket", wish.as)};
  expect_content_keys(source, saved_bucket(source, wish.bucket).record());
  tree_restorer restorer(in, source, saved_bucket(source, wish.bucket), into, wish.overwrite);
  return restorer.restore(trimmed(wish.key), trimmed(wish.as), is_prefix);
}

}  // namespace dunlin::backup
