// What the renderers for Argo CD and Rancher Fleet share.
#pragma once

#include "delivery/render/original.h"

namespace skerry::render {

// Builds the kustomization in `directory` as if the tree had these files (path -> content).
Result<Rendered> build_with_files(Reading& reading, const std::string& directory,
                                  std::map<std::string, std::string> files, const Cluster& cluster);

// Moves the objects, notes, warnings and release of `part` to the end of `out`.
Status append(Rendered& out, Rendered part);

// Adds a Namespace with these labels and annotations, unless both are empty or the objects have it.
Status add_namespace(Rendered& out, const std::string& name, const Json& labels, const Json& annotations);

// Gives the objects their namespaces, checks that none is there twice, and records the files that were read.
// `last_wins`: of two with one identity, the first is dropped with a warning.
Result<Rendered> conclude(const Reading& reading, Rendered out, const std::string& default_namespace,
                          const Cluster& cluster, bool last_wins = false);

}  // namespace skerry::render
