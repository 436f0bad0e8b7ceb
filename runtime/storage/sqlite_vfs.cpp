#include "runtime/storage/sqlite_vfs.hpp"

#include "runtime/disk/path.hpp"
#include "runtime/storage/sqlite_log_file.hpp"
#include "runtime/storage/sqlite_log_mark.hpp"

#include <algorithm>
#include <atomic>
#include <bit>
#include <chrono>
#include <cstring>
#include <new>
#include <thread>

namespace dunlin {

/// What SQLite allocates for an open file: its own part first.
struct vfs_file {
  sqlite3_file base;
  sqlite_vfs* owner;
  file* bytes;
  std::string* path;
  sqlite_shared::holder* locks;
  std::uint64_t unsynced_bytes;  // of a database; its log has another way
  bool has_stamps = false;
  // The head of the frame that SQLite has written last says which page follows it.
  std::uint64_t next_page_at = 0;
  std::uint32_t next_page = 0;
};

// A sync of much at once holds up every other sync of the disk, those of the node's log above all.
static constexpr std::uint64_t unsynced_bytes_max = 1u << 20;
// Others may write so much while a checkpoint runs.
static constexpr std::uint64_t checkpoint_room_bytes = 256U << 20U;

/// The functions that SQLite calls.
struct vfs_calls {
  static vfs_file& of(sqlite3_file* handle) { return *reinterpret_cast<vfs_file*>(handle); }
  static sqlite_vfs& of(sqlite3_vfs* vfs) { return *static_cast<sqlite_vfs*>(vfs->pAppData); }

  static sqlite_shared& shared(sqlite3_file* handle) { return *of(handle).owner->shared_; }

  static int close(sqlite3_file* handle) {
    shared(handle).unlock_file(*of(handle).locks, SQLITE_LOCK_NONE);
    auto& log = of(handle).owner->log_;
    if (log == of(handle).bytes) log = nullptr;
    delete of(handle).bytes;
    delete of(handle).path;
    delete of(handle).locks;
    return SQLITE_OK;
  }

  /// SQLite's first access of such a size is a whole page.
  static bool is_page(const vfs_file& in, std::size_t size) {
    if (!in.has_stamps || size < 512 || !std::has_single_bit(size)) return false;
    in.owner->page_bytes_ = std::max(in.owner->page_bytes_, size);
    return size == in.owner->page_bytes_;
  }
  static bool is_log(const vfs_file& in) { return in.bytes == in.owner->log_; }

  /// Returns memory of the thread's own, so that an idle database holds none.
  static std::span<char> scratch(std::size_t size) {
    thread_local std::vector<char> bytes;
    if (bytes.size() < size) bytes.resize(size);
    return {bytes.data(), size};
  }

  static int read_page(vfs_file& in, std::span<char> page, std::uint64_t offset) {
    const auto head = is_log(in) ? sqlite_frame_head_bytes : 0;
    const auto whole = is_log(in) ? scratch(head + page.size()) : page;
    auto& checkpoint = in.owner->checkpoint_;
    const auto got = checkpoint && is_log(in)
                         ? checkpoint->read_log(*in.bytes, offset - head, whole)
                         : in.bytes->pread(offset - head, whole.data(), whole.size());
    if (!got) return in.owner->fail(got.error(), SQLITE_IOERR_READ);
    std::ranges::fill(whole.subspan(*got), '\0');
    auto number = static_cast<std::uint32_t>(offset / page.size() + 1);
    // SQLite may read a page that the open transaction has added, and that was never written.
    if (*got == 0 && !is_log(in) && number > in.owner->shared_->committed().pages)
      return SQLITE_IOERR_SHORT_READ;
    if (is_log(in)) {
      number = sqlite_number({whole.data(), head}, 0);
      std::memcpy(page.data(), &whole[head], page.size());
    }
    if (in.owner->shared_->checks == page_checks::verified &&
        !is_stamped({page.data(), page.size()}, number))
      return in.owner->fail(ec::damaged, SQLITE_IOERR_DATA);
    // SQLite computes the checksums of its log as if these bytes were zeros.
    std::ranges::fill(page.last(stamp_bytes), '\0');
    return SQLITE_OK;
  }

