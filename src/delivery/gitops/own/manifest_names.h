// The names by which the Source and the Applications of the manifests directory are known.
#pragma once

namespace skerry::gitops {

inline constexpr char kManifests[] = "manifests";  // the directory, and its Source in kube-system
// A label of the Source and its Applications. As an annotation of the Source: a digest of the directory.
inline constexpr char kManifestLabel[] = "skerry.io/manifest";
// An annotation of the Source: a file that is open for writing.
inline constexpr char kOpenManifest[] = "skerry.io/open-manifest";

}  // namespace skerry::gitops
