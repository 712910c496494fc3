// A file in the agent's directory. While it exists, built-in volumes are not mounted in the kubelet's directory. A
// migration from k3s creates it, because automation that was written for k3s may delete that directory.
#pragma once

namespace skerry::app {

inline constexpr char kNoKubeletVolumesMarker[] = "/no-kubelet-volumes";

}  // namespace skerry::app
