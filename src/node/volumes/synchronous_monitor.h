// SynchronousMonitor: the periodic checks of this node's synchronous volumes. It calls the driver for a file system
// that has failed, and warns a new claim of the copies that earlier claims of its name have left. Without copies it is
// idle.
#pragma once

#include <string>

#include "kube/client/controller.h"
#include "node/common/options.h"
#include "node/sync/mirror.h"
#include "node/volumes/driven.h"

namespace skerry::agent {

class SynchronousMonitor final : private client::Reconciler {
 public:
  // The mirror has not started yet.
  SynchronousMonitor(const AgentOptions& options, Mirror& mirror, client::EventRecorder& events, DrivenVolumes& volumes,
                     Executor& work);
  void stop() { queue_.stop(); }

  // Writes the name of the PersistentVolume's claim beside its copy, where it outlives the datastore. Any thread.
  void label_copy(const Json& volume) const;

 private:
  Result<client::Outcome> reconcile(const client::Key& node_name) override;
  std::string label_file(const std::string& volume) const { return root_ + "/" + volume + "/claim"; }

  const std::string node_name_, root_;
  Mirror& mirror_;
  client::EventRecorder& events_;
  DrivenVolumes& volumes_;
  client::Controller queue_;
};

}  // namespace skerry::agent
