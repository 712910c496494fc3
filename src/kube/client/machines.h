// Machines: all Nodes as api::Machines, each parsed once for each change. Any thread.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "kube/api/machine.h"
#include "kube/client/object_source.h"
#include "lib/base/guarded.h"

namespace skerry::client {

class Machines {
 public:
  // Adds a handler to `nodes`. `changed` is called as that is, but not for heartbeats and the like.
  Machines(ObjectSource& nodes, std::function<void()> changed);

  std::vector<api::Machine> all();  // by name

 private:
  Guarded<std::map<std::string, api::Machine>> known_;
};

}  // namespace skerry::client
