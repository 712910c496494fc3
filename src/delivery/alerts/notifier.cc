#include "delivery/alerts/notifier.h"

#include <algorithm>

#include "delivery/alerts/payload.h"
#include "delivery/alerts/saved_state.h"
#include "delivery/fleet/protocol/report.h"
#include "delivery/fleet/replication/secret_data.h"
#include "lib/base/log.h"
#include "lib/http/outbound.h"
#include "lib/http/retry_after.h"

namespace skerry::alerts {
namespace {

// Secrets are not watched, so that the hub need not cache them all.
constexpr milliseconds kSecretCheckInterval{30000}, kInvalidCheckInterval{5000};
// After this long, a run saves its progress and looks at the alerts again.
constexpr seconds kSendingSlice{5};
constexpr size_t kMaxResponseBytes = 1 << 20;

std::string without_text(std::string message, const std::string& hidden, const std::string& shown) {
  const size_t at = hidden.empty() ? message.npos : message.find(hidden);
  return at == message.npos ? message : message.replace(at, hidden.size(), shown);
}

// The error quotes neither the URL's path, which may be a credential, nor the response, which may repeat one.
Status post_body(http::Client& http, const Endpoint& endpoint, milliseconds timeout, std::string body) {
  http::ClientRequest request{.method = "POST",
                              .url = endpoint.url,
                              .body = make_bytes(std::move(body)),
                              .connect_timeout = timeout,
                              .timeout = timeout,
                              .max_body_bytes = kMaxResponseBytes};
  request.headers.set("Content-Type", "application/json");
  if (!endpoint.authorization.empty()) request.headers.set("Authorization", endpoint.authorization);
  const auto response = http.send(request);
  if (!response) {
    const std::string message = without_text(response.error().message, endpoint.url, endpoint.origin);
    return Error(response.error().reason, without_text(message, endpoint.client.proxy, "the proxy"));
  }
  if (response->status / 100 == 2) return {};
  Error error(Reason::kServiceUnavailable,
              endpoint.origin + " answered with HTTP status " + std::to_string(response->status));
  error.code = response->status;
  return http::with_retry_after(std::move(error), response->headers);
}

// Without TLS, a status may be the proxy's own.
bool may_be_fault_of_route(const Error& error, const Endpoint& endpoint) {
  return error.code == 0 || (!endpoint.url.starts_with("https:") && (error.code == 403 || error.code >= 500));
}

std::string selector_warning(const api::LabelSelector& selector, const client::Cache& sites) {
  const std::string text = selector.to_string();
  const auto matches = [&](const api::ObjectPtr& site) { return selector.matches(site->meta().labels); };
  return text.empty() || std::ranges::any_of(sites.all(), matches) ? "" : "spec.sites (" + text + ") matches no site";
}

}  // namespace

Result<milliseconds> Notifier::run(const api::ObjectPtr& receiver, const std::shared_ptr<const Alerts>& firing,
                                   bool within_limit) {
  const bool is_new = !dispatcher_ || uid_ != receiver->meta().uid;
  if (is_new) {
    dispatcher_ = TRY(load_dispatcher(client_, receiver.get()));
    uid_ = receiver->meta().uid;
    generation_ = 0;
  }
  const Result<milliseconds> wait =
      within_limit ? notify(*receiver, firing)
                   : Error(Reason::kInvalid, "a hub has at most " + std::to_string(kMaxReceivers) + " receivers");
  std::string state = dispatcher_->has_unsaved_changes() ? dispatcher_->encode() : "";
  dispatcher_->mark_saved();

  const MutexLock lock(mutex_);
  report_.state = !wait ? "Invalid" : failure_.empty() ? "Ready" : "Failing";
  report_.message = fleet::short_line(!wait ? wait.error().message : failure_.empty() ? warning_ : failure_, 400);
  report_.pending = dispatcher_->pending();
  unsaved_.receiver = receiver;
  if (is_new || !state.empty()) unsaved_.state = std::move(state);
  return wait.value_or(kInvalidCheckInterval);
}

Status Notifier::save() {
  MutexLock lock(mutex_);
  const Unsaved unsaved = unsaved_;
  const ReceiverReport report = report_;
  lock.unlock();
  if (!unsaved.receiver) return {};
  const Status saved =
      unsaved.state.empty() ? Status() : save_dispatcher(client_, unsaved.receiver.get(), unsaved.state);
  if (saved) {
    const MutexLock again(mutex_);
    if (unsaved_.state == unsaved.state) unsaved_.state.clear();
  }
  const Status written = write_status(*unsaved.receiver, report);
  return saved ? written : saved;
}

Result<milliseconds> Notifier::notify(const api::Object& receiver, const std::shared_ptr<const Alerts>& firing) {
  const Json object = receiver.json();
  const ReceiverSettings settings = TRY(parse_receiver(object));
  warning_ = selector_warning(settings.routing.sites, sites_);
  const bool has_new_spec = std::exchange(generation_, receiver.meta().generation) != receiver.meta().generation;
  if (has_new_spec) {
    backoff_.reset();
    retry_at_ = {};
    bypasses_proxy_ = false;
    failure_.clear();
  }
  if (std::exchange(firing_, firing) != firing || has_new_spec) {
    for (const LabelMap& group : dispatcher_->due(clock_.now())) dispatcher_->postpone(group);
    dispatcher_->update(settings.routing, *firing, clock_.now());
  }

  const Endpoint endpoint = TRY(read_endpoint(object));
  if (clock_.mono() >= retry_at_) {
    if (const Status sent = send_due(settings, endpoint); !sent) {
      retry_at_ = clock_.mono() + std::max<milliseconds>(backoff_.next(), seconds(sent.error().retry_after_s));
      if (may_be_fault_of_route(sent.error(), endpoint)) bypasses_proxy_ = !bypasses_proxy_;
      const MutexLock lock(mutex_);
      if (!stopped_) failure_ = sent.error().message;
      ++report_.failures;
    }
  }
  const std::optional<WallTime> due = dispatcher_->next_due();
  if (!due) return kSecretCheckInterval;
  const auto wait = std::chrono::ceil<milliseconds>(std::max(*due - clock_.now(), retry_at_ - clock_.mono()));
  return std::clamp(wait, milliseconds(1), kSecretCheckInterval);
}

Result<Endpoint> Notifier::read_endpoint(const Json& receiver) {
  const std::string name = json::str(receiver, {"spec", "secretRef", "name"});
  if (name.empty()) return parse_endpoint(receiver, Json());
  const auto secret = client_.get(api::kSecrets, fleet::kSharedNamespace, name);
  // With Raft, reads also fail while the datastore is unavailable, and that has to be sent.
  if (secret || !secret.error().is(Reason::kServiceUnavailable)) secret_ = secret ? *secret : nullptr;
  if (!secret_ || secret_->meta().name != name)
    return Error(secret.error().reason,
                 "cannot read Secret " + api::make_key(fleet::kSharedNamespace, name) + ": " + secret.error().message);
  return parse_endpoint(receiver, secret_->json());
}

Status Notifier::send_due(const ReceiverSettings& settings, const Endpoint& endpoint) {
  const std::vector<LabelMap> due = dispatcher_->due(clock_.now());
  if (due.empty()) return {};
  http::ClientOptions options = http::outbound_options(endpoint.client);
  if (bypasses_proxy_) options.proxy = endpoint.client.proxy;
  const auto http = std::make_shared<http::Client>(std::move(options));
  {
    const MutexLock lock(mutex_);
    if (stopped_) return {};
    http_ = http;
  }
  const MonoTime end = clock_.mono() + kSendingSlice;
  for (const LabelMap& group : due) {
    if (clock_.mono() > end) break;
    const Notification notification = dispatcher_->begin_attempt(group, clock_.now());
    std::vector<std::string> bodies = request_bodies(settings, notification, clock_.now());
    for (std::string& body : bodies) TRY(post_body(*http, endpoint, settings.timeout, std::move(body)));
    dispatcher_->mark_delivered(group, clock_.now());
    if (bodies.empty()) continue;
    backoff_.reset();
    failure_.clear();
    const MutexLock lock(mutex_);
    ++report_.delivered;
    report_.last_delivery = clock_.now();
  }
  return {};
}

Status Notifier::write_status(const api::Object& receiver, const ReceiverReport& now) {
  const Json object = receiver.json();
  const Json& before = json::find(object, "status");
  // The messages of failures differ in details such as the time taken, which are not worth a write.
  const bool is_same = json::str(before, "state") == now.state &&
                       (now.state == "Failing" || json::str(before, "message") == now.message);
  if (is_same && json::integer(before, "observedGeneration") == receiver.meta().generation) return {};
  if (!now.message.empty()) LOG_WARN("alerts", "AlertReceiver " << receiver.meta().name << ": " << now.message);
  Json patch;
  patch["status"]["state"] = now.state;
  patch["status"]["message"] = now.message.empty() ? Json() : Json(now.message);
  patch["status"]["observedGeneration"] = receiver.meta().generation;
  TRY(client_.patch(receivers_gvr(), "", receiver.meta().name, api::PatchType::kMerge, std::move(patch), "status"));
  return {};
}

ReceiverReport Notifier::report() const {
  const MutexLock lock(mutex_);
  return report_;
}

void Notifier::stop() {
  const MutexLock lock(mutex_);
  stopped_ = true;
  if (const auto http = http_.lock()) http->stop();
}

}  // namespace skerry::alerts
