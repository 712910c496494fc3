// Renders what Argo CD's repository server would. Recipe::argo_cd has one of
//
//   {name, sources: [SOURCE], syncOptions, managedNamespaceMetadata}     an Application
//   {applicationSet, clusters, repositories}                             see application_set.h
//
// SOURCE is as in Argo CD's Application, with `root`: the directory of the tree that holds its repository or chart.
#pragma once

#include "delivery/render/original.h"

namespace skerry::render {

// Where the second and later repositories are mounted: ".sources/1".
inline constexpr char kArgoSourcesDirectory[] = ".sources/";

Result<Rendered> render_argo_cd(Reading& reading, const Recipe& recipe, const Cluster& cluster);

// Whether an entry of helm.valueFiles is a glob pattern.
inline bool is_values_pattern(std::string_view name) { return name.find_first_of("*?[") != name.npos; }

}  // namespace skerry::render
