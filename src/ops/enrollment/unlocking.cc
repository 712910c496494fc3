#include "ops/enrollment/unlocking.h"

#include "ops/enrollment/hub_key.h"

namespace skerry::enrollment {
namespace {

// A restored hub lacks newer Machines, and a site that a user has admitted again may have those of its replacement.
Result<Place> unrecorded_place(Records& records, const fleet::DeclarationsPtr& declared, const Json& identifiers) {
  const auto refusal = [&](const std::string& cause) {
    return Error(Reason::kForbidden, "it claims the disk of the machine " + json::str(identifiers, "locked") +
                                         ", which holds no place, and " + cause);
  };
  if (!declared) return refusal("the hub has no valid commit yet");
  Json claimed = identifiers;
  claimed["fingerprint"] = json::str(identifiers, "locked");
  auto place = declared_place(*declared, claimed);
  if (!place) return refusal(place.error().message);
  const Json site = TRY(records.site(place->site));
  const bool was_admitted_again =
      json::str(site, {"metadata", "annotations", kHubKeyAnnotation}, kUnknownHubKey) != kUnknownHubKey;
  if (!was_admitted_again && !json::boolean(reported_node(site, place->node), "sealed"))
    return refusal(place->site + " was not admitted again and reports no such sealed node");
  if (json::str(site, {"spec", "keyHash"}).empty()) return refusal(place->site + " has no cluster");
  const Json holder = TRY(records.holder(*place));
  if (!holder.is_null() && (!json::find(holder, "spec").contains("cluster") || is_in_cluster(holder, site)))
    return refusal("another machine holds " + place->str());
  return place;
}

}  // namespace

Status check_may_unlock(Records& records, const fleet::DeclarationsPtr& declared, Json& identifiers, bool by_user) {
  const Json machine = TRY(records.machine_with(json::str(identifiers, "locked")));
  const Place place = TRY(machine.is_null() ? unrecorded_place(records, declared, identifiers)
                                            : Result<Place>(Place::of_machine(machine)));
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
  const std::string cause = machine.is_null() ? "the hub has no record of its disk, which may be from any site"
                                              : "its TPM is missing, unusable or another one";
  return Error(Reason::kUnauthorized, cause + ". If you know that it is not stolen, run `skerry hub machines unlock " +
                                          json::str(identifiers, "fingerprint") + "`");
}

Status record_unlock(Records& records, const Json& identifiers) {
  Json machine = TRY(records.machine_with(json::str(identifiers, "locked")));
  if (machine.is_null()) return {};
  Json& spec = machine["spec"];
  // The former TPM must not unlock a copy of the disk, and the hub does not learn of one that is added later.
  for (const char* name : {"tpm", "tpmCertified"}) spec.erase(name);
  for (const char* name : {"serial", "macs", "tpm", "tpmCertified"})
    if (identifiers.contains(name)) spec[name] = identifiers[name];
  TRY(records.save(machine));
  return {};
}

}  // namespace skerry::enrollment
