// What the controllers of synchronously replicated volumes share.
#pragma once

#include <string>
#include <vector>

#include "control/controllers/part.h"
#include "control/controllers/storage/copy_placement.h"

namespace skerry::controllers {

// Whether the PersistentVolume has a record, without parsing it. `volume` may be null.
bool may_have_record(const api::ObjectPtr& volume);

// The nodes that the record names, and the others that could hold a copy if `with_spares` is set.
CopyHosts copy_hosts(const client::Cache& nodes, const api::replication::Record& record, bool with_spares);

class SynchronousPart : public Part {
 protected:
  // An index of PersistentVolumes by the nodes in their record. All synchronous volumes are also under kAllVolumes.
  static constexpr const char *kByCopy = "synchronous-copy", *kAllVolumes = "*";

  SynchronousPart(Context& context, std::string name);

  // Enqueues the name of a synchronous volume when it or one of its pods changes, or any node that could hold a copy.
  // Without such volumes, no Pod or Node is parsed.
  void enqueue_volumes_on_change();
  void enqueue_volumes_of_claim(const Key& claim);

  // The pods that name the claim and have not terminated.
  std::vector<api::ObjectPtr> live_pods(const Key& claim) const;
  CopyPlacement placement(const Key& claim, const std::string& storage_class);
  void tell(const api::Object& claim, const std::string& type, const std::string& reason, const std::string& message);

  client::Cache& volumes_ = cache(api::kPersistentVolumes);
  client::Cache& claims_ = cache(api::kPersistentVolumeClaims);
  client::Cache& pods_ = cache(api::kPods);
  client::Cache& nodes_ = cache(api::kNodes);
  client::Cache& classes_;
  client::EventRecorder events_;

 private:
  api::ObjectPtr volume_of_claim(const Key& key);
};

}  // namespace skerry::controllers
