// Extension: what a pod needs of a node beside room on it, and what other objects decide: volumes, devices.
//
// An attempt goes prepare(), check() for some nodes, reserve() on one, before_binding() until that is ready, and the
// binding. Threads: every call but before_binding() is made with the scheduler's lock held, so one at a time: these may
// read caches, but neither wait nor write to the server nor wake anybody. What they share with before_binding() or with
// handlers of caches needs a lock of its own.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "control/scheduler/framework.h"
#include "kube/api/parsed_object.h"
#include "kube/client/cache_set.h"
#include "kube/client/client.h"
#include "lib/base/clock.h"
#include "lib/base/result.h"

namespace skerry::scheduler {

// What one pod needs of one extension, during one attempt. It ends when the pod is seen bound or the attempt is given
// up.
class Needs {
 public:
  virtual ~Needs() = default;
  // Empty: the node will do. Otherwise why not, as Kubernetes words it. Preemption asks again about a copy of the node
  // without some of its pods.
  virtual std::vector<std::string> check(const NodeInfo& node) = 0;
  // If any node that fits is preferred, only such nodes are scored.
  virtual bool prefers(const NodeInfo&) const { return false; }
  // The pod's extended resources that this looks after on nodes that have none of them allocatable.
  virtual std::vector<std::string> resources_provided() const { return {}; }
  // The pod goes to a node that check() has accepted: what it takes there is not for the next pods. In memory only.
  // An error (a cache has moved on meanwhile) leaves nothing reserved, and the pod is tried again.
  virtual Status reserve(const NodeInfo& node) = 0;
  // It does not go there after all. Only after a reserve() that went well; not for a pod that was bound.
  virtual void unreserve() = 0;
  // Writes what has to be written first. True: the pod may be bound. False: not yet; it keeps its place and no thread,
  // and this is asked again whenever the pod is woken, for ten minutes at most. An error gives the attempt up.
  virtual Result<bool> before_binding() = 0;
  // No node will do. True: before the next attempt give_way() is to be called, without the scheduler's lock, to undo
  // in the server what ties the pod to a node.
  virtual bool stands_in_the_way() const { return false; }
  virtual Status give_way() { return {}; }
};

class Extension {
 public:
  virtual ~Extension() = default;
  // Kubernetes' name of the plugin, by which a profile turns it off.
  virtual std::string_view name() const = 0;
  // Null: the pod needs nothing, which must be quick to find out. An error: no node can do, and its message says why
  // ("pod has unbound immediate PersistentVolumeClaims"). The arguments do not outlive the call.
  virtual Result<std::unique_ptr<Needs>> prepare(const PodView& pod, const api::ParsedObject& whole_pod,
                                                 const Snapshot& snapshot) = 0;
};

// For handlers of caches. Takes the scheduler's lock: hold none of your own. Cheap while no pod waits.
class Waker {
 public:
  virtual ~Waker() = default;
  // Looks again at the pods that need something of `extension` or were refused by it, and that fit nowhere or wait
  // before their binding.
  virtual void wake(const Extension& extension) = 0;
};

// All outlive the extensions. These take their caches and add their handlers when they are constructed; no pod is
// tried before all of these caches are filled.
struct ExtensionParts {
  client::Client& client;
  client::CacheSet& caches;
  const Clock& clock;
  Waker& waker;
};

// In the order in which they are asked.
std::vector<std::unique_ptr<Extension>> make_extensions(const ExtensionParts& parts);

}  // namespace skerry::scheduler
