// From a pod's volume, through claim and PersistentVolume, to what a driver is asked for. Pure.
#pragma once

#include "kube/api/quantity.h"
#include "kube/client/events.h"
#include "node/sync/mirror.h"
#include "node/volumes/driver.h"

namespace skerry::agent {

// `volume` is one of spec.volumes. The directory is left empty.
Result<VolumeUse> use_of(const Json& pod, const Json& volume, const Lookup& lookup);
// Of a pod that holds volumes for a backup (kube/api/volume_copy.h); null for all others.
const Json* holding_container(const Json& pod);
inline bool is_for_backup(const VolumeUse& use) { return use.pod.contains("holder"); }
inline bool is_for_restore(const VolumeUse& use) { return use.pod.contains("restores"); }
// NFS or iSCSI, by a claim or not.
bool has_volume_on_server(const Json& pod, const Lookup& lookup);
// The same for all uses of one volume; fit to be a file's name.
std::string volume_id(const VolumeUse& use);
api::Quantity capacity_of(const VolumeUse& use);
// Has the volume more capacity than its claim's status says?
bool has_to_grow(const VolumeUse& use);

// All that use_of() has read, and the use again from that.
Json record_of(const VolumeUse& use);
VolumeUse use_from(const Json& record);

// For events about a pod, a claim or a volume.
client::ObjectReference event_subject(const char* kind, const Json& object);

}  // namespace skerry::agent
