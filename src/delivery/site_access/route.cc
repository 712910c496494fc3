#include "delivery/site_access/route.h"

#include <sys/socket.h>

#include <cerrno>

#include "control/apiserver/proxy_rules.h"
#include "control/apiserver/route.h"
#include "delivery/fleet/hub/hub.h"
#include "delivery/site_access/policy.h"

namespace skerry::site_access {
namespace {

Error naming_site(const std::string& site, Error error) {
  error.message = "site " + site + ": " + error.message;
  return error;
}

// `get` on sites/proxy grants read access and `create` full access. A rule's resourceNames may list a site by its
// name, or by a label as KEY=VALUE.
Result<Level> authorize_level(const client::RouteCall& call, const std::string& site, const api::Labels& labels,
                              bool only_reads) {
  std::vector<std::string> names{site};
  for (const auto& [key, value] : labels) names.push_back(key + "=" + value);
  api::Request asked;
  asked.gvr = fleet::sites_gvr();
  asked.subresource = "proxy";
  const auto is_granted = [&](api::Verb verb) {
    asked.verb = verb;
    for (const std::string& name : names) {
      asked.name = name;
      if (call.is_allowed(asked)) return true;
    }
    asked.name = site;
    return false;
  };
  const bool is_full = is_granted(api::Verb::kCreate);
  const bool is_reader = !is_full && is_granted(api::Verb::kGet);
  if (is_reader && !only_reads) {
    asked.verb = api::Verb::kCreate;
    asked.name = site;
  }
  Status allowed = call.authorize(asked);  // This is the decision that the audit log records.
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

Status pass_to_site(HubEnd& hub, const client::RouteCall& call) {
  const http::Request& request = call.request;
  const apiserver::Route route = apiserver::parse_route(request.method, request.raw_path, request.query());
  const std::string& name = route.name;
  const std::string target =
      (route.rest.empty() ? "/" : route.rest) + (request.raw_query.empty() ? "" : "?" + request.raw_query);
  const auto site = hub.find_site(name);
  const Level level = TRY(authorize_level(call, name, site ? (*site)->meta().labels : api::Labels(),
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

}  // namespace

client::ApiRoute proxy_route(std::shared_ptr<HubEndSlot> slot) {
  return {.path = "",
          .on_leader = true,
          .serve =
              [slot = std::move(slot)](const client::RouteCall& call) {
                return slot->call([&](HubEnd& hub) { return pass_to_site(hub, call); });
              },
          .proxy_of = fleet::sites_gvr()};
}

}  // namespace skerry::site_access
