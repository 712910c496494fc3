#include "kube/api/network_policy.h"

#include <set>

namespace skerry::api {

const Gvr kNetworkPolicies{"networking.k8s.io", "v1", "networkpolicies"};
const Gvr kAdminNetworkPolicies{"policy.networking.k8s.io", "v1alpha1", "adminnetworkpolicies"};
const Gvr kBaselineNetworkPolicies{"policy.networking.k8s.io", "v1alpha1", "baselineadminnetworkpolicies"};
const Gvr kNetworkIdentities{"skerry.io", "v1", "networkidentities"};

std::string PoliciesInView::digest() const {
  std::set<std::string> words;
  for (const auto* list : {&own, &cluster})
    for (const ObjectPtr& policy : *list) words.insert(policy->meta().uid + std::to_string(policy->meta().revision));
  if (words.empty()) return "";
  if (!cluster.empty())
    for (const auto& [key, value] : namespace_labels) words.insert(key + "=" + value);
  uint64_t hash = 14695981039346656037u;  // FNV-1a
  for (const std::string& word : words)
    for (char c : word + " ") hash = (hash ^ static_cast<unsigned char>(c)) * 1099511628211u;
  return std::to_string(hash);
}

}  // namespace skerry::api
