// What nodes and the controller that attaches their CSI volumes have to agree on.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "kube/api/object.h"
#include "lib/json/json.h"

namespace skerry::api {

struct CsiVolume {
  std::string driver, handle;

  // How a Node's status calls it. The other way, `driver` is empty for a name of another kind.
  std::string name() const;
  static CsiVolume named(std::string_view name);
  // The name of its VolumeAttachment.
  std::string attachment(const std::string& node) const;
};

// Of a Node's status, by name. Costs next to nothing where there are none.
struct NodeVolumes {
  std::set<std::string> attached, in_use;
  bool operator==(const NodeVolumes&) const = default;
};
NodeVolumes volumes_of_node(const Object* node);  // may be null

}  // namespace skerry::api
