// What the controller that restarts workloads (control/controllers/reload) records, and GitOps reads for their health.
#pragma once

#include <string>

#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"
#include "lib/json/json.h"

namespace skerry::api::reload {

// An annotation of the workload, in JSON. It has the workload's "uid", and under "configmap/NAME" or "secret/NAME" the
// digest of each selected object as the pods were last started with it.
inline constexpr char kState[] = "skerry.io/reload-state";
// A list in the state. A rollout that makes a restart unnecessary may be undone while the old pods still run, so each
// entry has the digest of such a "template", and the digests with which its pods were started.
inline constexpr char kReplaced[] = "replaced";
inline constexpr char kPausePeriod[] = "deployment.reloader.stakater.com/pause-period";

// Empty if there is none, or if it was copied or restored from another object.
inline Json state_of(const Json& workload) {
  Json state = json::parse_json(json::str(workload, {"metadata", "annotations", kState})).value_or(Json());
  return state.is_object() && json::str(state, "uid") == json::str(workload, {"metadata", "uid"}) ? state
                                                                                                  : Json::object();
}

// Users who may read the workload but not the Secret must not be able to test guesses, so its UID is the salt.
inline std::string digest_of(const Json& config) {
  crypt::Sha256 hash;
  if (json::str(config, "kind") == "Secret") hash.add(json::str(config, {"metadata", "uid"}));
  for (const char* field : {"data", "binaryData"})
    hash.add(json::dump(json::object_or_empty(json::find(config, field))));
  return hex_encode(hash.bytes().substr(0, 8));
}

inline std::string digest_of_template(const Json& workload) {
  return crypt::sha256_hex(json::dump(json::find(workload, {"spec", "template"}))).substr(0, 16);
}

// The entry of kReplaced to whose template the workload has returned, or an empty object.
inline Json returned_to(const Json& state, const Json& workload) {
  for (const Json& entry : json::list_of(state, kReplaced))
    if (json::str(entry, "template") == digest_of_template(workload)) return entry;
  return Json::object();
}

}  // namespace skerry::api::reload
