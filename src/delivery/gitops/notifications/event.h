// Event: the result of reconciling an object of Flux, and what an Alert makes of it. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "delivery/gitops/applications/names.h"
#include "kube/api/object.h"
#include "lib/base/clock.h"

namespace skerry::gitops::notifications {

struct Event {
  ObjectId object{};
  std::string uid{};
  bool is_error = false;
  std::string reason{}, message{}, revision{};
  WallTime time{};
  std::map<std::string, std::string> metadata{};
  // Equal for two events that report the same result. It omits the message, whose details differ between attempts.
  std::string fingerprint{};
};

// Returns nothing while the object is suspended, in progress, or waits for another object.
std::optional<Event> event_of(const Json& object, WallTime now);
// The fingerprint of its event, or else that of its last success.
std::string last_fingerprint(const Json& object);

// For a HelmRelease whose chart cannot be fetched: the HelmChart that Flux would have created, and reported that on.
std::optional<api::Meta> failed_chart_of(const Json& object);

// Applies an Alert's severity and patterns, and adds its metadata. Returns nothing if the Alert filters the event out.
std::optional<Event> filter_event(const Json& alert, Event event);
// Reports the first pattern that filter_event() skips.
Status check_alert_patterns(const Json& alert);

}  // namespace skerry::gitops::notifications
