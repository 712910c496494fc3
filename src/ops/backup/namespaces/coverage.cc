#include "ops/backup/namespaces/coverage.h"

#include <algorithm>

#include "kube/api/pod.h"
#include "kube/api/pod_mounts.h"
#include "kube/api/volume_recovery.h"
#include "kube/health/left_out.h"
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

bool can_hold_data(const Json& source) {
  const std::string type = json::str(source, "type"), path = json::str(source, "path") + "/";
  for (const char* directory : {"/dev/", "/proc/", "/sys/", "/run/", "/var/run/", "/etc/localtime/", "/etc/timezone/"})
    if (path.starts_with(directory) && type != "BlockDevice") return false;
  return source.is_object() && !json::boolean(source, "readOnly") && type != "Socket" && type != "CharDevice";
}

// It is encoded, because it becomes an item of a list in a shell command.
std::string unclaimed_entry(const std::string& kind, const Json& source) {
  std::string place = json::str(source, "server") + json::str(source, "path");
  if (kind == "iscsi") place = json::str(source, "iqn") + "/" + std::to_string(json::integer(source, "lun"));
  return kind + (place.starts_with('/') ? "" : "/") + encode_s3_path(place);
}

}  // namespace

void add_unclaimed_volumes(const Json& object, std::vector<LeftOutClaim>& left_out) {
  if (kind_of(object) != "Pod") return;
  // A finished pod with an owner may be a run of a CronJob, which will write again.
  if (api::is_pod_terminal(object) && !json::find(object, "metadata").contains("ownerReferences")) return;
  const Json& spec = json::find(object, "spec");
  for (const Json& volume : json::list_of(spec, "volumes"))
    for (const std::string kind : {"hostPath", "nfs", "iscsi"}) {
      const std::string name = json::str(volume, "name"), entry = unclaimed_entry(kind, json::find(volume, kind));
      if (can_hold_data(json::find(volume, kind)) && api::has_writable_mount(spec, name) &&
          std::ranges::count(left_out, entry, &LeftOutClaim::name) == 0)
        left_out.push_back({entry, "pod " + printable(name_of(object)) + " mounts it without a claim"});
    }
}

bool is_block_claim(const Json& claim) { return json::str(claim, {"spec", "volumeMode"}) == "Block"; }

std::vector<LeftOutClaim> claims_left_out(const Json& objects, const Json& volumes) {
  std::set<std::string> saved;
  for (const Json& volume : volumes) saved.insert(json::str(volume, "claim"));
  std::vector<LeftOutClaim> claims;
  for (const Json& object : objects) {
    add_unclaimed_volumes(object, claims);
    const std::string phase = json::str(object, {"status", "phase"});
    if (kind_of(object) == "PersistentVolumeClaim" && (phase == "Bound" || phase == "Lost") &&
        !saved.contains(name_of(object)) && !api::volume_data::is_staging_claim(object))
      claims.push_back({name_of(object), why_left_out(object), is_ephemeral_claim(object)});
  }
  return claims;
}

std::string describe_left_out(const std::vector<LeftOutClaim>& claims) {
  std::string text;
  for (const LeftOutClaim& claim : claims)
    text += "; the data of " + printable(health::left_out_label(claim.name)) + " is left out: " + claim.reason;
  return text;
}

}  // namespace skerry::backup
