#include "kube/api/local_path.h"

#include "lib/base/strings.h"

namespace skerry::api::local_path {

std::string node_of(const Json& volume) {
  const std::string name = json::str(volume, {"metadata", "name"}), path = json::str(volume, {"spec", "local", "path"});
  // A copy under another name, or one that leads elsewhere, has no say about what lies there.
  const bool own = name.starts_with("pvc-") && is_dns_label(name) && path.starts_with('/') &&
                   path.substr(path.rfind('/') + 1).starts_with(name + "_");
  return own ? json::str(volume, {"metadata", "annotations", kNode}) : "";
}

bool is_to_be_deleted(const Json& volume) {
  return json::str(volume, {"status", "phase"}) == "Released" &&
         !json::str(volume, {"spec", "claimRef", "uid"}).empty() &&
         json::str(volume, {"spec", "persistentVolumeReclaimPolicy"}) == "Delete";
}

}  // namespace skerry::api::local_path
