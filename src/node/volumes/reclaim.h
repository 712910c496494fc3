// Reclaim: deletes the data of volumes of local-path when the server says so (kube/api/local_path.h), and never for
// what it does not say: a volume that it does not know stays.
//
// Threads: the executor given, where it waits for the server and for the disk.
#pragma once

#include "kube/client/server_away.h"
#include "node/volumes/driven.h"
#include "node/volumes/local.h"

namespace skerry::agent {

class Reclaim final : public client::Reconciler {
 public:
  struct Parts {
    std::string node_name;
    client::Client& uplink;
    Mirror& mirror;
    client::EventRecorder& events;
    const DrivenVolumes& volumes;
    LocalVolumes& local;
    Executor& work;
  };
  explicit Reclaim(Parts parts);  // before the mirror starts
  void stop() { queue_.stop(); }

  Result<client::Outcome> reconcile(const client::Key& volume) override;

 private:
  std::vector<std::string> due() const;
  void enqueue_due();

  const Parts parts_;
  client::Controller queue_;
  client::OnReturn on_return_;
};

}  // namespace skerry::agent
