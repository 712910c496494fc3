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

}  // namespace skerry::api::reload
