// The data source of a claim of a built-in class: a VolumeSnapshot, or another claim.
//
// A clone goes through a temporary VolumeSnapshot, which the snapshot controller makes and removes. Once the source is
// ready, that controller sets the claim's selected node to the node that has it, which wakes the provisioner. It also
// keeps the source until the volume is filled: for a synchronous volume, until its record says `formatted`.
#pragma once

#include <string>

#include "kube/client/client.h"
#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::controllers {

struct DataSource {
  // Only this node can fill the volume, so the volume must be mounted there first. Empty if the claim has no source.
  std::string node{};
  Json annotations = Json::object();  // To be added to those of the new PersistentVolume.
};

// Reads the source from the API; for a claim without one, it makes no request. After an error, no volume may be made,
// and the message is fit for an event of the claim.
Result<DataSource> resolve_data_source(client::Client& client, const Json& claim);

// The name of the VolumeSnapshot from which the claim is filled, in its namespace. Empty if there is none.
std::string source_snapshot_name(const Json& claim);
// Whether a pod has had this volume of a built-in class, which is then filled from its source.
bool has_been_mounted(const Json& volume);

}  // namespace skerry::controllers
