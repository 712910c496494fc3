// What a site decides by itself. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "delivery/fleet/protocol/order.h"

namespace skerry::fleet {

struct Delay {
  std::string why{};  // "": there is none
  std::optional<WallTime> until{};
};

// The site's own "not now", from the data of its ConfigMap. An end that cannot be read is none.
Delay own_hold(const Json& data, WallTime now);

struct SiteNow {
  std::vector<std::string> applications{};  // that it has from the hub
  Delay hold{};
  bool degraded = false;
  WallTime time{};
  int64_t last_made = 0;  // of the order that it has taken
  std::string former{};   // the tree that it ran before
};
// Before it takes a tree with these applications.
Delay delay_of(const Order& order, const std::vector<std::string>& applications, const SiteNow& site);

// Healthy, Progressing or Degraded: an Application whose Source has been given this revision.
std::string_view application_verdict(const Json& application, const std::string& revision);

// Why a pod that should run does not; "" if it does, or is merely starting.
std::string pod_trouble(const Json& pod);

}  // namespace skerry::fleet
