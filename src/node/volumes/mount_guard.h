// MountGuard: mounts the disk files of local-path and synchronous volumes, repairs their file systems, and reports on
// the claim when that fails. It never waits for the server.
//
// Threads: any, but one call at a time for a volume.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "kube/client/events.h"
#include "node/common/options.h"
#include "node/sync/mirror.h"
#include "node/volumes/claim_conditions.h"
#include "node/volumes/driver.h"

namespace skerry::agent {

class MountGuard {
 public:
  MountGuard(const AgentOptions& options, Mirror& mirror, client::EventRecorder& events, client::Client& uplink,
             Executor& uplink_work);
  void stop() { conditions_.stop(); }

  // mount_disk_file(), after a safe repair if there was a fault, or after a forced one if the claim asks for it.
  Status mount(const std::string& file, int64_t bytes, const VolumeUse& use);
  // The mounted file system has failed. `remedy` is a sentence.
  void report_fault(const VolumeUse& use, const std::string& fault, const std::string& remedy);
  // Whether that has been reported since the last report_mounted().
  bool has_fault(const VolumeUse& use) { return history_of(use).outage.has_fault; }
  // Returns the error for the pod. From the second failure in a row, it is Gone, and the claim names the remedies.
  Error report_failure(const VolumeUse& use, const Error& cause);
  // Withdraws the reports of this node and of others.
  void report_mounted(const VolumeUse& use);
  // No pod on this node has the volume any more.
  void forget(const VolumeUse& use) { volumes_.lock()->erase(use.directory); }

 private:
  struct Outage {
    int failures = 0;
    bool has_fault = false, was_forced = false;
    Json condition{};  // Null until a failure has been reported.
  };
  struct History {
    Outage outage;
    std::vector<MonoTime> faults;
  };
  History& history_of(const VolumeUse& use) { return (*volumes_.lock())[use.directory]; }
  std::string copy_path(const VolumeUse& use, const std::string& suffix) const;
  Status save_copy(const std::string& file, const VolumeUse& use, const std::string& copy) const;
  Status grow_and_mount(const std::string& file, int64_t bytes, const VolumeUse& use);
  Status force_repair(const std::string& file, const VolumeUse& use, const std::string& request);
  Json current_claim(const VolumeUse& use) const;
  void report(const VolumeUse& use, const Json& condition);

  const std::string node_name_, storage_directory_, synchronous_directory_;
  Mirror& mirror_;
  client::EventRecorder& events_;
  const Clock& clock_;
  ClaimConditions conditions_;
  Guarded<std::map<std::string, History>> volumes_;  // Only the calls for a volume touch its entry.
};

}  // namespace skerry::agent
