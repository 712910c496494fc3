// Copy: a SqliteStore as one of several copies of a log. What commit() does in one go is done here in two: one of the
// copies decides, and all apply what it has decided. Reads, history, compaction and encryption are the store's own.
//
// Nothing is synced but by make_durable() and install(): after a power cut the file is whole, and applied() says how
// far it goes. commit(), flush() and set_listener() are not for a copy. Thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "store/store/sqlite_store.h"

namespace skerry::store {

// A transaction that takes place, and how.
struct Decided {
  Transaction transaction;  // `is_volatile`: as it was decided
  int64_t revision = 0;
  std::vector<Bytes> written;          // for each operation, as it lies on the disk; null: deleted
  int64_t growth = 0, superseded = 0;  // bytes; counted by whoever decides or applies it
};

// Whether a store takes such a transaction at all.
Status check_bounds(const Transaction& transaction);

// What a key is by now.
struct Latest {
  int64_t revision = 0;  // 0: never existed, or forgotten
  bool exists = false;
  int64_t weight = 0;  // what it counts; 0 if it does not exist
};

// What has been decided and is not applied yet.
struct Ahead {
  std::unordered_map<std::string, Latest> keys;
  int64_t growth = 0;
  int64_t revision = 0;    // the last one given out
  int64_t free_until = 0;  // up to it volatile writes need no entry
  int64_t last_write = 0;  // the last durable revision when begin_anew() was called

  void add(const Decided& decided);
  void applied(const Decided& decided);
};

// How far a copy has come.
struct Position {
  uint64_t term = 0, index = 0;  // of an entry of the shared log
  int64_t beat = 0;              // it has all volatile values up to this revision
};

class Copy : public Store {
 public:
  // As the file has it: `beat` is that of the last flush.
  virtual Position applied() = 0;

  // For whoever begins to decide: behind all numbers that another may have given out.
  virtual Result<Ahead> begin_anew() = 0;
  // Conditions, room and revision of `decided.transaction`. After an error nothing has changed. Only a put of a key
  // that exists and is not encrypted stays volatile.
  virtual Status decide(Ahead& ahead, Decided& decided) = 0;
  // All or none. `index` and `term` are kept with them, unless they are as before.
  virtual Status apply(std::vector<Decided>& steps, uint64_t term, uint64_t index) = 0;

  // Volatile values newer than `revision`.
  virtual std::vector<Value> heartbeats(int64_t revision) = 0;
  // Takes those of another copy's volatile values that are newer than what it has. True if there was one.
  virtual Result<bool> adopt(const std::vector<Value>& values) = 0;
  // Writes the volatile values of the copy that decides, in one or more parts. With the `last`, others that are here
  // are dropped, and the revision is `to.beat` at least. True if this copy had anything else than that one.
  virtual Result<bool> apply_flush(const std::vector<Value>& values, bool last, const Position& to) = 0;

  // Says up to which index.
  virtual Result<uint64_t> make_durable() = 0;
  // Replaces all by another copy's snapshot, durably, while others read. After an error it is as before.
  virtual Status install(const std::string& snapshot) = 0;
  virtual bool short_of_disk() = 0;
};

// Errors as those of open_sqlite_store(); Gone also if it was a copy and has been written on its own since.
Result<std::unique_ptr<Copy>> open_copy(SqliteOptions options, const Clock& clock);
// Makes a store (not open) one that has applied nothing: the beginning of a new shared log.
Status forget_position(const SqliteOptions& options, const Clock& clock);
// Of a copy's snapshot.
Result<Position> position_of(const std::string& snapshot);

}  // namespace skerry::store