  /// SQLite 3.45 and 3.46 read the start of an overflow page past their cache.
  static int read_start_of_page(vfs_file& in, std::span<char> part, std::uint64_t offset) {
    const auto page = scratch(in.owner->page_bytes_);
    const auto code = read_page(in, page, offset);
    std::memcpy(part.data(), page.data(), part.size());
    return code;
  }

  static result<void> write_stamped(vfs_file& to, std::string_view bytes, std::uint64_t offset) {
    if (is_log(to) && bytes.size() == sqlite_frame_head_bytes) {
      to.next_page_at = offset + bytes.size();
      to.next_page = sqlite_number(bytes, 0);
    }
    if (!is_page(to, bytes.size())) return to.bytes->pwrite(offset, bytes);
    auto number = static_cast<std::uint32_t>(offset / bytes.size() + 1);
    if (is_log(to) && offset == to.next_page_at) {
      number = to.next_page;
    } else if (is_log(to)) {  // The transaction replaces a page that it has written before.
      const auto head = to.bytes->pread(offset - sqlite_frame_head_bytes, 4);
      if (!head) return head.error();
      number = sqlite_number(*head, 0);
    }
    if (is_log(to)) return to.owner->log_->write_stamped(offset, bytes, number);
    const auto page = scratch(bytes.size());
    std::memcpy(page.data(), bytes.data(), bytes.size());
    stamp_page(page, number);
    if (auto& checkpoint = to.owner->checkpoint_)
      return checkpoint->write(offset, {page.data(), page.size()});
    return to.bytes->pwrite(offset, {page.data(), page.size()});
  }

  static int read(sqlite3_file* handle, void* target, int size, sqlite3_int64 offset) {
    if (const auto why = shared(handle).lost_pages.load())
      return of(handle).owner->fail(*why, SQLITE_IOERR_READ);
    auto* bytes = static_cast<char*>(target);
    const auto wanted = static_cast<std::size_t>(size);
    if (is_page(of(handle), wanted))
      return read_page(of(handle), {bytes, wanted}, static_cast<std::uint64_t>(offset));
    if (const auto page_bytes = of(handle).owner->page_bytes_;
        wanted < page_bytes && !is_log(of(handle)) && of(handle).has_stamps && offset > 0 &&
        static_cast<std::uint64_t>(offset) % page_bytes == 0)
      return read_start_of_page(of(handle), {bytes, wanted}, static_cast<std::uint64_t>(offset));
    const auto got = of(handle).bytes->pread(static_cast<std::uint64_t>(offset), bytes, wanted);
    if (!got) return of(handle).owner->fail(got.error(), SQLITE_IOERR_READ);
    if (*got == wanted) return SQLITE_OK;
    std::memset(bytes + *got, 0, wanted - *got);  // SQLite relies on it
    return SQLITE_IOERR_SHORT_READ;
  }

  static int write(sqlite3_file* handle, const void* data, int size, sqlite3_int64 offset) {
    if (const auto why = shared(handle).lost_pages.load())
      return of(handle).owner->fail(*why, SQLITE_IOERR_WRITE);
    const std::string_view bytes(static_cast<const char*>(data), static_cast<std::size_t>(size));
    const auto written = write_stamped(of(handle), bytes, static_cast<std::uint64_t>(offset));
    if (!written) return of(handle).owner->fail(written.error(), SQLITE_IOERR_WRITE);
    auto& to = of(handle);
    if (is_log(to) || (to.unsynced_bytes += bytes.size()) < unsynced_bytes_max) return SQLITE_OK;
    to.unsynced_bytes = 0;
    if (const auto synced = sync_bytes(to); !synced)
      return to.owner->fail(synced.error(), SQLITE_IOERR_WRITE);
    return SQLITE_OK;
  }

