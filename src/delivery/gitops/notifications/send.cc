#include "delivery/gitops/notifications/send.h"

#include <algorithm>

#include "delivery/gitops/notifications/requests.h"
#include "kube/client/tenant_calls.h"
#include "lib/base/strings.h"
#include "lib/http/dial.h"
#include "lib/http/guarded_client.h"
#include "lib/http/outbound.h"
#include "lib/http/proxied_host.h"
#include "lib/http/retry_after.h"

namespace skerry::gitops::notifications {
namespace {

constexpr size_t kMaxProviderResponse = 256 << 10;

// Flux sends from a pod, where NAME and NAME.NAMESPACE also resolve to Services.
std::string as_service_name(const std::string& host, const std::string& ns) {
  const auto dots = std::ranges::count(host, '.');
  return dots == 0 ? host + "." + ns + ".svc" : dots == 1 ? host + ".svc" : host;
}

void hide_in_message(std::string& message, const std::string& secret) {
  if (secret.size() < 2) return;
  for (size_t at = message.find(secret); at != message.npos; at = message.find(secret, at))
    message.erase(at, secret.size());
}

Result<http::ClientResponse> send_guarded(client::AddOnContext& context, const Provider& provider,
                                          const http::UrlParts& url, http::ClientRequest request,
                                          const std::atomic<bool>& stopped) {
  const std::string host = to_lower(url.host), scheme = url.tls ? "https://" : "http://";
  const auto rules =
      TRY(client::CallGuard::make(context.client, client::CallKind::kSource,
                                  provider.by_tenant ? provider.ns : kAdministratorsNamespace, provider.by_tenant));
  http::GuardedClient::Guard guard{
      [&](const IpAddress& address) { return rules.may_connect(host, address); },
      [&] { return stopped ? Error(Reason::kServiceUnavailable, "the server is stopping") : Status(); }};
  http::ClientOptions options = http::outbound_options(provider.client);
  request.url = scheme + url.host_header() + url.target;
  if (const api::ObjectPtr service = TRY(rules.service_named(as_service_name(host, provider.ns)))) {
    const api::Meta& meta = service->meta();
    request.url = scheme + TRY(context.pod_behind(meta.ns, meta.name, std::to_string(url.port))) + url.target;
    request.headers.set("Host", url.host_header());
    options.tls.server_name = host;
    options.proxy.clear();
    guard.may_connect = [](const IpAddress&) { return Status(); };
  } else {
    TRY(http::check_route(host, request.url, options, guard));
  }
  return http::GuardedClient().send(options, request, guard, nullptr, nullptr);
}

Status check_response(const Provider& provider, const std::string& host, const http::ClientResponse& response) {
  if (response.status / 100 != 2) {
    const bool may_pass = response.status >= 500 || response.status == 408 || response.status == 429;
    return http::with_retry_after({may_pass ? Reason::kServiceUnavailable : Reason::kInvalid,
                                   host + " answered with HTTP status " + std::to_string(response.status)},
                                  response.headers);
  }
  // Slack's API reports failures with the status 200.
  if (provider.type == "slack" && !json::boolean(json::parse_json(response.body).value_or(Json()), "ok", true))
    return Error(Reason::kInvalid, host + " rejected the token, the channel or the message");
  return {};
}

}  // namespace

Status send_event(client::AddOnContext& context, const Provider& provider, const Event& event,
                  const std::atomic<bool>& stopped) {
  http::ClientRequest request = TRY(request_for(provider, event));
  request.timeout = request.connect_timeout = provider.timeout;
  request.max_body_bytes = kMaxProviderResponse;
  const auto url = http::parse_url(request.url);
  // With other characters, curl could find another host in the URL than the one that was checked.
  if (!url || to_lower(url->host).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_:") != std::string::npos)
    return Error(Reason::kInvalid, "the address is not a valid URL");
  const auto response = send_guarded(context, provider, *url, std::move(request), stopped);
  if (response) return check_response(provider, url->host_header(), *response);
  Error error = response.error();
  for (const std::string& secret : {url->target, url->target.substr(0, url->target.find('?')), provider.client.proxy})
    hide_in_message(error.message, secret);
  return error;
}

}  // namespace skerry::gitops::notifications
