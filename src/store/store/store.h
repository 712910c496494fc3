// Store: a log of keys and opaque values. One transaction, one entry, one revision.
//
// Promises: commit() returns after the write is on disk; revisions only grow and are never used twice, also after a
// crash or a restore; changes reach the listener in the order of their revisions, before commit() returns.
//
// Each entry carries the revision that the server which wrote it has given it; whoever copies the log keeps them. The
// next kVolatileRoom numbers are free for volatile transactions (heartbeats), which are no entries: they live in the
// memory of the servers and reach the disk rarely. One that finds no number left becomes an entry. Whoever begins to
// write anew, after a start or instead of another server, begins behind that room. So after a crash an older heartbeat
// may come back, never an older revision, and nothing had to be reserved for it.
//
// Implementation: store/store/sqlite_store.h. Others (replicated, etcd) can stand behind the same interface.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/base/bytes.h"
#include "lib/base/clock.h"
#include "lib/base/result.h"

namespace skerry::store {

inline constexpr int64_t kVolatileRoom = 65'536;

struct Operation {
  enum class Kind : uint8_t { kPut, kDelete };
  static constexpr int64_t kAny = -1;

  Kind kind = Kind::kPut;
  std::string key;          // "/registry/pods/default/x"
  Bytes value;              // for kPut
  int64_t expected = kAny;  // the key's current revision; 0: it must not exist; kAny: no condition
};

// At most kMaxOperations, all of them or none.
struct Transaction {
  static constexpr size_t kMaxOperations = 256;
  static constexpr size_t kBatch = 100;  // for who has the choice: an etcd takes fewer than the others
  std::vector<Operation> operations;
  bool is_volatile = false;             // may be lost in a crash, see above
  bool deletes = false;                 // part of a deletion: accepted when the store is full, too
  bool keeps_going = false;             // of the cluster's own parts: accepted a little longer, if it is small
  std::shared_ptr<const void> context;  // handed to the listener untouched: what the caller knows already
};

// A value as it was at some revision.
struct Value {
  std::string key;
  int64_t revision = 0;  // of the transaction that wrote it
  Bytes value;           // null, in a Page: the disk no longer has what was written
};

struct Page {
  std::vector<Value> values;  // sorted by key
  bool more = false;          // there are keys behind the last one
  int64_t revision = 0;       // what was read: all changes up to it
};

// One entry of the log.
struct Change {
  int64_t revision = 0;
  std::string key;
  Bytes value;     // null: deleted
  Bytes previous;  // null: there was none
  int64_t previous_revision = 0;
};

// Called by the thread that applies transactions, in order of revision, once they are durable. Where several servers
// share the store each hears of all, also of volatile ones: who leads judges nodes by Leases that others have taken.
// A transaction without operations says that `revision` is reached without a change, as when a new leader begins: the
// numbers between the last one that was told and this may have gone to heartbeats which are lost, so a watch from one
// of them has to expire.
using Listener = std::function<void(int64_t revision, const Transaction& transaction)>;

// Reads everything, at first and whenever the listener has missed changes (a member was sent a snapshot, or heartbeats
// that it cannot have in order any more; etcd has compacted past what was heard). What was known before is void and
// watches from before revision() expire. It takes the listener's turn: nothing changes while it runs, revision() is not
// below any that was told before, and the listener goes on behind it. It may call get(), read() and revision(), never
// commit() or barrier(). If a later one fails, it is called again.
using Reload = std::function<Status()>;

// Which of the servers that share a store does what is done once in a cluster: controllers, scheduler, clean-up.
enum class Role : uint8_t { kFollows, kLeads };

class Store {
 public:
  virtual ~Store() = default;

  // Before the first commit; once.
  virtual void set_listener(Listener listener) = 0;
  // Instead of set_listener(), for whoever keeps a copy: others may write at any time. Returns what the first `reload`
  // has answered; after an error nobody listens. set_listener(nullptr) ends both.
  virtual Status follow(Listener listener, Reload reload) {
    TRY(reload());
    set_listener(std::move(listener));
    return {};
  }

