// What a driver is told of a volume, where the volume goes, and what the API is told of a driver. Pure.
//
// `options` is the spec of the driver's CSIDriver; null where it has none.
#pragma once

#include <set>
#include <string>

#include "kube/api/csi.h"
#include "node/volumes/csi/protocol.h"
#include "node/volumes/driver.h"

namespace skerry::agent::csi {

using Abilities = std::set<Ability>;

// An inline volume's handle is made of its pod and its name there.
api::CsiVolume volume_of(const VolumeUse& use);

// Where a volume is staged or published: kubelet's places, which drivers and backup tools know.
struct Place {
  std::string path;
  std::string record;  // a file that is there while the driver may have done something at `path`
  std::string top;     // directories below this one go when they are empty
};
struct Places {
  Place staging, target;
};
// Invalid where a name would lead elsewhere.
Result<Places> places_of(const std::string& kubelet_dir, const VolumeUse& use);

Status check_lifecycle(const VolumeUse& use, const Json& options);
bool needs_attachment(const VolumeUse& use, const Json& options);
bool takes_fs_group(const VolumeUse& use, const Json& options, const Abilities& abilities);
// The driver's resizer has done its part, and will not write over what the node says of the claim.
bool waits_for_node(const Json& claim);

// What the requests to stage, publish and expand have in common; each sends those fields that it has.
Json request_for(const VolumeUse& use, const Places& places, const Abilities& abilities);
// What only the one to publish says. `tokens`: by audience; null: none are asked for.
void add_pod(Json& request, const VolumeUse& use, const Json& options, const Json& tokens);

// `info` is the driver's answer to NodeGetInfo; null: it has gone.
Json csi_node_entry(const std::string& driver, const Json& info);
// A merge patch with the driver's id for the node and its topology; null if the Node has them.
Result<Json> node_patch(const Json& node, const std::string& driver, const Json& info);

}  // namespace skerry::agent::csi
