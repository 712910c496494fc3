// How a site gives a node its settings from the hub (ops/node_settings).
//
// An annotation of the Node has only the ID of an order. The settings are in a Secret, so that the right to annotate
// Nodes does not give control of their hosts.
#pragma once

#include <string>
#include <string_view>

#include "lib/json/json.h"

namespace skerry::api::node_settings {

// "ID", and then "ID keep" once the site has confirmed that it still reaches its hub.
inline constexpr char kOrderAnnotation[] = "skerry.io/settings", kKeep[] = " keep";
// "ID STATE message", from the node.
inline constexpr char kReportAnnotation[] = "skerry.io/settings-state";
inline constexpr char kTrying[] = "Trying", kPassed[] = "Passed", kDone[] = "Done", kFailed[] = "Failed";

// In kube-system. Its key `order` has {id, settings, secrets, hub}.
inline std::string order_secret(std::string_view node) { return std::string(node) + ".settings.skerry"; }

struct Progress {
  std::string id{};  // empty without an order
  bool may_keep = false;
  std::string state{}, message{};  // empty until the node has answered this order
};

inline Progress progress_of(const Json& node) {
  const std::string order = json::str(node, {"metadata", "annotations", kOrderAnnotation});
  std::string report = json::str(node, {"metadata", "annotations", kReportAnnotation});
  Progress progress{.id = order.substr(0, order.find(' ')), .may_keep = order.ends_with(kKeep)};
  if (progress.id.empty() || !report.starts_with(progress.id + " ")) return progress;
  report.erase(0, progress.id.size() + 1);
  progress.state = report.substr(0, report.find(' '));
  progress.message = report.erase(0, progress.state.size() + 1);
  return progress;
}

inline Json annotation_patch(std::string_view key, const std::string& value) {
  return json::object_of("metadata", json::object_of("annotations", json::object_of(key, value)));
}

}  // namespace skerry::api::node_settings
