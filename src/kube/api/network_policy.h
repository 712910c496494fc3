// What server and nodes agree on about network policies (docs/networking/network-policies.md).
#pragma once

#include <string>
#include <vector>

#include "kube/api/gvr.h"
#include "kube/api/object.h"

namespace skerry::api {

extern const Gvr kNetworkPolicies, kAdminNetworkPolicies, kBaselineNetworkPolicies, kNetworkIdentities;

// A pod gets this annotation when it is created, if there are policies that may be about it: their digest. Its node
// learns of pods and of policies by different watches, and so can tell that one of them is behind.
inline constexpr char kPoliciesAnnotation[] = "skerry.io/network-policies";

struct PoliciesInView {
  std::vector<ObjectPtr> own{};      // the NetworkPolicies of one namespace
  std::vector<ObjectPtr> cluster{};  // the administrator's
  Labels namespace_labels{};         // by which these choose

  std::string digest() const;  // empty: there are none
};

}  // namespace skerry::api
