// HTTP requests that a connected site sends to its hub's port, on connections of their own.
#pragma once

namespace skerry::fleet {

// A feature adds its own header, with the token from the hub's welcome.
inline constexpr char kSiteNameHeader[] = "Site-Name";
// Requests below this path have a body.
inline constexpr char kTelemetryPath[] = "/telemetry/";

}  // namespace skerry::fleet
