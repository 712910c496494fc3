// Names of what an instance makes in the kernel. Interface names have at most 15 characters.
#pragma once

#include <string>

namespace skerry::network {

inline std::string bridge_name(const std::string& instance) { return "sk" + instance + "br"; }
inline std::string vxlan_name(const std::string& instance) { return "sk" + instance + "vx"; }
inline std::string vxlan6_name(const std::string& instance) { return "sk" + instance + "_6vx"; }  // over IPv6
inline std::string wireguard_name(const std::string& instance) { return "sk" + instance + "wg"; }
// Monitors and DHCP clients skip interfaces named veth*. A node that was set up with "sk<instance>-" keeps that prefix.
inline std::string veth_prefix(const std::string& instance, bool is_conventional = false) {
  if (!is_conventional) return "sk" + instance + "-";
  return instance.empty() ? "vethsk-" : "veth" + instance + "_";
}
// The prefix, and a hash of the pod's uid (FNV-1a).
std::string veth_name(const std::string& instance, const std::string& pod_uid, bool is_conventional = false);
// Of the default instance.
inline bool is_pod_veth(const std::string& name) {
  return name.starts_with(veth_prefix("")) || name.starts_with(veth_prefix("", true));
}
// Whether a bridge or tunnel device belongs to any instance.
inline bool is_skerry_link(const std::string& name) {
  return name.starts_with("sk") && (name.ends_with("br") || name.ends_with("vx") || name.ends_with("wg"));
}
// The veths of the data path test. They lack veth_prefix(), so network policies do not apply to them.
inline std::string test_veth_name(const std::string& instance, size_t number) {
  return "sk" + instance + "_test" + std::to_string(number);
}
inline std::string table_prefix(const std::string& instance) { return "skerry" + instance + "-"; }
inline std::string pod_table(const std::string& instance) { return "skerry" + instance + "-pods"; }
inline std::string policy_table(const std::string& instance) { return "skerry" + instance + "-policy"; }
inline std::string admission_table(const std::string& instance) { return "skerry" + instance + "-admit"; }
inline std::string service_table(const std::string& instance) { return "skerry" + instance + "-services"; }

}  // namespace skerry::network
