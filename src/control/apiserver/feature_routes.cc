#include "control/apiserver/feature_routes.h"

#include <utility>

#include "control/apiserver/aggregation.h"
#include "control/apiserver/authentication.h"
#include "control/apiserver/proxy_rules.h"
#include "lib/http/dial.h"

namespace skerry::apiserver {
namespace {

// Marks a forwarded request, so that two servers that each take the other for the leader do not pass it in circles.
constexpr const char* kForwardedToLeaderHeader = "Skerry-Forwarded-To-Leader";
constexpr seconds kLeaderConnectTimeout{3};

Result<http::ProxyOptions> accounted_proxy_options(const http::Request& request, const Asker& asker) {
  using Kept = std::shared_ptr<const void>;
  Kept memory = TRY(asker.memory.keep_open(cost_to_pass_on(request)));
  http::ProxyOptions options;
  options.keep =
      std::make_shared<std::pair<Kept, Kept>>(std::move(memory), asker.record ? asker.record->hold() : nullptr);
  if (asker.record) options.answered = [record = asker.record](int status) { record->started(status); };
  options.error_body = [](const Error& error) {
    return std::pair<std::string, std::string>("application/json", json::dump(api::status_json(error)) + "\n");
  };
  return options;
}

}  // namespace

const client::ApiRoute* FeatureRoutes::find(const http::Request& request, const Route& route) const {
  for (const client::ApiRoute& feature : options_.routes) {
    const bool matches =
        feature.proxy_of
            ? route.is_resource && route.subresource == "proxy" && route.ns.empty() && route.gvr == *feature.proxy_of
            : !route.is_resource && (request.path == feature.path || request.path.starts_with(feature.path + "/"));
    if (matches) return &feature;
  }
  return nullptr;
}

Result<FeatureRoutes::Outcome> FeatureRoutes::serve(const client::ApiRoute& route, const http::Request& request,
                                                    http::ResponseWriter& writer, const Asker& asker) const {
  if (is_anonymous(asker.user)) return unauthorized();
  if (route.on_leader && options_.leader_url) {
    if (const std::string leader = TRY(options_.leader_url()); !leader.empty()) {
      TRY(forward(leader, request, writer, asker));
      return Outcome::kProxied;
    }
  }
  const auto authorize = [&](api::Request asked, audit::Record* record) {
    asked.user = asker.user;
    return pipeline_.authorize(asked, record);
  };
  Outcome outcome = Outcome::kAnswered;
  TRY(route.serve({.request = request,
                   .writer = writer,
                   .user = asker.user,
                   .authorize = [&](api::Request asked) { return authorize(std::move(asked), asker.record.get()); },
                   .is_allowed = [&](api::Request asked) { return authorize(std::move(asked), nullptr).has_value(); },
                   .proxy_options =
                       [&] {
                         outcome = Outcome::kProxied;
                         return accounted_proxy_options(request, asker);
                       }}));
  return outcome;
}

Status FeatureRoutes::forward(const std::string& leader_url, const http::Request& request, http::ResponseWriter& writer,
                              const Asker& asker) const {
  if (request.headers.has(kForwardedToLeaderHeader))
    return Error(Reason::kServiceUnavailable, "the servers are electing a leader; try again");
  const http::UrlParts url = TRY(http::parse_url(leader_url));
  const auth::KeyPair own = pki_.front_proxy_client();
  http::Upstream leader{.host = url.host, .port = url.port, .connect_timeout = kLeaderConnectTimeout};
  leader.tls = {.ca_pem = pki_.trusted(pki_.server_ca()),
                .cert_pem = own.cert_pem,
                .key_pem = own.key_pem,
                .server_name = "kubernetes"};

  const http::Headers identity = TRY(remote_user_headers(asker.user));
  http::ProxyOptions options = TRY(accounted_proxy_options(request, asker));
  options.target = request.target;
  leave_out_credentials(request, options);
  for (const auto& [name, value] : identity) options.set_headers.add(name, value);
  options.set_headers.set(kForwardedToLeaderHeader, "true");
  options.set_headers.set("Audit-ID", std::string(writer.headers().get("Audit-Id")));
  options.set_headers.set("X-Forwarded-For", request.remote_address.substr(0, request.remote_address.rfind(':')));
  options.map_error = [](Error error) {
    error.message = "cannot forward the request to the server that leads; try again. " + error.message;
    return error;
  };
  http::proxy(request, writer, leader, std::move(options));
  return {};
}

}  // namespace skerry::apiserver
