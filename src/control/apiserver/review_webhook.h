// ReviewWebhook: posts TokenReviews or SubjectAccessReviews to another server, and caches its answers.
//
// Thread-safe. A call blocks, and another thread of the caller's pool works meanwhile.
#pragma once

#include <atomic>
#include <optional>
#include <string>
#include <unordered_map>

#include "control/audit/webhook.h"
#include "lib/base/clock.h"
#include "lib/base/guarded.h"
#include "lib/json/json.h"

namespace skerry::apiserver {

struct ReviewWebhookOptions {
  audit::WebhookOptions endpoint{};
  std::string version{};  // v1 or v1beta1
  milliseconds timeout = seconds(30);
  milliseconds accepted_ttl{0}, rejected_ttl{0};
};

class ReviewWebhook {
 public:
  struct Kind {
    const char *group, *name;
    const char* accepted;  // the field of the status
  };

  ReviewWebhook(Kind kind, ReviewWebhookOptions options, const Clock& clock);

  // Returns the status. TooManyRequests means that the webhook was not called. Errors are not cached.
  Result<Json> review(const Json& spec) const;

 private:
  struct Entry {
    std::string status;
    MonoTime expires;
  };
  struct Cache {
    std::unordered_map<std::string, Entry> entries{};  // by the SHA-256 of the request
    size_t bytes = 0;
  };

  std::optional<Json> cached(const std::string& digest) const;
  void remember(const std::string& digest, const Json& status) const;
  Result<Json> post(const std::string& body) const;

  const Kind kind_;
  const ReviewWebhookOptions options_;
  const Clock& clock_;
  mutable http::Client client_;
  mutable std::atomic<int> calls_{0};
  mutable std::atomic<bool> is_failing_{false};
  mutable Guarded<Cache> accepted_, rejected_;  // Wrong tokens must not evict valid ones.
};

}  // namespace skerry::apiserver
