// What a site decides by itself. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "delivery/fleet/protocol/order.h"
#include "kube/api/object.h"

namespace skerry::fleet {

struct Delay {
  std::string why{};  // "": there is none
  std::optional<WallTime> until{};
};

// The site's own "not now", from the data of its ConfigMap. An end that cannot be read is none.
Delay own_hold(const Json& data, WallTime now);
// The same from the result of reading the ConfigMap. Only NotFound means that there is none.
Result<Delay> hold_in(const Result<api::ObjectPtr>& config_map, WallTime now);

struct SiteNow {
  std::vector<std::string> applications{};  // that it has from the hub
  Delay hold{};
  bool degraded = false;
  WallTime time{};
  int64_t last_made = 0;  // of the order that it has taken
  std::string former{};   // the tree that it ran before
  Order settled{};        // the oldest to which the order in question may roll it back
};
// When the order's next maintenance window opens, unless one is open.
std::optional<WallTime> closed_window(const Order& order, WallTime now);
// Before it takes a tree with these applications.
Delay delay_of(const Order& order, const std::vector<std::string>& applications, const SiteNow& site);

// Healthy, Progressing or Degraded: an Application whose Source has been given this revision.
std::string_view application_verdict(const Json& application, const std::string& revision);

// The label of the Applications and Sources that came from the hub.
inline constexpr char kFromHub[] = "skerry.io/from-hub";

// The state of one of the hub's applications.
struct InstalledApplication {
  std::string name{}, revision{};
  std::string_view state{};  // Healthy, Progressing or Degraded
  std::string phase{}, message{};
  std::string cause{};           // gitops::Health::reason
  bool is_about_health = false;  // its objects were accepted, but are not healthy or were not in time
  bool is_untranslated = false;  // Its definition is refused, for example because a repository does not exist.

  // It does not try again unless it is asked to.
  bool has_failed() const;
  // It has failed because an image could not be downloaded.
  bool lacks_image() const;
};
// The report's `health` and `applications`.
Json summarize_applications(const std::vector<InstalledApplication>& applications);
// Whether some are degraded, and a node that is down could explain them all: pods are missing, but none is at fault.
bool may_be_due_to_node(const std::vector<InstalledApplication>& applications);

}  // namespace skerry::fleet
