// Turns the objects of a k3s cluster into those that Skerry stores. Pure.
#pragma once

#include <map>
#include <string>

#include "lib/base/result.h"
#include "ops/migrate/cluster_facts.h"
#include "ops/migrate/record.h"

namespace skerry::migrate {

// An annotation of each Node, with the phase of the site's migration: Verifying, Migrated or Finished.
inline constexpr char kMigrationAnnotation[] = "skerry.io/migration";

// Whether Skerry's agent has reported on this Node. The conversion removes what the kubelet has reported.
bool has_joined(const Json& node);

struct Conversion {
  std::map<std::string, StorageMove> nodes{};  // those whose pods are stopped before Skerry starts, by name
  bool manages_local_path = true;
};

// The encoded objects by their key in the store, such as "/registry/pods/default/web".
using StoredObjects = std::map<std::string, std::string>;

// What k3s installs is left out, with the objects that it owns. All others keep their UID and managedFields. The status
// of pods and nodes no longer claims that they run.
Result<StoredObjects> convert_objects(const ClusterFacts& cluster, const Conversion& conversion);

}  // namespace skerry::migrate
