// MirrorStore: the mirror's file: objects by collection and key, and notes of the agent's own.
//
// Thread-safe. Writes are gathered and committed together some time later, to be gentle with flash. A commit outlives
// the process, but the power only once the system has written it out, or sync() has.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/bytes.h"
#include "lib/base/clock.h"
#include "lib/base/executor.h"
#include "lib/base/result.h"
#include "lib/base/thread.h"

struct sqlite3;

namespace skerry::agent {

class MirrorStore {
 public:
  static constexpr milliseconds kSoon{200};
  static constexpr milliseconds kWithOthers = std::chrono::minutes(5);  // or with the next change that is written

  // Creates the file with mode 0600 where it is missing; a damaged one is put aside (".damaged"), and what can be
  // read of it is taken over (mirror_salvage.h). Nothing is ever given out that differs from what was put.
  static Result<std::unique_ptr<MirrorStore>> open(const std::string& path, Executor& executor);
  ~MirrorStore();  // flush()

  std::vector<std::string> tables();
  // All whose key begins with `prefix`, in order.
  void for_each(const std::string& table, const std::function<void(const std::string& key, std::string value)>& f,
                const std::string& prefix = "");
  std::optional<Bytes> get(const std::string& table, const std::string& key);
  // Null removes. Committed within that time.
  void put(const std::string& table, const std::string& key, Bytes value, milliseconds within = kSoon);
  // How often something was put that is to be committed soon.
  uint64_t changes() const { return changes_; }
  // Commits what waits.
  void flush();
  // What has been put until now is there after a power cut. Others may flush() meanwhile.
  Status sync();
  // The same within a second or so, once for all who ask until then. Returns at once.
  void sync_soon();

 private:
  MirrorStore(std::string path, sqlite3* db, Executor& executor)
      : path_(std::move(path)), db_(db), executor_(executor) {}
  struct Link;  // lets the timer find out that the store is gone
  bool commit();
  void commit_within_locked(milliseconds within);

  const std::string path_;
  sqlite3* db_;
  bool failing_ = false;  // the last commit; guarded as db_ is
  Executor& executor_;
  std::atomic<uint64_t> changes_{0};
  Mutex db_mutex_;  // guards db_; taken before mutex_
  Mutex mutex_;     // guards all below
  std::map<std::pair<std::string, std::string>, Bytes> waiting_;
  std::optional<MonoTime> due_;  // of the next commit
  Executor::TimerId timer_ = 0;  // likewise
  bool sync_asked_ = false;
  std::shared_ptr<Link> link_;
};

}  // namespace skerry::agent
