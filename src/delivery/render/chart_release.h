// What Helm does with the objects of a chart, beside installing them.
#pragma once

#include "delivery/helm/chart.h"
#include "delivery/render/render.h"

namespace skerry::render {

// Of objects with one identity, keeps the one that Helm would leave in the cluster: the last from a template, otherwise
// the first from crds/. Warns if they differ. Hooks may repeat an object.
void merge_repeated_objects(Rendered& rendered, const std::string& target_namespace, const Cluster& cluster);

// For Rendered::release: {name, namespace, metadata, defaults, values, notes, sources}. `sources` has the template of
// each object by "Kind/name"; the objects of crds/ are not among them.
Json describe_release(const helm::Chart& chart, const helm::Release& release, const helm::Rendered& made);

}  // namespace skerry::render
