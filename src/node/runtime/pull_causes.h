// The causes that the Error of a pull can have (lib/base/error_cause.h).
#pragma once

namespace skerry::runtime {

// The registry has no such tag or digest. NotFound alone may also mean a missing layer or platform.
inline constexpr char kManifestUnknown[] = "ManifestUnknown";
// The registry is unavailable, and a mirror that was asked before it does not have the image.
inline constexpr char kManifestUnknownToMirror[] = "ManifestUnknownToMirror";

}  // namespace skerry::runtime
