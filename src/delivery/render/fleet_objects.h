// The objects of one bundle of Rancher Fleet: from a chart, a kustomization, both, or manifests with overlays.
#pragma once

#include "delivery/render/fleet_bundle.h"

namespace skerry::render {

inline constexpr char kFleetChartDirectory[] = ".fleet-chart";  // where a remote chart is mounted

Result<Rendered> render_fleet_bundle(Reading& reading, const Recipe& recipe, const Cluster& cluster);

}  // namespace skerry::render
