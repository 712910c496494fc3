// Attachments: the node's half of attaching (the other is control/controllers/storage/attach_controller.h).
//
// A volume is used only once the Node has said both at the same time: that it is in use, and that it is attached. From
// then on nobody detaches it from a node that lives. What was learnt stands in the mirror's file, so that a node which
// boots without its server mounts what it had.
#pragma once

#include <map>
#include <string>

#include "kube/api/csi.h"
#include "lib/base/guarded.h"
#include "node/volumes/csi/surroundings.h"

namespace skerry::agent::csi {

class Attachments final : private client::Reconciler {
 public:
  explicit Attachments(const Surroundings& node);
  void stop() { queue_.stop(); }

  // The volume is in use from now on. At once: what its attacher has for the node's driver, or ServiceUnavailable.
  Result<Json> take(const api::CsiVolume& volume);
  void release(const api::CsiVolume& volume);
  bool has(const api::CsiVolume& volume) const;  // would take() succeed?
  // What the mirror has of this node has changed.
  void node_changed(const api::NodeVolumes& before, const api::NodeVolumes& after);

 private:
  struct InUse {
    Json context{};      // null: not known to be attached
    bool fresh = false;  // the server has said so since it was last away
  };
  Result<client::Outcome> reconcile(const client::Key& key) override;
  Status report();
  Status fetch_context(const std::string& name);
  void doubt();
  void save(const std::string& name, const InUse& volume);

  const Surroundings& node_;
  Guarded<std::map<std::string, InUse>> in_use_;  // by CsiVolume::name()
  client::Controller queue_;                      // of one key
  client::OnReturn on_return_;
};

}  // namespace skerry::agent::csi
