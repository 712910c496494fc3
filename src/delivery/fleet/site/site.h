// A server as a site: it follows a hub.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "control/admission/pod_security_policy.h"
#include "delivery/fleet/protocol/frames.h"
#include "delivery/fleet/site/crash_logs.h"
#include "delivery/fleet/site/feature.h"
#include "delivery/fleet/site/live_status.h"
#include "delivery/gitops/sources/sources.h"
#include "kube/client/add_on.h"

namespace skerry::fleet {

struct SiteOptions {
  std::string hub{};    // URL
  std::string token{};  // needed until it has registered
  std::string proxy{};
  std::string name{};
  std::string time_zone{}, location{};  // told once, when it registers: "Europe/Oslo", "59.9,10.7"
  seconds heartbeat = kHeartbeat;
  std::string version{};
  admission::PodSecurityOptions pod_security{};
  std::map<std::string, MakeSiteFeature> features{};  // the hub is told their names
  LogFilter log_filter{};                             // without one, reports have no log lines
  std::shared_ptr<LiveStatusSlot> live_status{};
  std::function<Json()> probe_datastore{};  // see health::kDatastorePath
};

// ConfigMaps in kube-system. While the first is there and has a `reason`, the site takes nothing new, at most `until`.
// In the second it tells its own people how it stands with its hub.
inline constexpr char kHoldMap[] = "site-hold", kStatusMap[] = "site-status";
// A key of the second: an Order in JSON with only the site's maintenance windows and time zone. It is absent without
// windows.
inline constexpr char kWindowsKey[] = "maintenanceWindows";

std::unique_ptr<client::AddOn> make_site(client::AddOnContext& context, gitops::Sources& sources, SiteOptions options);

}  // namespace skerry::fleet