  static result<void> sync_bytes(vfs_file& of) {
    auto& failed = of.owner->shared_->sync_failed;
    if (failed) return of.owner->shared_->lost_pages.load().value_or(ec::io_error);
    if (auto& checkpoint = of.owner->checkpoint_)
      if (auto flushed = checkpoint->flush(); !flushed) return flushed;
    auto synced = of.bytes->sync();
    if (!synced) failed = true;
    return synced;
  }

  static int truncate(sqlite3_file* handle, sqlite3_int64 size) {
    if (const auto why = shared(handle).lost_pages.load())
      return of(handle).owner->fail(*why, SQLITE_IOERR_TRUNCATE);
    const auto cut = of(handle).bytes->truncate(static_cast<std::uint64_t>(size));
    if (!cut) return of(handle).owner->fail(cut.error(), SQLITE_IOERR_TRUNCATE);
    return SQLITE_OK;
  }

  static int sync(sqlite3_file* handle, int) {
    auto& owner = *of(handle).owner;
    const auto end = owner.shared_->committed();
    if (auto synced = sync_bytes(of(handle)); !synced)
      return owner.fail(synced.error(), SQLITE_IOERR_FSYNC);
    // SQLite trusts a synced file to be there after a crash, so its name has to be.
    if (auto named = owner.sync_new_names(folder_of(*of(handle).path)); !named)
      return owner.fail(named.error(), SQLITE_IOERR_DIR_FSYNC);
    if (!is_log(of(handle)) || owner.shared_->checks != page_checks::verified || end.frames == 0 ||
        !owner.shared_->is_news_for_mark(end))
      return SQLITE_OK;
    if (auto marked = mark_log(owner.disk_, *of(handle).path, *of(handle).bytes, end); !marked)
      return owner.fail(marked.error(), SQLITE_IOERR_FSYNC);
    return SQLITE_OK;
  }

  static int file_size(sqlite3_file* handle, sqlite3_int64* size) {
    const auto known = of(handle).bytes->size();
    if (!known) return of(handle).owner->fail(known.error(), SQLITE_IOERR_FSTAT);
    *size = static_cast<sqlite3_int64>(*known);
    return SQLITE_OK;
  }

  // SQLite locks the database file alone, and its log's index through it.
  static int lock(sqlite3_file* handle, int level) {
    return shared(handle).lock_file(*of(handle).locks, level) ? SQLITE_OK : SQLITE_BUSY;
  }
  static int unlock(sqlite3_file* handle, int level) {
    shared(handle).unlock_file(*of(handle).locks, level);
    return SQLITE_OK;
  }
  static int check_reserved_lock(sqlite3_file* handle, int* held) {
    *held = shared(handle).is_reserved() ? 1 : 0;
    return SQLITE_OK;
  }

  static int map_region(sqlite3_file* handle, int number, int bytes, int make,
                        void volatile** target) {
    *target = shared(handle).region(static_cast<std::size_t>(number),
                                    static_cast<std::size_t>(bytes), make != 0);
    return SQLITE_OK;
  }
  static int lock_index(sqlite3_file* handle, int first, int count, int flags) {
    auto& locks = *of(handle).locks;
    if ((flags & SQLITE_SHM_UNLOCK) != 0) {
      const auto* log = of(handle).owner->log_;
      DUNLIN_ASSERT(log == nullptr || log->is_written());  // others may look from here on
      shared(handle).unlock(locks, first, count);
      return SQLITE_OK;
    }
    const auto exclusively = (flags & SQLITE_SHM_EXCLUSIVE) != 0;
    return shared(handle).lock(locks, first, count, exclusively) ? SQLITE_OK : SQLITE_BUSY;
  }
  static void barrier(sqlite3_file* handle) { shared(handle).barrier(); }
  // The memory belongs to the database's whole life: nothing to give back here but the locks.
  static int unmap(sqlite3_file* handle, int) {
    shared(handle).unlock(*of(handle).locks, 0, SQLITE_SHM_NLOCK);
    return SQLITE_OK;
  }

