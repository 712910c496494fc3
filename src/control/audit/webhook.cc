#include "control/audit/webhook.h"

#include <memory>

#include "lib/http/retry_after.h"

namespace skerry::audit {
namespace {

// A stop of the server waits for one request at most.
constexpr std::chrono::seconds kToConnect{5}, kToAnswer{10};

Status post_events(http::Client& client, const WebhookOptions& options, std::span<const Bytes> events) {
  http::ClientRequest request;
  request.method = "POST";
  request.url = options.url;
  if (options.credentials) request.headers = TRY(options.credentials());
  request.headers.set("Content-Type", "application/json");
  std::string body = R"({"kind":"EventList","apiVersion":"audit.k8s.io/v1","metadata":{},"items":[)";
  for (const Bytes& event : events) ((body += *event) += ',');
  body.back() = ']';
  request.body = make_bytes(body + "}");
  request.connect_timeout = kToConnect;
  request.timeout = kToAnswer;
  request.max_body_bytes = 1 << 20;
  const http::ClientResponse response = TRY(client.send(request));
  if (response.status >= 200 && response.status < 300) return {};
  const std::string told = options.url + " answers " + std::to_string(response.status);
  if (response.status == 429 || response.status >= 500)
    return http::with_retry_after({Reason::kServiceUnavailable, told}, response.headers);
  return internal_error(told);
}

}  // namespace

Outlet::Sink webhook_sink(WebhookOptions options) {
  auto client = std::make_shared<http::Client>(options.client);
  return [client, options = std::move(options)](std::span<const Bytes> events) {
    return post_events(*client, options, events);
  };
}

}  // namespace skerry::audit
