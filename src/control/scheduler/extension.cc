#include "control/scheduler/extension.h"

#include "control/scheduler/devices/dynamic_resources.h"
#include "control/scheduler/volumes/volumes.h"

namespace skerry::scheduler {

std::vector<std::unique_ptr<Extension>> make_extensions(const ExtensionParts& parts) {
  std::vector<std::unique_ptr<Extension>> all;
  all.push_back(make_volume_restrictions(parts));
  all.push_back(make_volume_limits(parts));
  all.push_back(make_volume_binding(parts));
  all.push_back(make_dynamic_resources(parts));
  return all;
}

}  // namespace skerry::scheduler
