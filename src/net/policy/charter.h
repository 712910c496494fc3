// The Services in kube-system by which the server tells nodes about policies (kube/client/node_sources.h). The first is
// there while there is a policy, the other instead with --disable-network-policy.
#pragma once

namespace skerry::policy {

inline constexpr char kCharterSpace[] = "kube-system";
inline constexpr char kCharterOn[] = "skerry-policy", kCharterOff[] = "skerry-policy-off";

}  // namespace skerry::policy
