#include "ops/enrollment/unlocking.h"

namespace skerry::enrollment {

Status check_may_unlock(Records& records, Json& identifiers, bool by_user) {
  const std::string disk = json::str(identifiers, "locked");
  const Json machine = TRY(records.machine_with(disk));
  if (machine.is_null())
    return Error(Reason::kForbidden, "it claims the disk of the machine " + disk + ", which holds no place");
  const Place place = Place::of_machine(machine);
  identifiers.update(json::object_of("site", place.site, "node", place.node));
  const Json site = TRY(records.site(place.site));
  if (json::boolean(site, {"spec", "revoked"}))
    return Error(Reason::kForbidden, "the site " + place.site + " is revoked");
  if (json::find(machine, "spec").contains("cluster") && !is_in_cluster(machine, site))
    return Error(Reason::kForbidden, "the site " + place.site + " was reset or deleted");
  if (identifiers.contains("tpm") && identifiers["tpm"] == json::str(machine, {"spec", "tpm"})) return {};
  if (may_be_connected(site) && json::boolean(reported_node(site, place.node), "ready"))
    return Error(Reason::kConflict,
                 "the machine at " + place.str() + " is still Ready, so this may be a copy of its disk");
  if (by_user) return {};
  return Error(Reason::kUnauthorized,
               "its TPM is missing, unusable or another one. If you know that it is not stolen, run `skerry hub "
               "machines unlock " +
                   json::str(identifiers, "fingerprint") + "`");
}

Status record_unlock(Records& records, const Json& identifiers) {
  Json machine = TRY(records.machine_with(json::str(identifiers, "locked")));
  Json& spec = machine["spec"];
  if (identifiers.contains("tpm")) spec.erase("tpmCertified");  // Otherwise the known TPM may return.
  for (const char* name : {"serial", "macs", "tpm", "tpmCertified"})
    if (identifiers.contains(name)) spec[name] = identifiers[name];
  TRY(records.save(machine));
  return {};
}

}  // namespace skerry::enrollment
