#include "ops/backup/namespaces/coverage.h"

#include <algorithm>

#include "kube/api/volume_recovery.h"
#include "ops/backup/namespaces/objects.h"
#include "store/snapshots/s3.h"

namespace skerry::backup {
namespace {

bool is_ephemeral_claim(const Json& claim) {
  return std::ranges::any_of(json::list_of(json::find(claim, "metadata"), "ownerReferences"), [](const Json& owner) {
    return json::boolean(owner, "controller") && json::str(owner, "kind") == "Pod";
  });
}

const char* why_left_out(const Json& claim) {
  if (is_ephemeral_claim(claim)) return "it is an ephemeral volume";
  if (json::find(claim, "metadata").contains("deletionTimestamp")) return "it was being deleted";
  if (api::volume_data::needs_fresh_volume(claim) || lacks_data(claim)) return "its volume was unavailable";
  if (is_block_claim(claim)) return "it is a raw block volume";
  return "its volume was not provisioned by a built-in class";
}

}  // namespace

bool is_block_claim(const Json& claim) { return json::str(claim, {"spec", "volumeMode"}) == "Block"; }

std::vector<LeftOutClaim> claims_left_out(const Json& objects, const Json& volumes) {
  std::set<std::string> saved;
  for (const Json& volume : volumes) saved.insert(json::str(volume, "claim"));
  std::vector<LeftOutClaim> claims;
  for (const Json& object : objects) {
    const std::string phase = json::str(object, {"status", "phase"});
    if (kind_of(object) == "PersistentVolumeClaim" && (phase == "Bound" || phase == "Lost") &&
        !saved.contains(name_of(object)))
      claims.push_back({name_of(object), why_left_out(object), is_ephemeral_claim(object)});
  }
  return claims;
}

std::string describe_left_out(const std::vector<LeftOutClaim>& claims) {
  std::string text;
  for (const LeftOutClaim& claim : claims)
    text += "; the data of claim " + printable(claim.name) + " is left out: " + claim.reason;
  return text;
}

}  // namespace skerry::backup
