// What the server and the nodes agree on about spare nodes that sleep (docs/edge/spare-nodes.md).
#pragma once

#include <string>
#include <vector>

#include "lib/json/json.h"

namespace skerry::api::spare {

// The user sets it to "true". No node may set a label with this prefix.
inline constexpr const char* kLabel = "node-role.kubernetes.io/spare";
// An annotation with the State. No node may change it, and all nodes see it.
inline constexpr const char* kState = "skerry.io/sleep";
// An annotation with the spare's Report.
inline constexpr const char* kReport = "skerry.io/wake-on-lan";
// A NoSchedule taint whose value is the phase, from kDraining on. Unlike a cordon, it cannot be taken for the user's.
inline constexpr const char* kTaint = "skerry.io/sleep";
// The user's annotation of a Node. "true" keeps it awake, or wakes it.
inline constexpr const char* kScaleDownDisabled = "cluster-autoscaler.kubernetes.io/scale-down-disabled";

// The phases, in their order. A node that is in service has none.
inline constexpr const char* kChecking = "Checking";        // The other nodes send magic packets, and it listens.
inline constexpr const char* kDraining = "Draining";        // Its pods are evicted.
inline constexpr const char* kStopping = "Stopping";        // The pods of DaemonSets are deleted.
inline constexpr const char* kPoweringOff = "PoweringOff";  // It has the order.
inline constexpr const char* kAsleep = "Asleep";            // It has accepted the order.
inline constexpr const char* kWaking = "Waking";            // The other nodes send magic packets.
inline constexpr const char* kWakeFailed = "WakeFailed";    // They still do, but it is overdue.

inline Json json_annotation(const Json& node, const char* key) {
  const std::string text = json::str(node, {"metadata", "annotations", key});
  return text.empty() ? Json() : json::parse_json(text).value_or(Json());
}

struct State {
  std::string phase{};
  std::string id{};       // of this attempt to sleep
  std::string boot_id{};  // The order holds only for this boot.
  std::string mac{};
  std::string since{};  // when the attempt began

  bool operator==(const State&) const = default;
  static State of(const Json& node) {
    const Json value = json_annotation(node, kState);
    return {json::str(value, "phase"), json::str(value, "id"), json::str(value, "bootID"), json::str(value, "mac"),
            json::str(value, "since")};
  }
  std::string text() const {
    return json::object_of("phase", phase, "id", id, "bootID", boot_id, "mac", mac, "since", since).dump();
  }
};

struct Report {
  std::string boot_id{};
  std::string mac{};      // It is set only if magic packets are enabled.
  std::string problem{};  // Why the node cannot sleep.
  // The rest is about the attempt with this ID.
  std::string id{};
  std::vector<std::string> wakers{};  // The nodes whose magic packets have arrived.
  bool powers_off = false;

  bool operator==(const Report&) const = default;
  static Report of(const Json& node) {
    const Json value = json_annotation(node, kReport);
    return {json::str(value, "bootID"),
            json::str(value, "mac"),
            json::str(value, "problem"),
            json::str(value, "id"),
            json::strings(json::find(value, "wakers")),
            json::boolean(value, "powersOff")};
  }
  std::string text() const {
    Json value = json::object_of("bootID", boot_id, "mac", mac, "problem", problem, "id", id, "powersOff", powers_off);
    for (const std::string& waker : wakers) value["wakers"].push_back(waker);
    return value.dump();
  }
};

inline bool is_spare(const Json& node) { return json::str(node, {"metadata", "labels", kLabel}) == "true"; }

// Whether it is down on purpose. A node that has failed to wake is not.
inline bool is_asleep(const Json& node) {
  const std::string phase = State::of(node).phase;
  return phase == kPoweringOff || phase == kAsleep || phase == kWaking;
}

// Whether it must not have the pods of DaemonSets, whatever they tolerate. It needs only the node's taints.
inline bool excludes_daemons(const Json& node) {
  for (const Json& taint : json::list_of(json::find(node, "spec"), "taints"))
    if (json::str(taint, "key") == kTaint) return json::str(taint, "value") != kDraining;
  return false;
}

}  // namespace skerry::api::spare
