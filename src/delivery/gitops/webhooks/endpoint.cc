#include "delivery/gitops/webhooks/endpoint.h"

#include "delivery/gitops/applications/names.h"
#include "delivery/gitops/sources/sources.h"
#include "delivery/gitops/webhooks/receiver.h"
#include "delivery/gitops/webhooks/signature.h"
#include "lib/base/log.h"

namespace skerry::gitops {
namespace {

constexpr size_t kMaxWebhookBytes = 1 << 20;
// Requests within this time of a fetch share the next one, so that a burst of pushes loses no commit.
constexpr seconds kWebhookPause{2};
// The Secret of the path /hook. It is also that path's key in the queue, where a Receiver's has a slash.
constexpr char kWebhookSecret[] = "gitops-webhook";

Status request_fetch_of_own_sources(client::Client& client, const std::string& request) {
  Json patch;
  patch["metadata"]["annotations"][kSyncRequested] = request;
  const api::List sources = TRY(client.list(sources_gvr(), kAdministratorsNamespace));
  Status outcome;
  for (const api::ObjectPtr& object : sources.items) {
    const Json source = object->json();
    const Json& spec = json::find(source, "spec");
    if (json::boolean(spec, "suspend") || (!spec.contains("git") && object->meta().name != "gitops")) continue;
    const auto asked =
        client.patch(sources_gvr(), kAdministratorsNamespace, object->meta().name, api::PatchType::kMerge, patch);
    if (!asked && !asked.error().is(Reason::kNotFound)) outcome = asked.error();
  }
  return outcome;
}

}  // namespace

void accept_webhook_bodies(http::ServerOptions& options) {
  options.max_body_bytes = kMaxWebhookBytes;
  options.gate = [](http::Request& request, http::ResponseWriter& writer) {
    if (!is_webhook_path(request.path)) writer.send(413, "text/plain", std::string("only /hook accepts a body\n"));
    return !writer.answered();
  };
}

WebhookEndpoint::WebhookEndpoint(client::Client& client, Executor& executor)
    : client_(client), clock_(executor.clock()), controller_("webhooks", *this, executor) {}

void WebhookEndpoint::serve(const http::Request& request, http::ResponseWriter& writer) {
  const Result<std::string> key = accept(request);
  if (key) {
    if (!key->empty()) controller_.enqueue(*key);
    return writer.send(200, "text/plain", std::string(key->empty() ? "the event is ignored\n" : "accepted\n"));
  }
  const int code = key.error().http_code();
  if (code == 429) writer.headers().set("Retry-After", "1");
  if (code >= 500) LOG_WARN("gitops", "cannot check a webhook: " << key.error().message);
  writer.send(code, "text/plain",
              code >= 500 ? "the server cannot check the request now\n" : key.error().message + "\n");
}

// Returns the key to enqueue, if any.
Result<std::string> WebhookEndpoint::accept(const http::Request& request) {
  if (!is_webhook_path(request.path)) return Error(Reason::kNotFound, "send webhooks to /hook");
  if (request.method != "POST") return Error(Reason::kMethodNotAllowed, "use POST");
  const std::string address = request.remote_address.substr(0, request.remote_address.rfind(':'));
  if (const MutexLock lock(mutex_); !limiter_.admit(address, clock_.mono())) return http::too_many_requests();
  if (request.path != "/hook" && request.path != "/hook/") return find_receiver(client_, request);

  const auto secret = client_.get(api::kSecrets, kAdministratorsNamespace, kWebhookSecret);
  if (!secret && !secret.error().is(Reason::kNotFound)) return secret.error();
  if (!secret || !is_authentic_webhook(request.headers, request.body, webhook_token((*secret)->json())))
    return webhook_refusal();
  return std::string(kWebhookSecret);
}

Result<client::Outcome> WebhookEndpoint::reconcile(const client::Key& key) {
  const MonoTime now = clock_.mono();
  std::erase_if(paused_until_, [&](const auto& entry) { return entry.second <= now; });
  if (const auto [entry, is_due] = paused_until_.try_emplace(key, now + kWebhookPause); !is_due)
    return client::Outcome{std::chrono::ceil<milliseconds>(entry->second - now)};
  const std::string request = "webhook-" + format_rfc3339(clock_.now(), 6);
  const Status done =
      key == kWebhookSecret ? request_fetch_of_own_sources(client_, request) : trigger_receiver(client_, key, request);
  // There is no retry, because the Sources still poll.
  if (!done) LOG_WARN("gitops", "the webhook " << key << " could not request a fetch: " << done.error().message);
  return client::Outcome{};
}

}  // namespace skerry::gitops
