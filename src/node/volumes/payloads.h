// What files a ConfigMap, Secret, downward API or projected volume holds. Pure, apart from the look-up of the object.
#pragma once

#include "node/common/pod_facts.h"
#include "node/sync/mirror.h"
#include "node/volumes/atomic_writer.h"

namespace skerry::agent {

// `source` is a ConfigMapVolumeSource, SecretVolumeSource or a projection of these. ("secretName" or "name").
Status add_object_files(const std::string& ns, const Json& source, bool secret, mode_t default_mode,
                        const Lookup& lookup, Payload& out);
// `source` is a DownwardAPIVolumeSource or projection.
Status add_downward_files(const Json& pod, const Json& source, mode_t default_mode, const PodFacts& facts,
                          Payload& out);
// Returns the certificates of the bundles that a clusterTrustBundle projection selects, each once.
Result<std::string> select_trust_anchors(const Json& source, const std::vector<api::ObjectPtr>& bundles);

}  // namespace skerry::agent
