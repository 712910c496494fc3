// What volumes have to say about where a pod runs, each under the name of Kubernetes' plugin.
#pragma once

#include <memory>

#include "control/scheduler/extension.h"

namespace skerry::scheduler {

// VolumeRestrictions: one pod for a ReadWriteOncePod claim; on a node, one writer for an iSCSI target that pods name.
std::unique_ptr<Extension> make_volume_restrictions(const ExtensionParts& parts);
// NodeVolumeLimits: no more volumes of a CSI driver on a node than its CSINode allows.
std::unique_ptr<Extension> make_volume_limits(const ExtensionParts& parts);
// VolumeBinding: a pod goes where its volumes lie, or can be found or made, and is bound when its claims are.
std::unique_ptr<Extension> make_volume_binding(const ExtensionParts& parts);

}  // namespace skerry::scheduler
