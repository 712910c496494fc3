// DatastoreProbe: finds out whether the datastore and its disk still take writes, without hanging together with them.
//
// Reads come from memory, so they succeed while the disk hangs. A probe waits behind the writes that are in progress.
// To spare flash memory, it writes to the store only after another write has failed. Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "app/server/background_probe.h"
#include "control/cluster/roll_call.h"
#include "lib/os/disk_probe.h"
#include "store/raft/node.h"
#include "store/store/store.h"

namespace skerry::app {

class DatastoreProbe {
 public:
  static constexpr milliseconds kLongestWait{1500};
  static constexpr seconds kPollInterval{5};

  // `is_shared` means Raft or etcd. `file` is created on the store's disk, unless it is empty. The store outlives the
  // probe.
  DatastoreProbe(store::Store& store, bool is_shared, const std::string& file);

  // Waits for at most kLongestWait. `is_requested`: a user has asked. See health::kDatastorePath for the result.
  Json check(bool is_requested);
  // Keeps the disk checked, and returns its lasting fault or "". It never waits. One thread at a time.
  std::string poll_disk();

 private:
  Status probe_store();
  Status probe_disk();

  store::Store& store_;
  const bool is_shared_;
  std::atomic<bool> is_write_requested_{false};
  std::optional<os::DiskProbe> disk_;  // Only probe_disk() uses it.
  uint64_t past_failures_ = 0;         // The failed writes before the last successful one of probe_store().
  // Only poll_disk() uses these two.
  MonoTime next_poll_{};
  uint64_t polled_run_ = 0;
  BackgroundProbe of_store_, of_disk_;
};

// Adds what is wrong with the members other than `self` to a result of check().
void add_member_faults(Json& result, const raft::Members& members, raft::MemberId self,
                       const std::vector<KnownServer>& servers);
void add_etcd_server_faults(Json& result, const std::vector<KnownServer>& servers,
                            const std::vector<std::string>& missing);
// Of the servers of a Raft cluster, the leader's limit applies.
void add_shortage(Json& result, store::Store::Stats stats, const std::vector<KnownServer>& raft_servers);
void add_witness_fault(Json& result, const raft::witness::Report& report);

}  // namespace skerry::app
