#include "kube/client/tenant_request.h"

#include <algorithm>

#include "kube/client/tenant_calls.h"
#include "lib/base/absence.h"
#include "lib/base/strings.h"
#include "lib/http/dial.h"
#include "lib/http/outbound.h"
#include "lib/http/proxied_host.h"

namespace skerry::client {

Status set_user_header(http::Headers& headers, const std::string& name, std::string_view value) {
  const std::string lower = to_lower(name);
  const bool frames = lower == "content-length" || lower == "transfer-encoding";
  value = trim(value);
  if (frames || !is_qualified_name(name) || std::ranges::any_of(value, [](unsigned char c) { return c < ' '; }))
    return Error(Reason::kInvalid, "the header " + in_quotes(name) + " cannot be sent");
  headers.set(name, std::string(value));
  return {};
}

Result<http::ClientResponse> send_for_namespace(const AddOnContext& context, TenantRequest call,
                                                const std::atomic<bool>& stopped) {
  http::ClientRequest& request = call.request;
  const http::UrlParts url = TRY(http::parse_url(request.url));
  const std::string host = to_lower(url.host), scheme = url.tls ? "https://" : "http://";
  // Put together anew, from a plain host: no other parser is to find another host in it.
  if (host.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_:") != std::string::npos)
    return Error(Reason::kInvalid, in_quotes(host) + " is not a valid host name or address");
  request.url = scheme + url.host_header() + url.target;
  if (!url.user_info.empty()) request.headers.set("Authorization", "Basic " + base64_encode(url.user_info));
  http::ClientOptions options = http::outbound_options();
  options.tls.insecure = call.insecure;

  const Absence away;
  const auto rule = TRY(CallGuard::make(context.client, CallKind::kAnalysis, call.ns, call.by_tenant));
  http::GuardedClient::Guard guard{
      [&](const IpAddress& address) { return rule.may_connect(host, address); },
      [&] { return stopped ? Error(Reason::kServiceUnavailable, "the server is stopping") : Status(); }};
  if (const api::ObjectPtr service = TRY(rule.service_named(host))) {
    const api::Meta& meta = service->meta();
    request.url = scheme + TRY(context.pod_behind(meta.ns, meta.name, std::to_string(url.port))) + url.target;
    if (!request.headers.has("Host")) request.headers.set("Host", url.host_header());
    options.tls.server_name = host;
    options.proxy.clear();
    guard.may_connect = [](const IpAddress&) { return Status(); };
  } else if (!rule.lists_any_host() && !IpAddress::parse(host)) {  // spares the wait for a name server
    return Error(
        Reason::kInvalid,
        in_quotes(host) +
            " is not a Service of this cluster, and not in the namespace's annotation skerry.io/analysis-hosts");
  } else {
    TRY(http::check_route(host, request.url, options, guard));
  }
  return http::GuardedClient().send(options, request, guard, nullptr, nullptr);
}

}  // namespace skerry::client
