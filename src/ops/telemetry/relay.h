// The way through the hub: a node posts a batch to its server, which passes it to the hub, which sends it to its
// backend.
//
// Neither stores it, so it leaves the node's queue only when the backend has answered. The body is the batch's zstd
// frames. The hub answers 200 with the Verdict as JSON; any other answer means that the node tries again.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "lib/base/result.h"
#include "lib/http/tls.h"
#include "lib/json/json.h"
#include "ops/telemetry/backend.h"

namespace skerry::telemetry {

// The signal's name follows, on the site's API server and on the hub's port for sites.
inline constexpr char kRelayRoute[] = "/v1-skerry/telemetry";
inline constexpr char kRelayFeature[] = "telemetry", kRelayTokenHeader[] = "Site-Telemetry-Token";

Result<Signal> signal_in_path(const std::string& path);
Json to_json(const Verdict& verdict);

struct ApiServer {
  std::string url{};
  http::ClientTls tls{};
};
// It is called for each request, as the server and the certificate may change.
using FindServer = std::function<Result<ApiServer>()>;
std::unique_ptr<Backend> make_hub_backend(FindServer find_server);

}  // namespace skerry::telemetry
