// AttachController: a VolumeAttachment for each CSI volume and each node where a pod wants it, for the driver's
// attacher to act on, and the Nodes' status.volumesAttached. Keys are the names of volumes there (kube/api/csi.h), so
// two PersistentVolumes of one disk are one volume.
//
// A volume leaves volumesAttached before it is detached, in a write that fails if the node has begun to use it; the
// node mounts nothing that is not listed (node/volumes/csi/attachments.h).
#pragma once

#include <map>
#include <string>
#include <vector>

#include "control/controllers/part.h"
#include "control/controllers/storage/attach_plan.h"
#include "kube/api/csi.h"

namespace skerry::controllers {

class AttachController final : public Part {
 public:
  explicit AttachController(Context& context);
  Result<Outcome> reconcile(const Key& key) override;

 private:
  struct Site {
    std::vector<api::ObjectPtr> pods;  // that want it
    std::string volume_name;           // of their PersistentVolume
    api::ObjectPtr attachment;
  };
  struct Seen {
    api::CsiVolume volume;
    bool exclusive = false;
    std::map<std::string, Site> sites{};  // by node
  };
  void enqueue_volume(const api::ObjectPtr& volume);
  void enqueue_claim(const Key& claim);
  Seen observe(const api::CsiVolume& volume);
  std::vector<api::ObjectPtr> users_of(const api::ObjectPtr& volume);
  AttachFacts facts_of(const Key& key, const std::string& node, const Site& site);
  Status take_step(const Seen& seen, const std::string& node, AttachStep step);
  Status write_listed(const Key& key, const std::string& node, AttachStep step);
  void tell_refusal(const Seen& seen, const Site& refused);
  void tell(const Site& site, const char* type, const char* reason, const std::string& message);

  client::EventRecorder events_;
  // One key runs at a time.
  int64_t last_made_ = 0;                                          // the revision of a VolumeAttachment
  std::map<Key, std::map<std::string, MonoTime>> unwanted_since_;  // by volume and node, while it is waited for
};

}  // namespace skerry::controllers
