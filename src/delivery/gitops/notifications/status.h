// The status of Flux's Alerts, Providers and Receivers. The Flux dialect writes it.
#pragma once

#include "delivery/gitops/translate/dialect.h"
#include "kube/api/ignored_fields.h"

namespace skerry::gitops::notifications {

inline bool is_notification_kind(std::string_view kind) {
  return kind == "Alert" || kind == "Provider" || kind == "Receiver";
}

void note_ignored_fields(const Json& object, api::IgnoredFields& ignored);
Json notification_status(const Json& object, Lookup& lookup, WallTime now);

}  // namespace skerry::gitops::notifications
