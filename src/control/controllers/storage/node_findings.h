// The conditions of a claim that follow from what several nodes report. Pure.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "kube/api/object.h"
#include "kube/api/volume_generation.h"

namespace skerry::controllers {

// The UIDs of the claims for which the node has saved a volume (kube/api/volume_generation.h).
std::vector<std::string> claims_saved_on(const api::Object& node);
// The reports that have a proof for `volume`, or are first-hand from a node that stores it. Each names a node.
std::vector<api::volume_generation::SavedVolume> trusted_reports(const Json& volume,
                                                                 const std::vector<api::ObjectPtr>& nodes);
// The message of the condition VolumeSuperseded for the claim of `volume`, or an empty string.
std::string describe_newer_volume(const Json& volume, const std::vector<api::ObjectPtr>& nodes);
// The reason of the condition VolumeMissing for the claim of a local-path `volume`, or an empty string.
std::string missing_volume_reason(const Json& claim, const Json& volume, const Json& node, bool has_running_pod);
// Whether the claim works again, although no node is going to clear its condition FileSystemFailed.
bool is_fault_outdated(const Json& claim, const Json& volume, const std::vector<api::ObjectPtr>& pods,
                       const std::function<api::ObjectPtr(const std::string&)>& node_named);

}  // namespace skerry::controllers
