#include "net/certificates/acme.h"

#include <algorithm>

#include "kube/auth/jwt.h"
#include "kube/auth/openssl.h"
#include "lib/base/strings.h"
#include "lib/crypto/primitives.h"
#include "lib/crypto/sha256.h"
#include "lib/http/retry_after.h"
#include "net/certificates/keys.h"

namespace skerry::issuer {
namespace {

constexpr size_t kLongestAnswer = 128 << 10, kLongestWords = 500;
constexpr int kMostNonces = 20;
constexpr milliseconds kLongestWaiting = seconds(180);  // of one visit, all in all
constexpr std::string_view kProblems = "urn:ietf:params:acme:error:";

Error acme_error(std::string message) { return {Reason::kServiceUnavailable, std::move(message)}; }

// "badNonce: ...", of a problem document (RFC 7807).
Error problem_of(const Json& problem, const std::string& otherwise) {
  std::string type = json::str(problem, "type", otherwise);
  if (type.starts_with(kProblems)) type.erase(0, kProblems.size());
  return acme_error((type + ": " + json::str(problem, "detail", "no reason is given")).substr(0, kLongestWords));
}

bool is_problem(const Error& error, const std::string& type) { return error.message.starts_with(type + ":"); }

// JWS in its flat form, still without a signature, and the text to sign.
std::pair<Json, std::string> envelope(const Json& header, const std::string& payload) {
  const std::string head = base64url_encode(json::dump(header)), body = base64url_encode(payload);
  Json jws;
  jws["protected"] = head;
  jws["payload"] = body;
  return {std::move(jws), head + "." + body};
}

}  // namespace

Result<Acme::Reply> Acme::send(http::ClientRequest request) {
  if (!request.url.starts_with("https://")) return acme_error("the ACME directory has a URL that is not https://");
  request.timeout = seconds(30);
  request.max_body_bytes = kLongestAnswer;
  Reply reply{TRY(means_.send(request)), {}};
  const http::Headers& headers = reply.raw.headers;
  if (headers.has("Replay-Nonce")) nonce_ = headers.get("Replay-Nonce");
  if (const auto date = http::parse_http_date(headers.get("Date"))) time_ = date;
  reply.body = json::parse_json(reply.raw.body).value_or(Json());
  if (reply.raw.status / 100 == 2) return reply;
  Error error = problem_of(reply.body, "HTTP " + std::to_string(reply.raw.status));
  error.retry_after_s = static_cast<int>(http::retry_after(headers).count());
  if (error.retry_after_s == 0 && reply.raw.status == 429) error.retry_after_s = 3600;
  return error;
}

Result<std::string> Acme::sign(const std::string& url, const std::string& payload) {
  if (nonce_.empty()) (void)TRY(send({.method = "HEAD", .url = json::str(directory_, "newNonce")}));
  Json header;
  header["alg"] = "ES256";
  header["nonce"] = std::exchange(nonce_, "");
  header["url"] = url;
  if (account_.empty()) header["jwk"] = public_key_;
  else header["kid"] = account_;
  auto [jws, text] = envelope(header, payload);
  const auth::KeyPtr key = TRY(auth::parse_private_key(account_key_));
  jws["signature"] = base64url_encode(TRY(auth::sign_es256(key.get(), text)));
  return json::dump(jws);
}

Result<Acme::Reply> Acme::post(const std::string& url, const Json& payload) {
  for (int tries = 1;; tries++) {
    http::ClientRequest request{.method = "POST", .url = url};
    request.headers.add("Content-Type", "application/jose+json");
    request.body = make_bytes(TRY(sign(url, payload.is_null() ? "" : json::dump(payload))));
    auto reply = send(std::move(request));
    if (reply || tries == kMostNonces || !is_problem(reply.error(), "badNonce")) return reply;
  }
}

Result<Json> Acme::once_not(const std::string& url, std::string_view status) {
  for (milliseconds pause(100);; pause = std::min<milliseconds>(2 * pause, seconds(5))) {
    Reply reply = TRY(post(url));
    if (json::str(reply.body, "status") != status) return std::move(reply.body);
    const milliseconds delay = std::max<milliseconds>(pause, http::retry_after(reply.raw.headers));
    if ((waited_ += delay) > kLongestWaiting) return acme_error("the order is still " + std::string(status));
    TRY(means_.wait(delay));
  }
}

Status Acme::open() {
  const auto keys = TRY(auth::JwtKey::from_pem(account_key_));
  if (keys[0].algorithm() != "ES256") return acme_error("the ACME account key is not a P-256 key");
  const Json all = keys[0].public_jwk();
  for (const char* field : {"crv", "kty", "x", "y"}) public_key_[field] = json::str(all, field);  // RFC 7638
  directory_ = TRY(send({.url = settings_.directory})).body;
  if (json::str(directory_, "newOrder").empty()) return acme_error(settings_.directory + " is not an ACME directory");
  return find_account();
}

// It is asked for first, as a binding may be good for one registration only.
Status Acme::find_account() {
  const std::string url = json::str(directory_, "newAccount");
  Json known, fresh;
  known["onlyReturnExisting"] = true;
  auto reply = post(url, known);
  if (!reply && is_problem(reply.error(), "accountDoesNotExist")) {
    fresh["termsOfServiceAgreed"] = true;
    if (!settings_.email.empty()) fresh["contact"].push_back("mailto:" + settings_.email);
    if (!settings_.key_id.empty()) {
      Json header;
      header["alg"] = "HS256";
      header["kid"] = settings_.key_id;
      header["url"] = url;
      auto [jws, text] = envelope(header, json::dump(public_key_));
      jws["signature"] = base64url_encode(crypt::hmac_sha256(settings_.mac_key, text));
      fresh["externalAccountBinding"] = std::move(jws);
    }
    reply = post(url, fresh);
  }
  if (!reply) return reply.error();
  account_ = reply->raw.headers.get("Location");
  if (account_.empty()) return acme_error("the ACME server returned no account URL");
  return {};
}

Status Acme::authorize(const Json& order, const std::vector<std::string>& hosts) {
  const auto urls = json::strings(json::find(order, "authorizations"));
  if (urls.size() > hosts.size()) return acme_error("the order has more authorizations than names");
  const std::string thumbprint = base64url_encode(crypt::sha256(json::dump(public_key_)));
  std::vector<Challenge> challenges;
  std::vector<std::string> open, triggers;
  for (const std::string& url : urls) {
    const Json authorization = TRY(post(url)).body;
    if (json::str(authorization, "status") == "valid") continue;
    const std::string host = json::str(authorization, {"identifier", "value"});
    if (std::ranges::count(hosts, host) == 0) return acme_error("the order has a name that was not asked for");
    const Json* offer = nullptr;
    for (const Json& one : json::list_of(authorization, "challenges"))
      if (json::str(one, "type") == settings_.challenge && is_challenge_token(json::str(one, "token"))) offer = &one;
    if (!offer) return acme_error(settings_.challenge + " is not offered for " + host);
    challenges.push_back({settings_.challenge, host, json::str(*offer, "token"), thumbprint});
    if (json::str(*offer, "status") == "pending") triggers.push_back(json::str(*offer, "url"));
    open.push_back(url);
  }
  if (open.empty()) return {};
  TRY(means_.present(challenges));
  for (const std::string& url : triggers) (void)TRY(post(url, Json::object()));
  for (size_t i = 0; i < open.size(); i++) {
    const Json authorization = TRY(once_not(open[i], "pending"));
    if (json::str(authorization, "status") == "valid") continue;
    Json problem;
    for (const Json& one : json::list_of(authorization, "challenges"))
      if (!json::find(one, "error").is_null()) problem = json::find(one, "error");
    return acme_error(challenges[i].host + " was not validated: " + problem_of(problem, "invalid").message);
  }
  return {};
}

Result<auth::KeyPair> Acme::order(const std::vector<std::string>& hosts) {
  Json asked, finish;
  for (const std::string& host : hosts) {
    Json& identifier = asked["identifiers"].emplace_back();
    identifier["type"] = "dns";
    identifier["value"] = host;
  }
  const Reply made = TRY(post(json::str(directory_, "newOrder"), asked));
  const std::string url(made.raw.headers.get("Location"));
  TRY(authorize(made.body, hosts));
  const Json ready = TRY(once_not(url, "pending"));
  if (json::str(ready, "status") != "ready") return problem_of(json::find(ready, "error"), "the order is not ready");

  auth::KeyPair pair;
  pair.key_pem = TRY(auth::make_private_key());
  finish["csr"] = base64url_encode(TRY(signing_request(pair.key_pem, hosts)));
  (void)TRY(post(json::str(made.body, "finalize"), finish));
  const Json done = TRY(once_not(url, "processing"));
  if (json::str(done, "status") != "valid") return problem_of(json::find(done, "error"), "the order has failed");
  pair.cert_pem = TRY(post(json::str(done, "certificate"))).raw.body;
  if (const auto fits = certificate_for(pair, hosts); !fits)
    return acme_error("the issued certificate cannot be used: " + fits.error().message);
  return pair;
}

}  // namespace skerry::issuer
