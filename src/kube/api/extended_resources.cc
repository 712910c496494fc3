#include "kube/api/extended_resources.h"

#include <algorithm>
#include <tuple>

#include "kube/api/devices.h"
#include "kube/api/pod.h"
#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"

namespace skerry::api {
namespace {

struct ContainerRequest {
  std::string container;
  std::string request;  // Kubernetes' name for it; drivers put it into variables
  int64_t count = 0;
  bool stays = false;  // false: an init container that ends, and may use the devices of those behind it
};

// In the order in which the containers start.
std::vector<ContainerRequest> requests_for_resource(const Json& pod, const std::string& resource) {
  std::vector<ContainerRequest> found;
  size_t position = 0;
  for (const bool init : {true, false})
    for (const Json& container : json::list_of(json::find(pod, "spec"), init ? "initContainers" : "containers")) {
      const ResourceAmounts amounts = amounts_from_json(json::find(container, {"resources", "requests"}));
      if (const auto it = amounts.find(resource); it != amounts.end() && it->second.value() > 0)
        found.push_back(
            {json::str(container, "name"),
             "container-" + std::to_string(position) + "-request-" + std::to_string(std::distance(amounts.begin(), it)),
             it->second.value(), !init || is_sidecar(container)});
      ++position;
    }
  return found;
}

// Adds the requests for one resource to `counts`, and tells in `mappings` who uses which.
void add_extended_resource(const Json& pod, const std::string& resource, std::map<std::string, int64_t>& counts,
                           Json& mappings) {
  const std::vector<ContainerRequest> all = requests_for_resource(pod, resource);
  const auto map = [&](const ContainerRequest& user, const std::string& request) {
    mappings.push_back({{"containerName", user.container}, {"resourceName", resource}, {"requestName", request}});
  };
  // Init containers that end run one at a time, so one request covers what any of them lacks.
  std::vector<const ContainerRequest*> lacking;
  std::string extra_request;
  int64_t extra = 0;
  for (auto it = all.begin(); it != all.end(); ++it) {
    if (it->stays) {
      counts[it->request] = it->count;
      map(*it, it->request);
      continue;
    }
    int64_t missing = it->count;
    for (auto later = it; later != all.end() && missing > 0; ++later)
      if (later->stays) {
        map(*it, later->request);
        missing -= later->count;
      }
    if (missing > 0) lacking.push_back(&*it);
    if (missing > extra) std::tie(extra, extra_request) = std::tie(missing, it->request);
  }
  if (extra > 0) counts[extra_request] = extra;
  for (const ContainerRequest* user : lacking) map(*user, extra_request);
}

}  // namespace

std::string class_of_extended_resource(const std::vector<ObjectPtr>& classes, std::string_view resource) {
  std::string best, best_created;
  for (const ObjectPtr& object : classes) {
    const std::string& name = object->meta().name;
    if (resource.starts_with(kDeviceClassResourcePrefix) && resource.substr(kDeviceClassResourcePrefix.size()) == name)
      return name;
    const Json value = object->json();
    if (json::str(value, {"spec", "extendedResourceName"}) != resource) continue;
    std::string created = json::str(value, {"metadata", "creationTimestamp"});
    if (!best.empty() && (created < best_created || (created == best_created && best < name))) continue;
    best = name;
    best_created = std::move(created);
  }
  return best;
}

std::string extended_claim_name(std::string_view pod_name, std::string_view pod_uid) {
  std::string name = (std::string(pod_name) + "-extended-resources").substr(0, 52);  // with the suffix, 63 at most
  if (name.back() == '.') name.pop_back();
  return name + "-" + hex_encode(crypt::sha256(pod_uid).substr(0, 5));
}

std::string pod_of_extended_claim(const Meta& claim) {
  const OwnerReference* owner = claim.controller();
  const bool is = owner != nullptr && owner->api_version == "v1" && owner->kind == "Pod" &&
                  claim.name == extended_claim_name(owner->name, owner->uid);
  return is ? owner->name : "";
}

ExtendedClaim extended_claim_for(const Json& pod, const std::map<std::string, std::string>& classes) {
  const Meta meta = parse_meta(pod);
  ExtendedClaim out{{{"apiVersion", kResourceClaims.api_version()}, {"kind", "ResourceClaim"}}, Json::array()};
  Json& metadata = out.claim["metadata"];
  metadata["name"] = extended_claim_name(meta.name, meta.uid);
  metadata["annotations"]["resource.kubernetes.io/extended-resource-claim"] = "true";
  metadata["ownerReferences"].push_back(
      {{"apiVersion", "v1"}, {"kind", "Pod"}, {"name", meta.name}, {"uid", meta.uid}, {"controller", true}});
  Json& requests = out.claim["spec"]["devices"]["requests"] = Json::array();
  for (const auto& [resource, class_name] : classes) {
    std::map<std::string, int64_t> counts;
    add_extended_resource(pod, resource, counts, out.mappings);
    for (const auto& [name, count] : counts)
      requests.push_back(
          {{"name", name},
           {"exactly", {{"deviceClassName", class_name}, {"allocationMode", "ExactCount"}, {"count", count}}}});
  }
  return out;
}

std::vector<std::string> extended_requests_of(const Json& pod, std::string_view container, std::string_view resource) {
  std::vector<std::string> names;
  for (const Json& one : json::list_of(json::find(pod, {"status", "extendedResourceClaimStatus"}), "requestMappings"))
    if (json::str(one, "containerName") == container &&
        (resource.empty() || json::str(one, "resourceName") == resource))
      names.push_back(json::str(one, "requestName"));
  return names;
}

}  // namespace skerry::api
