#include "lib/sqlite/wal_buffer.h"

#include <cstring>
#include <memory>

namespace skerry::store {
namespace {

// From sqlite.org/fileformat2.html, "The Write-Ahead Log", and sqlite.org/walformat.html.
constexpr int64_t kWalHeaderBytes = 32;
constexpr int kFrameHeaderBytes = 24;
constexpr int kWalWriteLock = 0;

// SQLite's file layer for Unix takes less than 128 KiB in one write.
constexpr int kWalBufferBytes = 16 * (kFrameHeaderBytes + 4096);

// The second field is the size of the database in the last frame of a commit, and zero in all other frames.
bool ends_commit(const void* frame_header) {
  uint32_t pages = 0;
  std::memcpy(&pages, static_cast<const char*>(frame_header) + sizeof pages, sizeof pages);
  return pages != 0;
}

// Replaces some methods of a connection's two open files, and passes each call on to the method that it replaced.
// Closing the database file deletes it.
class WalBuffer {
 public:
  WalBuffer(sqlite3_file& database, sqlite3_file& wal, int64_t page_bytes)
      : wal_(wal),
        frame_bytes_(kFrameHeaderBytes + page_bytes),
        database_base_(*database.pMethods),
        wal_base_(*wal.pMethods),
        database_methods_{database_base_, this},
        wal_methods_{wal_base_, this} {
    database_methods_.xShmLock = lock;
    database_methods_.xClose = close;
    wal_methods_.xWrite = write;
    wal_methods_.xRead = read;
    wal_methods_.xSync = sync;
    wal_methods_.xTruncate = truncate;
    wal_methods_.xFileSize = file_size;
    database.pMethods = &database_methods_;
    wal.pMethods = &wal_methods_;
  }

 private:
  struct Methods : sqlite3_io_methods {
    WalBuffer* owner;
  };
  static WalBuffer& of(sqlite3_file* file) { return *static_cast<const Methods*>(file->pMethods)->owner; }

  // Frames that are still here when the write lock is released were rolled back. Another connection may use their
  // place in the file next.
  static int lock(sqlite3_file* database, int first, int count, int flags) {
    WalBuffer& self = of(database);
    if (first == kWalWriteLock && (flags & SQLITE_SHM_UNLOCK) != 0) self.used_ = 0;
    return self.database_base_.xShmLock(database, first, count, flags);
  }

  // SQLite has closed the log by now.
  static int close(sqlite3_file* database) {
    const std::unique_ptr<WalBuffer> self(&of(database));
    database->pMethods = &self->database_base_;
    return database->pMethods->xClose(database);
  }

  static int write(sqlite3_file* wal, const void* data, int size, sqlite3_int64 offset) {
    return of(wal).add(data, size, offset);
  }

  static int read(sqlite3_file* wal, void* data, int size, sqlite3_int64 offset) {
    WalBuffer& self = of(wal);
    const bool is_buffered = offset < self.offset_ + self.used_ && offset + size > self.offset_;
    const int code = is_buffered ? self.flush() : SQLITE_OK;
    return code != SQLITE_OK ? code : self.wal_base_.xRead(wal, data, size, offset);
  }

  static int sync(sqlite3_file* wal, int flags) {
    const int code = of(wal).flush();
    return code != SQLITE_OK ? code : of(wal).wal_base_.xSync(wal, flags);
  }

  static int truncate(sqlite3_file* wal, sqlite3_int64 size) {
    const int code = of(wal).flush();
    return code != SQLITE_OK ? code : of(wal).wal_base_.xTruncate(wal, size);
  }

  static int file_size(sqlite3_file* wal, sqlite3_int64* size) {
    const int code = of(wal).flush();
    return code != SQLITE_OK ? code : of(wal).wal_base_.xFileSize(wal, size);
  }

  int add(const void* data, int size, int64_t offset) {
    if (offset != offset_ + used_ || used_ + size > kWalBufferBytes)
      if (const int code = flush(); code != SQLITE_OK) return code;
    const bool is_header = size == kFrameHeaderBytes && (offset - kWalHeaderBytes) % frame_bytes_ == 0;
    const bool is_last_page = !is_header && in_last_frame_;
    in_last_frame_ = is_header && ends_commit(data);
    if (used_ == 0) {
      // Only the header of a frame that others must follow starts the buffer. When SQLite corrects the checksums of a
      // large transaction, it writes the last header without a page, and nothing would flush that.
      if (!is_header || in_last_frame_) return wal_base_.xWrite(&wal_, data, size, offset);
      offset_ = offset;
    }
    std::memcpy(bytes_ + used_, data, static_cast<size_t>(size));
    used_ += size;
    if (!is_last_page) return SQLITE_OK;
    const int code = flush();
    used_ = 0;  // A commit that has failed must not reach the file later.
    return code;
  }

  // After a failure the frames stay here, because SQLite counts on them unless it rolls back.
  int flush() {
    const int code = used_ == 0 ? SQLITE_OK : wal_base_.xWrite(&wal_, bytes_, used_, offset_);
    if (code == SQLITE_OK) used_ = 0;
    return code;
  }

  sqlite3_file& wal_;
  const int64_t frame_bytes_;
  const sqlite3_io_methods &database_base_, &wal_base_;
  Methods database_methods_, wal_methods_;

  int64_t offset_ = 0;  // of bytes_[0] in the file
  int used_ = 0;
  bool in_last_frame_ = false;   // The previous write was the header of a commit's last frame.
  char bytes_[kWalBufferBytes];  // Not initialised, so that the unused part takes no memory.
};

}  // namespace

Status buffer_wal_writes(Database& db) {
  // Reading the schema opens the log.
  if (TRY(db.number("SELECT journal_mode='wal', (SELECT count(*) FROM sqlite_master) FROM pragma_journal_mode")) == 0)
    return {};
  const int64_t page_bytes = TRY(db.number("PRAGMA page_size"));
  sqlite3_file *database = nullptr, *wal = nullptr;
  if (sqlite3_file_control(db.handle(), "main", SQLITE_FCNTL_FILE_POINTER, &database) != SQLITE_OK ||
      sqlite3_file_control(db.handle(), "main", SQLITE_FCNTL_JOURNAL_POINTER, &wal) != SQLITE_OK ||
      wal->pMethods == nullptr)
    return internal_error("SQLite has not opened its write-ahead log");
  new WalBuffer(*database, *wal, page_bytes);
  return {};
}

}  // namespace skerry::store