  /// A full disk must fail a write that SQLite sees, so a tight one gets single pages.
  static bool has_room_for_log(sqlite_vfs& owner) {
    const auto space = owner.disk_.space();
    const auto log_bytes = std::uint64_t{owner.shared_->committed().frames} * owner.page_bytes_;
    return space && space->free_bytes > log_bytes + checkpoint_room_bytes;
  }

  // Other connections read the moved pages from the database as soon as the checkpoint is done.
  static int file_control(sqlite3_file* handle, int what, void*) {
    auto& owner = *of(handle).owner;
    if (what == SQLITE_FCNTL_CKPT_START && of(handle).has_stamps && has_room_for_log(owner))
      owner.checkpoint_.emplace(*of(handle).bytes);
    if (what == SQLITE_FCNTL_CKPT_DONE && owner.checkpoint_) {
      if (const auto flushed = owner.checkpoint_->flush(); !flushed) {
        // Room would not mend this.
        owner.shared_->lost_pages =
            flushed.error() == ec::disk_full ? ec::io_error : flushed.error();
        owner.shared_->sync_failed = true;
      }
      owner.checkpoint_.reset();
    }
    return SQLITE_NOTFOUND;
  }
  static int sector_size(sqlite3_file*) { return 512; }
  // A sector that is torn keeps its old or its new bytes: what lies beside a write is not touched.
  static int device_characteristics(sqlite3_file*) { return SQLITE_IOCAP_POWERSAFE_OVERWRITE; }

  static int open(sqlite3_vfs* vfs, const char* name, sqlite3_file* handle, int flags,
                  int* out_flags) {
    handle->pMethods = nullptr;                   // then SQLite does not close what was not opened
    if (name == nullptr) return SQLITE_CANTOPEN;  // temporary files stay in memory
    auto& owner = of(vfs);
    const auto creates = (flags & SQLITE_OPEN_CREATE) != 0;
    const auto writes = (flags & SQLITE_OPEN_READWRITE) != 0;
    const auto there = owner.disk_.exists(name);
    if (!there) return owner.fail(there.error(), SQLITE_CANTOPEN);
    auto opened = owner.disk_.open(name, creates  ? disk::mode::create
                                         : writes ? disk::mode::read_write
                                                  : disk::mode::read);
    if (!opened) return owner.fail(opened.error(), SQLITE_CANTOPEN);
    if (!*there) owner.shared_->name_made(folder_of(name));
    auto* made = new (handle) vfs_file{{&methods}, &owner, nullptr, nullptr, nullptr, 0};
    made->has_stamps = owner.shared_->checks != page_checks::none &&
                       (flags & (SQLITE_OPEN_MAIN_DB | SQLITE_OPEN_WAL)) != 0;
    made->locks = new sqlite_shared::holder;
    made->path = new std::string(name);
    if ((flags & SQLITE_OPEN_WAL) != 0)
      made->bytes = owner.log_ = new sqlite_log_file(std::move(*opened));
    else
      made->bytes = opened->release();
    if (out_flags != nullptr) *out_flags = flags;
    return SQLITE_OK;
  }

  static int remove(sqlite3_vfs* vfs, const char* name, int sync_folder) {
    auto& owner = of(vfs);
    const auto gone = owner.disk_.remove(name);
    if (!gone && gone.error() == ec::not_found) return SQLITE_IOERR_DELETE_NOENT;
    if (!gone) return owner.fail(gone.error(), SQLITE_IOERR_DELETE);
    if (sync_folder == 0) return SQLITE_OK;
    if (auto synced = owner.disk_.sync_folder(folder_of(name)); !synced)
      return owner.fail(synced.error(), SQLITE_IOERR_DIR_FSYNC);
    return SQLITE_OK;
  }

