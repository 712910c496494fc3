// VolumeSnapshots: takes, checks and deletes snapshots when the server asks for that (kube/api/volume_snapshot.h).
//
// A snapshot is a directory (ops/backup/volumes/snapshot.h) with the file info.json. Until it is complete and on the
// disk, and again while it is deleted, its name ends with ".new". Such directories are removed at the next start.
//
// Threads: the executor given, where it waits for the copy process and for the server.
#pragma once

#include "kube/api/volume_snapshot.h"
#include "kube/client/server_away.h"
#include "node/common/options.h"
#include "node/sync/mirror.h"
#include "node/volumes/copies.h"

namespace skerry::agent {

class VolumeSnapshots final : public client::Reconciler {
 public:
  struct Parts {
    std::string node_name;
    client::Client& uplink;
    Mirror& mirror;
    VolumeCopies& copies;
    Executor& work;
    std::function<std::vector<Json>()> pods;
    runtime::Runtime& runtime;
  };
  explicit VolumeSnapshots(Parts parts);  // Before the mirror starts.
  void stop() { queue_.stop(); }

  Result<client::Outcome> reconcile(const client::Key& id) override;

 private:
  Json own_node() const;
  void enqueue_requests();
  Status answer(const std::string& id, const Json& message);
  Result<Json> perform(const std::string& id, const Json& request);
  Status take(const std::string& id, const Json& request, const std::string& path);
  Result<VolumeCopies::SnapshotOrder> order_for(const Json& request) const;
  bool is_mounted(const std::string& volume_id) const;

  const Parts parts_;
  std::vector<std::string> left_over_;  // Unfinished directories of an earlier run.
  Guarded<Backoffs> failures_{seconds(5), std::chrono::minutes(15)};
  client::Controller queue_;
  client::OnReturn on_return_;
};

}  // namespace skerry::agent
