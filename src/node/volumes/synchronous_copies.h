// SynchronousCopies: runs a process for each copy that the server has placed on this node, and carries records between
// the process and the server. The process decides; this class only deletes a copy when the record says so, and fences
// a process that hangs.
//
// Threads: the executor given, where it waits for the server and for the processes.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "kube/client/controller.h"
#include "kube/client/server_away.h"
#include "lib/base/backoff.h"
#include "node/sync/mirror.h"
#include "node/volumes/copy_removal.h"
#include "node/volumes/driven.h"
#include "node/volumes/synchronous_processes.h"

namespace skerry::agent {

// The file as which the process shows the volume is next to the volume's mount point.
using replication::kDeviceSuffix;
inline std::string device_file_of(const VolumeUse& use) { return use.directory + std::string(kDeviceSuffix); }

class SynchronousCopies final : private client::Reconciler {
 public:
  static constexpr size_t kThreads = 8;
  struct Parts {
    const AgentOptions& options;
    client::Client& uplink;
    Mirror& mirror;  // It has not started yet.
    DrivenVolumes& volumes;
    Executor& work;
  };
  explicit SynchronousCopies(Parts parts);
  void stop();
  // Also ends the processes, so that the other copies take over while this host is still shutting down.
  void shut_down();

  CopyProcesses& processes() { return processes_; }
  // The UIDs of this node's pods that use the volume.
  std::vector<std::string> pods_of(const std::string& volume) const;
  void kill_pods_of(const std::string& volume) const;

 private:
  using Record = api::replication::Record;
  std::vector<VolumeUse> uses_of(const std::string& volume) const;
  void fence_hung_process(const std::string& volume) const;
  Result<client::Outcome> reconcile(const client::Key& key) override;
  void on_node(const api::Object& node);
  void on_process(const std::string& volume);
  void watch_volumes();
  std::string directory_of(const std::string& volume) const { return processes_.root() + "/" + volume; }
  bool is_removal_pending(const std::string& volume) const;
  Status sync(const std::string& volume);
  Status exchange_records(const std::string& volume);
  api::replication::Report report_for(const Json& volume, const replication::ProcessState* state) const;
  Result<Json> store_report(Json volume, const replication::ProcessState* state);
  Status report_problem(const std::string& volume, const Record& known, const Error& problem);
  Status remove_copy(const Json& volume, Record record, const api::replication::Report* report);
  Result<Json> ask_server(const std::string& name, Json patch);
  int failures_of(const std::string& volume) const;
  Status store(const Json& volume, const Record& record);

  const Parts parts_;
  Guarded<std::optional<std::set<std::string>>> placed_;  // Unset until this node's Node is known.
  Guarded<std::map<std::string, Backoff>> retries_;       // Of the volumes whose last sync failed.
  Guarded<std::set<std::string>> compared_;  // The volumes whose record was read since the server was last away.
  Guarded<RemovalQuestions> questions_;
  client::Controller queue_;
  CopyProcesses processes_;
  std::optional<client::OnReturn> on_return_;
};

}  // namespace skerry::agent