  // The new revision. Conflict: a condition did not hold, nothing was written. ServiceUnavailable: the store or the
  // disk is full and this does not free space, or the disk fails; nothing was written. Timeout: nobody knows whether it
  // was written (the disk failed at that moment, or the server that leads was lost); whoever tries again looks first.
  // When it answers Conflict, the listener has been told of what caused it. (Here and below, a Reload may have read
  // it instead, also the caller's own write, whose `context` then nobody has seen.) Thread-safe; blocks until durable
  // (volatile: until applied). Without a majority it waits out an election, a few seconds at most, and answers
  // ServiceUnavailable where surely nothing was written, else Timeout; the former at once when that has lasted long.
  virtual Result<int64_t> commit(Transaction transaction) = 0;

  // The same, but the result goes to `done`, which may run on the thread of another caller of this function, after this
  // call has returned. That spares most of several concurrent callers a sleep. `done` must neither throw nor wait.
  using Done = std::function<void(Result<int64_t>)>;
  virtual void commit_then(Transaction transaction, Done done) { done(commit(std::move(transaction))); }

  // Whether this server leads. Writes are right whichever server they come from: their conditions see to that.
  virtual Role role() const = 0;
  // `changed` is called after each change of the role, by any thread, and must not block. Null: nobody is called, nor
  // is still being called.
  virtual void on_role_change(std::function<void()> changed) = 0;

  // Once it returns, the listener has been told of all that was acknowledged, by any server, before it was called, and
  // revision() is not below any number that was given out before, also to volatile transactions: a client that changes
  // servers goes on from the last one it has seen.
  // ServiceUnavailable without a majority, after as long as commit() would wait.
  virtual Status barrier() = 0;
  // Since when this server knows of no leader that a majority follows (or has no answer from etcd); nothing while it
  // does. Also set during an election, and after a start. Cheap, and asks nobody: a guess, where barrier() is proof.
  virtual std::optional<MonoTime> out_of_touch_since() const { return std::nullopt; }

  // The last revision applied.
  virtual int64_t revision() const = 0;
  // Reads below it answer Expired.
  virtual int64_t compacted() const = 0;

  // The value of `key`, NotFound if it has none.
  virtual Result<Value> get(std::string_view key) = 0;
  // Keys that start with `prefix` and are greater than `after` (empty: all), at most `limit` (0: no limit), as of
  // `at_revision` (0: now). Older revisions do not know volatile values that were not flushed.
  virtual Result<Page> read(std::string_view prefix, std::string_view after = "", size_t limit = 0,
                            int64_t at_revision = 0) = 0;
  // Changes of keys with `prefix` after `revision`, oldest first, about `limit` of them, or fewer large ones (a
  // revision is never split); only an empty answer says that there are no more.
  // Volatile changes that were not flushed are missing. Expired if `revision` is compacted.
  virtual Result<std::vector<Change>> changes_since(int64_t revision, std::string_view prefix, size_t limit) = 0;

  // Forgets what was superseded up to `revision`.
  virtual Status compact(int64_t revision) = 0;
  // Brings volatile values to disk.
  virtual Status flush() = 0;
  // What lies on the disk is written as it would be written by now, where keys of encryption have changed. Nobody sees
  // a difference; blocks until it is done, others go on meanwhile. It may end anywhere and begin again.
  virtual Status reseal() = 0;
  // A consistent copy in one file that restore accepts; `path` appears complete or not at all.
  virtual Status snapshot(const std::string& path) = 0;

  struct Stats {
    uint64_t commits = 0;  // transactions acknowledged
    uint64_t groups = 0;   // durable groups, one fsync each
    uint64_t volatile_commits = 0;
    uint64_t failures = 0;
    int64_t bytes_on_disk = 0;
    int64_t bytes_stored = 0;    // what counts against the limit
    int64_t limit_bytes = 0;     // 0: none
    bool short_of_disk = false;  // It refuses new objects for that reason.
  };
  virtual Stats stats() const = 0;
};

}  // namespace skerry::store
