#include <doctest/doctest.h>

#include "delivery/gitops/webhooks/request_limiter.h"
#include "delivery/gitops/webhooks/signature.h"

namespace skerry::gitops {

// The signatures were computed with Python's hmac module.
TEST_CASE("webhooks: a signature holds only for its token and its body") {
  const std::string token = "whsec_c2VzYW1l",
                    sha256 = "7beb20d53122784a0cc3f3b1545907bb2c6fd522460e3580c6769f2c079eb3f7";
  const std::pair<std::string, std::string> signatures[] = {
      {"X-Hub-Signature-256", "sha256=" + sha256},
      {"X-Hub-Signature", "sha256=" + sha256},
      {"X-Signature", "sha1=282e72c050f001ef21637b327770d94618c0136f"},
      {"X-Gitea-Signature", sha256},
      {"x-forgejo-signature", sha256},
      {"webhook-signature", "v1,b3RoZXI= v1,aLyEoP+9Ta/OgVDHysu0WAgkpAwpbPgH16TE58660H0="},
  };
  for (const auto& signature : signatures) {
    CAPTURE(signature.first);
    http::Headers headers{signature, {"webhook-id", "7"}, {"webhook-timestamp", "1700000000"}};
    CHECK(is_authentic_webhook(headers, "push", token));
    CHECK_FALSE(is_authentic_webhook(headers, "pull", token));
    CHECK_FALSE(is_authentic_webhook(headers, "push", "whsec_b3RoZXI="));
    for (size_t size = 0; size < signature.second.size(); ++size) {
      headers.set(signature.first, signature.second.substr(0, size));
      CHECK_FALSE(is_authentic_webhook(headers, "push", token));
    }
  }
}

TEST_CASE("webhooks: GitLab's token must be equal and not empty") {
  http::Headers headers;
  CHECK_FALSE(is_authentic_webhook(headers, "", ""));
  headers.set("X-Gitlab-Token", "sesame");
  CHECK(is_authentic_webhook(headers, "", "sesame"));
  CHECK_FALSE(is_authentic_webhook(headers, "", "sesame2"));
}

TEST_CASE("webhooks: an address gets a burst, and then one request a second") {
  RequestLimiter limiter;
  const auto admitted = [&](std::string_view address, int second) {
    int count = 0;
    while (count < 1000 && limiter.admit(address, MonoTime() + seconds(second))) ++count;
    return count;
  };
  CHECK(admitted("192.0.2.1", 5) == 60);
  CHECK(admitted("192.0.2.1", 8) == 3);
  CHECK(admitted("192.0.2.2", 8) + admitted("192.0.2.3", 8) >= 60);
  CHECK(admitted("192.0.2.1", 5000) == 60);
}

}  // namespace skerry::gitops
