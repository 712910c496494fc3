#include "control/apiserver/review_webhook.h"

#include "lib/base/absence.h"
#include "lib/base/log.h"
#include "lib/base/shutdown.h"
#include "lib/base/thread.h"
#include "lib/crypto/sha256.h"
#include "lib/http/server.h"

namespace skerry::apiserver {
namespace {

constexpr int kMaxReviewCalls = 24, kReviewAttempts = 3;
constexpr size_t kMaxReviewCacheBytes = 1 << 20, kReviewEntryBytes = 128;
constexpr milliseconds kReviewRetryPause{500};

}  // namespace

ReviewWebhook::ReviewWebhook(Kind kind, ReviewWebhookOptions options, const Clock& clock)
    : kind_(kind), options_(std::move(options)), clock_(clock), client_(options_.endpoint.client) {}

std::optional<Json> ReviewWebhook::cached(const std::string& digest) const {
  for (Guarded<Cache>* guarded : {&accepted_, &rejected_}) {
    auto cache = guarded->lock();
    if (const auto found = cache->entries.find(digest);
        found != cache->entries.end() && clock_.mono() < found->second.expires)
      return std::make_optional(json::parse_json(found->second.status).value_or(Json()));
  }
  return std::nullopt;
}

void ReviewWebhook::remember(const std::string& digest, const Json& status) const {
  const bool is_accepted = json::boolean(status, kind_.accepted);
  Entry entry{json::dump(status), clock_.mono() + (is_accepted ? options_.accepted_ttl : options_.rejected_ttl)};
  auto cache = (is_accepted ? accepted_ : rejected_).lock();
  if (cache->bytes > kMaxReviewCacheBytes) *cache = {};
  cache->bytes += entry.status.size() + kReviewEntryBytes;
  cache->entries[digest] = std::move(entry);
}

Result<Json> ReviewWebhook::post(const std::string& body) const {
  http::ClientRequest request{.method = "POST",
                              .url = options_.endpoint.url,
                              .body = make_bytes(body),
                              .timeout = options_.timeout,
                              .max_body_bytes = 1 << 20};
  if (options_.endpoint.credentials) request.headers = TRY(options_.endpoint.credentials());
  request.headers.set("Content-Type", "application/json");
  request.headers.set("Accept", "application/json");
  const std::stop_callback cancel(shutdown_token(), [this] { client_.stop(); });
  const MonoTime deadline = clock_.mono() + options_.timeout;
  for (int attempt = 1;; ++attempt) {
    const http::ClientResponse response = TRY(client_.send(request));
    if (response.status / 100 == 2) {
      const Json answer = json::parse_json(response.body).value_or(Json());
      if (!answer.is_object()) return internal_error("its answer is not a JSON object");
      return Json(json::object_or_empty(json::find(answer, "status")));
    }
    request.timeout = std::chrono::floor<milliseconds>(deadline - clock_.mono()) - kReviewRetryPause;
    if ((response.status != 429 && response.status < 500) || attempt == kReviewAttempts || request.timeout.count() <= 0)
      return internal_error("it answers with HTTP status " + std::to_string(response.status));
    sleep_for(kReviewRetryPause);
  }
}

Result<Json> ReviewWebhook::review(const Json& spec) const {
  const std::string body = json::dump(json::object_of("apiVersion", kind_.group + ("/" + options_.version), "kind",
                                                      kind_.name, "metadata", Json::object(), "spec", spec));
  const std::string digest = crypt::sha256(body);
  if (auto known = cached(digest)) return std::move(*known);

  const Absence absence;
  const bool may_call = ++calls_ <= kMaxReviewCalls && absence.allowed();
  Result<Json> status = may_call ? post(body) : Result<Json>(http::too_many_requests());
  --calls_;
  if (!may_call) return status;
  if (is_failing_.exchange(!status) == status.has_value())
    LOG_WARN("apiserver",
             "the " << kind_.name << " webhook " << (status ? "works again" : "has failed: " + status.error().message));
  // The cause may include the webhook's URL, so only the log has it.
  if (!status) return internal_error(std::string("the ") + kind_.name + " webhook has failed; see the server's log");
  remember(digest, *status);
  return status;
}

}  // namespace skerry::apiserver
