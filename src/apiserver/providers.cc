#include "apiserver/providers.h"

#include "base/backoff.h"
#include "base/executor.h"
#include "base/guarded.h"
#include "base/log.h"
#include "http/client.h"
#include "http/dial.h"

namespace skerry::apiserver {
namespace {

constexpr size_t kMostAnswer = 1 << 20;
constexpr int kMostRedirects = 5;
constexpr seconds kPatience{10}, kKeep{3600};
constexpr seconds kFirstRetry{10}, kLastRetry{300};
constexpr seconds kBetweenLooks{10};  // however many tokens name unknown keys

Result<Json> get_json(http::Client& client, const std::string& url) {
  http::ClientRequest request;
  request.url = url;
  request.timeout = request.connect_timeout = kPatience;
  request.max_body_bytes = kMostAnswer;
  http::ClientResponse answer = TRY(client.send(request));
  // Never to plain HTTP, where anybody on the way could put in his own keys.
  for (int hops = 0; answer.status / 100 == 3 && hops < kMostRedirects; ++hops) {
    std::string next(answer.headers.get("Location"));
    if (next.starts_with('/')) next.insert(0, "https://" + TRY(http::parse_url(request.url)).host_header());
    if (!next.starts_with("https://")) break;
    request.url = std::move(next);
    answer = TRY(client.send(request));
  }
  if (answer.status != 200)
    return Error(Reason::kServiceUnavailable, url + " answers " + std::to_string(answer.status));
  auto value = json::parse_json(answer.body);
  if (!value) return Error(Reason::kServiceUnavailable, url + " answers no JSON");
  return value;
}

}  // namespace

struct Providers::Provider {
  Provider(auth::JwtAuthenticator a) : who(std::move(a)), client({.tls = {.ca_pem = who.ca_pem()}}) {}

  Result<std::vector<auth::JwtKey>> fetch() {
    const Json about = TRY(get_json(client, who.discovery_url()));
    if (json::str(about, "issuer") != who.issuer())
      return Error(Reason::kServiceUnavailable,
                   who.discovery_url() + " speaks for \"" + json::str(about, "issuer") + "\"");
    const std::string url = json::str(about, "jwks_uri");
    if (!url.starts_with("https://"))
      return Error(Reason::kServiceUnavailable, who.discovery_url() + " names no place for keys that can be trusted");
    auto keys = auth::JwtKey::from_key_set(TRY(get_json(client, url)));
    if (keys.empty()) return Error(Reason::kServiceUnavailable, url + " has no keys");
    return keys;
  }

  const auth::JwtAuthenticator who;
  http::Client client;
  struct Known {
    std::shared_ptr<const std::vector<auth::JwtKey>> keys;  // null: none yet
    MonoTime looked{};
    bool hurried = false;  // a token has asked for a look, which has not ended yet
    Backoff retry{kFirstRetry, kLastRetry};
    Executor::TimerId next = 0;
  };
  Guarded<Known> known;
};

struct Providers::Fetcher {
  explicit Fetcher(const Clock& clock) : executor(1, clock, "oidc") {}

  void look_after(Provider& p, milliseconds delay) {
    auto known = p.known.lock();
    if (known->next != 0) executor.cancel(known->next);
    known->next = executor.post_after(delay, [this, &p] { look(p); });
  }

  void look(Provider& p) {
    auto keys = p.fetch();
    milliseconds next = kKeep;
    {
      auto known = p.known.lock();
      known->looked = executor.clock().mono();
      known->hurried = false;
      if (keys) {
        if (!known->keys) LOG_INFO("apiserver", "tokens of " << p.who.issuer() << " are taken");
        known->keys = std::make_shared<const std::vector<auth::JwtKey>>(std::move(*keys));
        known->retry.reset();
      } else {
        LOG_WARN("apiserver", "the keys of " << p.who.issuer() << ": " << keys.error().message
                                             << (known->keys ? "; those it had stay good" : ""));
        next = known->retry.next();
      }
    }
    look_after(p, next);
  }

  Executor executor;
};

Providers::Providers(std::vector<auth::JwtAuthenticator> providers, const Clock& clock) : clock_(clock) {
  for (auto& provider : providers) providers_.push_back(std::make_unique<Provider>(std::move(provider)));
  if (providers_.empty()) return;
  fetcher_ = std::make_unique<Fetcher>(clock);
  for (auto& provider : providers_) fetcher_->look_after(*provider, seconds(0));
}

Providers::~Providers() {
  for (auto& provider : providers_) provider->client.stop();
  if (fetcher_) fetcher_->executor.stop();
}

Result<api::UserInfo> Providers::authenticate(const auth::Jwt& token) const {
  const std::string issuer = token.issuer();
  for (const auto& provider : providers_) {
    if (provider->who.issuer() != issuer) continue;
    auto [keys, looked] = provider->known.with([](auto& known) { return std::pair(known.keys, known.looked); });
    Result<api::UserInfo> user =
        keys ? provider->who.authenticate(token, *keys, clock_)
             : Error(Reason::kUnauthorized, "oidc: the keys of " + issuer + " are not known yet");
    const std::string id = json::str(token.header, "kid");
    const bool is_new = !keys || std::none_of(keys->begin(), keys->end(), [&](auto& key) { return key.id() == id; });
    if (!user && is_new && clock_.mono() - looked > kBetweenLooks &&
        !std::exchange(provider->known.lock()->hurried, true))
      fetcher_->look_after(*provider, seconds(0));
    return user;
  }
  return Error(Reason::kUnauthorized, "no provider is known as \"" + issuer + "\"");
}

}  // namespace skerry::apiserver
