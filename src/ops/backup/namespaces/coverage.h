// Which claims, and which volumes of pods, have data that a backup does not contain. Pure.
#pragma once

#include <string>
#include <vector>

#include "lib/json/json.h"

namespace skerry::backup {

struct LeftOutClaim {
  std::string name, reason;   // A pod's own volume is named by its kind and its source, as "hostPath/var/log".
  bool is_ephemeral = false;  // Its data is meant to be lost with its pod.
};

// `objects` and `volumes` are as in backup.json, so this also works for the backups of earlier releases.
std::vector<LeftOutClaim> claims_left_out(const Json& objects, const Json& volumes);
// If the object is a pod, adds the volumes that it can write to, that outlive it, and that have no claim.
void add_unclaimed_volumes(const Json& object, std::vector<LeftOutClaim>& left_out);
// A clause that begins with "; " for each claim.
std::string describe_left_out(const std::vector<LeftOutClaim>& claims);
bool is_block_claim(const Json& claim);

}  // namespace skerry::backup
