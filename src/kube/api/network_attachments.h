// Secondary networks of pods, as the Network Plumbing Working Group specifies them
// (docs/networking/secondary-networks.md).
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "kube/api/gvr.h"
#include "lib/json/json.h"

namespace skerry::api::network_attachments {

// Annotations of a pod.
inline constexpr const char* kNetworks = "k8s.v1.cni.cncf.io/networks";
inline constexpr const char* kStatus = "k8s.v1.cni.cncf.io/network-status";

inline Gvr gvr() { return {"k8s.cni.cncf.io", "v1", "network-attachment-definitions"}; }

struct Selection {
  std::string ns, name, interface;
  Json options;  // The whole element, with "ips", "mac" and so on.
};

// Reads the value of kNetworks: either a JSON list, or "[namespace/]name[@interface]" with commas.
Result<std::vector<Selection>> parse(std::string_view annotation, const std::string& pod_namespace);

}  // namespace skerry::api::network_attachments
