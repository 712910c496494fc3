// To which nodes one CSI volume is attached next, and from which it is taken. Pure.
#pragma once

#include <map>
#include <string>

#include "lib/base/clock.h"

namespace skerry::controllers {

// So long a node that is not ready keeps a volume which it says it uses and which no pod there wants.
inline constexpr seconds kUnmountPatience(360);

// How the volume stands with one node.
struct AttachFacts {
  enum class Attachment { kNone, kAsked, kAttached, kGoing };
  enum class Health {
    kReady,
    kNotReady,
    kAutonomous,
    kOutOfService,
    kGone
  };  // kAutonomous: not ready, and may well be writing

  bool wanted = false;  // by a pod there
  Attachment attachment = Attachment::kNone;
  bool listed = false, in_use = false;  // in the Node's volumesAttached and volumesInUse
  Health node = Health::kReady;
  seconds unwanted_for{};
};

enum class AttachStep {
  kAttach,
  kRefuse,  // it is elsewhere
  kList,
  kUnlist,
  kDetach,  // unless the node has just begun to use it
  kForceDetach,
  kWaitForUnmount,
};

// By node; those for which nothing is to be done are left out. `exclusive`: only one node may have it.
std::map<std::string, AttachStep> plan_attachments(const std::map<std::string, AttachFacts>& nodes, bool exclusive);

}  // namespace skerry::controllers
