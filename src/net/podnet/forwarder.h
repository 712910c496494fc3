// Forwarder: a pod network that can lead an address which other nodes still use to another pod. Skerry's own is one;
// that of CNI plugins is not.
#pragma once

#include <map>
#include <string>

#include "lib/base/ip_address.h"

namespace skerry::network {

// An address of this node's range -> the uid of a pod.
using Forwards = std::map<IpAddress, std::string>;

class Forwarder {
 public:
  // All that there are to be. No pod is given one of these addresses anew, and what comes for one from outside the node
  // goes to that pod, if it is there; network policies see a connection to that pod. What fails is tried again.
  // Nothing of it is kept on disk: tell it before the first pod is attached.
  virtual void set_forwards(Forwards forwards) = 0;

 protected:
  ~Forwarder() = default;
};

}  // namespace skerry::network
