// Acme: one visit to a directory of RFC 8555: its account, and an order from the names to the certificate.
//
// One thread; it blocks. An Error has the server's own words, and its Retry-After.
#pragma once

#include <functional>
#include <optional>

#include "kube/auth/certificates.h"
#include "lib/http/client.h"
#include "net/certificates/challenge.h"
#include "net/certificates/settings.h"

namespace skerry::issuer {

class Acme {
 public:
  struct Means {
    std::function<Result<http::ClientResponse>(const http::ClientRequest&)> send;
    std::function<Status(milliseconds)> wait;                      // an Error ends the visit
    std::function<Status(const std::vector<Challenge>&)> present;  // returns when they are answered
  };
  Acme(const IssuerSettings& settings, std::string account_key, Means means)
      : settings_(settings), account_key_(std::move(account_key)), means_(std::move(means)) {}

  // Reads the directory and finds the account, or makes it. It costs nothing of what is limited.
  Status open();
  std::optional<WallTime> time() const { return time_; }  // the server's, at its last answer
  Result<auth::KeyPair> order(const std::vector<std::string>& hosts);

 private:
  struct Reply {
    http::ClientResponse raw;
    Json body;
  };
  Result<Reply> send(http::ClientRequest request);
  Result<std::string> sign(const std::string& url, const std::string& payload);
  Result<Reply> post(const std::string& url, const Json& payload = {});  // null: POST-as-GET
  Result<Json> once_not(const std::string& url, std::string_view status);
  Status find_account();
  Status authorize(const Json& order, const std::vector<std::string>& hosts);

  const IssuerSettings& settings_;
  const std::string account_key_;
  const Means means_;
  Json directory_, public_key_;
  std::string nonce_, account_;
  std::optional<WallTime> time_;
  milliseconds waited_{0};
};

}  // namespace skerry::issuer
