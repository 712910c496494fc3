// How ImageSignaturePolicies reach the nodes (docs/workloads/signed-images.md).
//
// The leader copies all of them into a marker Service, which every node mirrors anyway. A pod can reach its node
// earlier than that, so admission notes on each new pod the revision that the node's marker must have reached.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "kube/api/gvr.h"
#include "kube/api/object.h"
#include "lib/base/strings.h"
#include "lib/json/json.h"

namespace skerry::api::signature_policies {

inline Gvr gvr() { return {"skerry.io", "v1", "imagesignaturepolicies"}; }

inline constexpr char kMarkerNamespace[] = "kube-system", kMarkerName[] = "skerry-image-signatures";
// The marker has the result of specs_by_name() in this annotation.
inline constexpr char kSpecsAnnotation[] = "skerry.io/signature-policies";
// Both the marker and pods have this one.
inline constexpr char kRevisionAnnotation[] = "skerry.io/signature-policies-revision";

// At a hub (image_pins.h), a pinned digest with this suffix names the image's signatures.
inline constexpr char kHubSuffix[] = ".sig";

inline bool is_marker(const Object& service) {
  return service.meta().name == kMarkerName && service.meta().ns == kMarkerNamespace;
}

inline Json specs_by_name(const std::vector<ObjectPtr>& policies) {
  Json specs = Json::object();
  for (const ObjectPtr& policy : policies) specs[policy->meta().name] = json::find(policy->json(), "spec");
  return specs;
}

inline int64_t newest_revision(const std::vector<ObjectPtr>& policies) {
  int64_t newest = 0;
  for (const ObjectPtr& policy : policies) newest = std::max<int64_t>(newest, policy->meta().revision);
  return newest;
}

// Returns 0 if the marker or pod has none.
inline int64_t annotated_revision(const Json& object) {
  return parse_int(json::str(object, {"metadata", "annotations", kRevisionAnnotation})).value_or(0);
}

}  // namespace skerry::api::signature_policies
