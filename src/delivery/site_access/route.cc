#include "delivery/site_access/route.h"

#include <sys/socket.h>

#include <cerrno>

#include "control/apiserver/proxy_rules.h"
#include "control/apiserver/route.h"
#include "control/apiserver/warnings.h"
#include "delivery/fleet/hub/hub.h"
#include "delivery/fleet/hub/site_rights.h"
#include "delivery/site_access/policy.h"

namespace skerry::site_access {
namespace {

Error naming_site(const std::string& site, Error error) {
  error.message = "site " + site + ": " + error.message;
  return error;
}

bool is_discovery(const apiserver::Route& route) {
  return route.rest == "/api" || route.rest == "/apis" || route.rest == "/version";
}

// Stock kubectl, Helm and k9s begin with such a request, and discard the Status that it fails with. They do show a
// Warning header, and the body of a 403 if it is plain text.
bool is_client_go_discovery(const http::Request& request, const apiserver::Route& route) {
  return is_discovery(route) && request.query().has("timeout");
}

std::pair<std::string, std::string> plain_error_body(const Error& error) {
  return {"text/plain; charset=utf-8", error.message + "\n"};
}

// `get` on sites/proxy grants read access and `create` full access.
Result<Level> authorize_level(const client::RouteCall& call, const std::string& site, const api::Labels& labels,
                              bool only_reads) {
  const auto proxy_access = [&](api::Verb verb) {
    api::Request request;
    request.verb = verb;
    request.gvr = fleet::sites_gvr();
    request.name = site;
    request.subresource = "proxy";
    return request;
  };
  const api::Request writing = proxy_access(api::Verb::kCreate), reading = proxy_access(api::Verb::kGet);
  const auto full = fleet::allowed_for_site(call, writing, site, labels);
  const auto read = full ? std::nullopt : fleet::allowed_for_site(call, reading, site, labels);
  const bool is_full = full.has_value(), is_reader = read.has_value();
  // This is the decision that the audit log records.
  Status allowed = call.authorize(full.value_or(is_reader && !only_reads ? writing : read.value_or(reading)));
  if (allowed) return is_full ? Level::kFull : Level::kRead;
  if (is_reader)
    allowed.error().message +=
        ". Changes, Secrets, exec, attach, port-forward and proxies need a role such as skerry:site-operator";
  return allowed.error();
}

http::ProxyOptions with_site_filters(http::ProxyOptions options, const std::string& site, const std::string& audit_id,
                                     const ExchangePtr& exchange) {
  options.map_error = [site, exchange](const Error&) {
    return naming_site(site, exchange->failure.lock()->value_or(
                                 Error(Reason::kServiceUnavailable, "the connection ended without a valid response")));
  };
  options.filter_head = [site, audit_id, exchange](http::ResponseHead& head) -> Status {
    exchange->has_response = true;
    if (const Status safe = sanitize_response(head); !safe) return naming_site(site, safe.error());
    head.headers.set("Audit-Id", audit_id);
    return {};
  };
  return options;
}

Status pass_to_site(HubEnd& hub, const client::RouteCall& call, const apiserver::Route& route) {
  const http::Request& request = call.request;
  const std::string& name = route.name;
  const std::string target =
      (route.rest.empty() ? "/" : route.rest) + (request.raw_query.empty() ? "" : "?" + request.raw_query);
  const auto site = hub.find_site(name);
  const Level level = TRY(authorize_level(call, name, site ? (*site)->meta().labels.items() : api::Labels(),
                                          is_read_request(request.method, target)));
  if (!site) return site.error();  // Only an authorized user learns that.

  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends) != 0)
    return errno_error("socketpair", errno);
  os::Fd near(ends[0]);
  const auto exchange = std::make_shared<Exchange>();
  exchange->socket.reset(ends[1]);
  const std::string audit_id(call.writer.headers().get("Audit-Id"));
  http::ProxyOptions options = with_site_filters(TRY(call.proxy_options()), name, audit_id, exchange);
  if (const Status sent = hub.send(name, exchange); !sent) return naming_site(name, sent.error());

  if (is_client_go_discovery(request, route)) options.error_body = plain_error_body;
  options.target = target;
  options.host_header = "kubernetes";
  apiserver::leave_out_credentials(request, options);
  options.set_headers.set(kCallerHeader, Caller{call.user.name, call.user.groups, level}.encode());
  options.set_headers.set("Audit-ID", audit_id);
  std::string sources(request.headers.get("X-Forwarded-For"));
  sources += (sources.empty() ? "" : ", ") + request.remote_address.substr(0, request.remote_address.rfind(':'));
  options.set_headers.set("X-Forwarded-For", sources);
  const http::Upstream upstream{.unix_path = "tunnel",  // only a name, because there always is a detour
                                .detour = [&near](milliseconds) { return http::Detour{near.release()}; }};
  http::proxy(request, call.writer, upstream, std::move(options));
  return {};
}

Status serve_proxy(HubEndSlot& slot, const client::RouteCall& call) {
  const http::Request& request = call.request;
  const apiserver::Route route = apiserver::parse_route(request.method, request.raw_path, request.query());
  Status passed = slot.call([&](HubEnd& hub) { return pass_to_site(hub, call, route); });
  if (passed) return {};
  // Every kubectl takes a 404 in discovery for a server without resource types.
  if (is_client_go_discovery(request, route) || (is_discovery(route) && passed.error().is(Reason::kNotFound)))
    call.writer.headers().add("Warning", apiserver::warning_header(passed.error().message));
  return passed;
}

}  // namespace

client::ApiRoute proxy_route(std::shared_ptr<HubEndSlot> slot) {
  return {.path = "",
          .on_leader = true,
          .serve = [slot = std::move(slot)](const client::RouteCall& call) { return serve_proxy(*slot, call); },
          .proxy_of = fleet::sites_gvr()};
}

}  // namespace skerry::site_access
