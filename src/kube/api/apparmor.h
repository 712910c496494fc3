// Whether containers that name no AppArmor profile get the runtime's default.
#pragma once

namespace skerry::api {

// An annotation of a Node, with the value "true". A node that registers inherits it from the Namespace kube-system,
// which has it in a new cluster.
inline constexpr const char* kAppArmorDefault = "skerry.io/apparmor-default";

}  // namespace skerry::api
