// EtcdStore: behind etcd_store.h, split over etcd_store.cc (callers) and keeper.cc (the watch, the lease, upkeep).
#pragma once

#include <atomic>
#include <map>
#include <optional>
#include <unordered_map>

#include "lib/base/thread.h"
#include "store/etcd/etcd_store.h"
#include "store/etcd/keyspace.h"
#include "store/store/history.h"
#include "store/store/revision_mark.h"
#include "store/store/room.h"

namespace skerry::etcd {

class EtcdStore final : public store::Store {
 public:
  EtcdStore(StoreOptions options, const Clock& clock);
  ~EtcdStore() override;
  Status open();

  void set_listener(store::Listener listener) override;
  Status follow(store::Listener listener, store::Reload reload) override;
  Result<int64_t> commit(store::Transaction transaction) override;
  store::Role role() const override { return leads_ ? store::Role::kLeads : store::Role::kFollows; }
  void on_role_change(std::function<void()> changed) override;
  Status barrier() override;
  std::optional<MonoTime> out_of_touch_since() const override;
  int64_t revision() const override { return revision_; }
  int64_t compacted() const override { return compacted_; }
  Result<store::Value> get(std::string_view key) override;
  Result<store::Page> read(std::string_view prefix, std::string_view after, size_t limit, int64_t at) override;
  Result<std::vector<store::Change>> changes_since(int64_t revision, std::string_view prefix, size_t limit) override;
  Status compact(int64_t revision) override;
  Status flush() override { return {}; }
  Status reseal() override;
  Status snapshot(const std::string& path) override;
  Stats stats() const override;

 private:
  // Up to where the watch has come.
  struct Place {
    State state;
    int64_t state_written = 0;
    Entry head;
  };
  // A transaction of ours that the watch has not told of yet.
  struct Pending {
    std::shared_ptr<const store::Transaction> transaction;
    int64_t revision = 0;  // it has
    bool missed = false;   // it may have been in a gap
  };

  Place place() const;
  // Until all that is known speaks for an etcd that serves.
  Result<Place> usable_place(MonoTime due);
  bool hears_of(int64_t revision, MonoTime due);
  void wake_keeper();
  std::string as_leader() const { return options_.name + " " + id_; }  // the value of that key
  void set_leads(bool leads);
  Status admit(const store::Transaction& transaction);
  Result<int64_t> write(std::shared_ptr<const store::Transaction> transaction, Manner manner);
  Result<int64_t> try_until_known(const store::Transaction& transaction, Manner manner, const std::string& mark,
                                  const Pending& pending);
  Status fence(const Place& at, MonoTime due);
  // The value and its revision, of what lies in etcd.
  Result<store::Value> opened(std::string key, int64_t written, std::string_view bytes, int64_t offset) const;
  Error too_old(int64_t revision) const;

  // The keeper's thread, and open().
  void keep();
  Status look_after();
  Status check(const Look& look, const Place& before);
  Status read_anew(const Look& look);
  void watch_from(int64_t revision);
  Status stand_for_election(const Look& look);
  void forget_history();

  // In the listener's turn.
  Status hear(const Written& written);
  Status reload();
  int64_t note_size(std::string_view key, const Bytes& value);

  const StoreOptions options_;
  const Clock& clock_;
  Keyspace keys_;
  const std::string id_;  // of this life
  const store::Room room_;
  std::atomic<int64_t> revision_{0}, compacted_{0};
  std::atomic<uint64_t> sent_{0}, commits_{0}, failures_{0};
  std::atomic<bool> leads_{false};
  std::atomic<Thread::Id> reloading_{nullptr};

  Mutex turn_;  // the listener's; taken before mutex_
  store::Listener listener_;
  store::Reload reload_;
  store::RevisionMark mark_;

  Mutex role_mutex_;
  std::function<void()> role_changed_;

  mutable Mutex mutex_;  // guards all down to the next empty line
  ConditionVariable heard_, woken_;
  Place place_;
  int64_t told_ = 0;                         // the listener knows all up to this revision
  std::map<std::string, Pending*> pending_;  // by what they write to the head
  std::optional<MonoTime> trouble_since_;
  Error trouble_;
  bool watching_ = false, gap_ = false, diverged_ = false, wake_ = false, stopping_ = false;
  std::unordered_map<size_t, int64_t> weights_;  // by the hash of the key
  int64_t stored_ = 0;
  store::History history_;

  // The keeper's.
  Gateway::Watch watch_;
  size_t watched_turn_ = 0;
  std::optional<MonoTime> behind_since_;  // the watch has brought nothing, though there is something
  int64_t behind_at_ = 0;
  int64_t lease_ = 0;
  MonoTime renewed_{};
  bool began_ = false, told_shared_ = false;
  Thread keeper_;
};

}  // namespace skerry::etcd
