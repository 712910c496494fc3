#include "delivery/site_access/gateway.h"

#include <algorithm>

#include "control/apiserver/aggregation.h"
#include "control/apiserver/proxy_rules.h"
#include "delivery/site_access/policy.h"
#include "kube/auth/bundle.h"
#include "kube/auth/certificates.h"
#include "lib/base/strings.h"

namespace skerry::site_access {
namespace {

std::pair<std::string, std::string> status_body(const Error& error) {
  return {"application/json", json::dump(api::status_json(error)) + "\n"};
}

}  // namespace

Gateway::Gateway(const client::AddOnContext& context, SiteSettings settings)
    : client_(context.client),
      settings_(std::move(settings)),
      tls_dir_(context.server_dir + "/tls"),
      budget_(settings_.open_budget ? settings_.open_budget(context.clock) : nullptr) {}

std::string Gateway::how_to_allow(std::string_view levels) const {
  const std::string setting = "set hub-access to " + std::string(levels) + " on its server";
  if (settings_.level) return "To allow it, " + setting;
  return "To allow it, " + setting + ", or the key level of its ConfigMap kube-system/" + kAccessMap;
}

Result<Level> Gateway::configured_level() const {
  if (settings_.level) return *settings_.level;
  const auto map = client_.get(api::kConfigMaps, "kube-system", kAccessMap);
  if (!map) return map.error().is(Reason::kNotFound) ? Result<Level>(Level::kNone) : map.error();
  const std::string text = json::str((*map)->json(), {"data", "level"});
  if (const auto level = parse_level(trim(text))) return *level;
  return Error(Reason::kForbidden, std::string("the key level of the site's ConfigMap kube-system/") + kAccessMap +
                                       " must be none, read or full, not " + in_quotes(text.substr(0, 40)));
}

Result<Level> Gateway::allowed_level() const {
  const Level level = TRY(configured_level());
  if (level == Level::kNone)
    return Error(Reason::kForbidden, "this site allows no access from the hub. " + how_to_allow("read or full"));
  if (budget_) TRY(budget_->check());
  return level;
}

void Gateway::count(uint64_t bytes) const {
  if (budget_) budget_->count(bytes);
}

void Gateway::serve(const http::Request& request, http::ResponseWriter& writer) const {
  const Status forwarded = forward(request, writer);
  if (forwarded) return;
  auto [type, body] = status_body(forwarded.error());
  writer.send(forwarded.error().http_code(), type, std::move(body));
}

Status Gateway::forward(const http::Request& request, http::ResponseWriter& writer) const {
  const Caller caller = TRY(Caller::parse(request.headers.get(kCallerHeader)));
  const Level level = std::min(TRY(allowed_level()), caller.level);
  if (level == Level::kNone) return Error(Reason::kForbidden, "the hub grants this user no access");
  if (level == Level::kRead && !is_read_request(request.method, request.target))
    return Error(Reason::kForbidden,
                 "this site allows only read access from the hub, which excludes changes, Secrets, exec, attach, "
                 "port-forward and proxies. " +
                     how_to_allow("full"));

  // The files are read each time, because the server renews them.
  http::Upstream api_server{.host = settings_.api_host, .port = settings_.api_port};
  http::ClientTls& tls = api_server.tls.emplace();
  tls.ca_pem = auth::first_certificate(TRY(auth::read_secret_file(tls_dir_ + "/server-ca.crt")));
  tls.cert_pem = TRY(auth::read_secret_file(tls_dir_ + "/client-auth-proxy.crt"));
  tls.key_pem = TRY(auth::read_secret_file(tls_dir_ + "/client-auth-proxy.key"));
  tls.server_name = "kubernetes";
  http::ProxyOptions options{.target = request.target, .error_body = status_body};
  apiserver::leave_out_credentials(request, options);
  options.remove_headers.emplace_back(kCallerHeader);
  const http::Headers identity = TRY(apiserver::remote_user_headers(identity_at_site(caller, level)));
  for (const auto& [name, value] : identity) options.set_headers.add(name, value);
  http::proxy(request, writer, api_server, std::move(options));
  return {};
}

}  // namespace skerry::site_access