  static int access(sqlite3_vfs* vfs, const char* name, int, int* answer) {
    const auto there = of(vfs).disk_.exists(name);
    if (!there) return of(vfs).fail(there.error(), SQLITE_IOERR_ACCESS);
    *answer = *there ? 1 : 0;
    return SQLITE_OK;
  }

  static int full_pathname(sqlite3_vfs*, const char* name, int size, char* target) {
    sqlite3_snprintf(size, target, "%s", name);
    return SQLITE_OK;
  }

  // SQLite seeds its salts from the default VFS; nothing of ours depends on chance or on the clock.
  static int randomness(sqlite3_vfs*, int size, char* target) {
    std::memset(target, 0, static_cast<std::size_t>(size));
    return size;
  }
  // Another connection holds a lock of the index for a few instructions. In a simulation, where all
  // connections share a thread, none is ever met in the middle of a call.
  static int sleep(sqlite3_vfs*, int microseconds) {
    std::this_thread::sleep_for(std::chrono::microseconds(microseconds));
    return microseconds;
  }
  static int current_time(sqlite3_vfs*, double* julian_day) {
    *julian_day = 2440587.5;  // the epoch
    return SQLITE_OK;
  }
  static int last_error(sqlite3_vfs*, int, char*) { return 0; }

  static const sqlite3_io_methods methods;
};

// Version 2: with an index of the log, without memory mapping.
const sqlite3_io_methods vfs_calls::methods = {2,
                                               close,
                                               read,
                                               write,
                                               truncate,
                                               sync,
                                               file_size,
                                               lock,
                                               unlock,
                                               check_reserved_lock,
                                               file_control,
                                               sector_size,
                                               device_characteristics,
                                               map_region,
                                               lock_index,
                                               barrier,
                                               unmap,
                                               nullptr,
                                               nullptr};

/// Must come before any other call of SQLite. A process that has used it before keeps its settings.
static void configure_sqlite() {
  static const bool configured = [] {
    // SQLite counts its memory under one mutex for all databases of the process; nobody asks.
    sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
    // By default each connection reserves pages and small blocks that it never gives back.
    sqlite3_config(SQLITE_CONFIG_PAGECACHE, nullptr, 0, 0);
    sqlite3_config(SQLITE_CONFIG_LOOKASIDE, 0, 0);
    return true;
  }();
  (void)configured;
}

sqlite_vfs::sqlite_vfs(disk& storage, std::shared_ptr<sqlite_shared> shared)
    : disk_(storage), shared_(std::move(shared)) {
  configure_sqlite();
  static std::atomic<std::uint64_t> next{1};
  name_ = "dunlin-" + std::to_string(next++);
  vfs_.iVersion = 1;
  vfs_.szOsFile = sizeof(vfs_file);
  vfs_.mxPathname = 1024;
  vfs_.zName = name_.c_str();
  vfs_.pAppData = this;
  vfs_.xOpen = vfs_calls::open;
  vfs_.xDelete = vfs_calls::remove;
  vfs_.xAccess = vfs_calls::access;
  vfs_.xFullPathname = vfs_calls::full_pathname;
  vfs_.xRandomness = vfs_calls::randomness;
  vfs_.xSleep = vfs_calls::sleep;
  vfs_.xCurrentTime = vfs_calls::current_time;
  vfs_.xGetLastError = vfs_calls::last_error;
  sqlite3_vfs_register(&vfs_, 0);
}

sqlite_vfs::~sqlite_vfs() { sqlite3_vfs_unregister(&vfs_); }

void sqlite_vfs::release_memory() {
  if (log_ != nullptr) log_->release_memory();
}

int sqlite_vfs::fail(ec code, int sqlite_code) {
  last_error_ = code;
  return code == ec::disk_full ? SQLITE_FULL : sqlite_code;
}

result<void> sqlite_vfs::sync_new_names(const std::string& folder) {
  const auto names = shared_->new_names(folder);
  if (names == 0) return {};
  if (auto synced = disk_.sync_folder(folder); !synced) return synced;
  shared_->names_synced(folder, names);
  return {};
}

}  // namespace dunlin
