#include "control/apiserver/providers.h"

#include <map>

#include "lib/base/absence.h"
#include "lib/base/backoff.h"
#include "lib/base/executor.h"
#include "lib/base/log.h"
#include "lib/base/thread.h"
#include "lib/http/client.h"
#include "lib/http/dial.h"
#include "lib/http/outbound.h"

namespace skerry::apiserver {
namespace {

constexpr size_t kMostAnswer = 1 << 20;
constexpr int kMostRedirects = 5;
constexpr seconds kPatience{10}, kKeep{3600};
constexpr seconds kFirstRetry{10}, kLastRetry{300};
// Tokens that no known key verifies cause at most kFetchBurst fetches at once, and then one per kFetchInterval.
constexpr int kFetchBurst = 3;
constexpr seconds kFetchInterval{5};
constexpr seconds kSameKeyInterval{10};  // so that one client with a stale token cannot use up that allowance
constexpr seconds kMaxKeyWait{5};
constexpr int kMaxKeyWaiters = 64;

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

// Identifies the missing key: by its ID, or by the token if the provider uses no IDs or reuses them.
std::string key_hint(const auth::Jwt& token, const std::vector<auth::JwtKey>* keys) {
  const std::string id = json::str(token.header, "kid");
  const bool is_new = !keys || std::ranges::none_of(*keys, [&](const auth::JwtKey& key) { return key.id() == id; });
  return !id.empty() && is_new ? id : token.signature;
}

}  // namespace

struct Providers::Provider {
  Provider(auth::JwtAuthenticator a)
      : who(std::move(a)), client(http::outbound_options({.tls = {.ca_pem = who.ca_pem()}})) {}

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

  Mutex mutex;  // guards all below
  ConditionVariable fetched;
  std::shared_ptr<const std::vector<auth::JwtKey>> keys;  // null: none yet
  uint64_t started = 0, finished = 0;                     // counts of fetches
  uint64_t wanted = 0;                                    // the highest fetch that a token has asked for
  MonoTime allowance_full_at{};
  struct Lookup {
    MonoTime at;
    uint64_t fetch;
  };
  std::map<std::string, Lookup> lookups;  // by key_hint(); only those that caused a fetch
  int waiters = 0;
  Backoff retry{kFirstRetry, kLastRetry};
  Executor::TimerId timer = 0;
};

struct Providers::Fetcher {
  Fetcher(size_t providers, const Clock& clock) : executor(providers, clock, "oidc") {}

  // With the provider's mutex held.
  void fetch_after(Provider& p, milliseconds delay) {
    if (p.timer != 0) executor.cancel(p.timer);
    p.timer = executor.post_after(delay, [this, &p, number = p.started + 1] { fetch(p, number); });
  }

  // A timer that is already due cannot be cancelled, so two may ask for the same fetch.
  void fetch(Provider& p, uint64_t number) {
    std::unique_lock lock(p.mutex);
    if (p.started >= number) return;
    ++p.started;
    lock.unlock();
    auto keys = p.fetch();
    lock.lock();
    ++p.finished;
    milliseconds next = kKeep;
    if (keys) {
      if (!p.keys) LOG_INFO("apiserver", "tokens of " << p.who.issuer() << " are taken");
      p.keys = std::make_shared<const std::vector<auth::JwtKey>>(std::move(*keys));
      p.retry.reset();
    } else {
      LOG_WARN("apiserver", "cannot fetch the keys of " << p.who.issuer() << ": " << keys.error().message
                                                        << (p.keys ? "; its previous keys remain valid" : ""));
      next = p.retry.next();
    }
    fetch_after(p, p.wanted > p.finished ? milliseconds(0) : next);
    p.fetched.notify_all();
  }

  // Returns the number of the fetch that shows whether the provider has this key. With the provider's mutex held.
  uint64_t ask_for_key(Provider& p, const std::string& hint) {
    const MonoTime now = executor.clock().mono();
    std::erase_if(p.lookups, [&](const auto& one) { return now - one.second.at > kSameKeyInterval; });
    if (const auto known = p.lookups.find(hint); known != p.lookups.end()) return known->second.fetch;
    if (p.wanted > p.started) return p.wanted;
    const MonoTime full_at = std::max(p.allowance_full_at, now) + kFetchInterval;
    if (full_at - now > kFetchBurst * kFetchInterval) return p.started;
    p.allowance_full_at = full_at;
    p.wanted = p.started + 1;  // one that runs already may have read the keys before they were rotated
    p.lookups[hint] = {now, p.wanted};
    if (p.started == p.finished) fetch_after(p, milliseconds(0));
    return p.wanted;
  }

  // Returns the newest keys, after a fetch if the rate limit allows one.
  std::shared_ptr<const std::vector<auth::JwtKey>> refreshed_keys(Provider& p, const std::string& hint) {
    const Absence absence;
    std::unique_lock lock(p.mutex);
    const uint64_t fetch = ask_for_key(p, hint);
    if (absence.allowed() && p.waiters < kMaxKeyWaiters) {
      ++p.waiters;
      p.fetched.wait_for(lock, kMaxKeyWait, [&] { return p.finished >= fetch; });
      --p.waiters;
    }
    return p.keys;
  }

  Executor executor;
};

Providers::Providers(std::vector<auth::JwtAuthenticator> providers, const Clock& clock) : clock_(clock) {
  for (auto& provider : providers) providers_.push_back(std::make_unique<Provider>(std::move(provider)));
  if (providers_.empty()) return;
  fetcher_ = std::make_unique<Fetcher>(providers_.size(), clock);
  for (auto& provider : providers_) {
    const std::lock_guard lock(provider->mutex);
    fetcher_->fetch_after(*provider, seconds(0));
  }
}

Providers::~Providers() {
  for (auto& provider : providers_) provider->client.stop();
  if (fetcher_) fetcher_->executor.stop();
}

Result<api::UserInfo> Providers::authenticate(const auth::Jwt& token) const {
  const std::string issuer = token.issuer();
  for (const auto& provider : providers_) {
    if (provider->who.issuer() != issuer) continue;
    std::unique_lock lock(provider->mutex);
    auto keys = provider->keys;
    lock.unlock();
    if (keys) {
      auto user = provider->who.authenticate(token, *keys, clock_);
      if (user || !user.error().message.ends_with("failed to verify signature")) return user;
    }
    // No key makes an expired token valid.
    const auto now = std::chrono::floor<seconds>(clock_.now().time_since_epoch()).count();
    if (auth::time_claim(token.claims, "exp").value_or(0) >= now)
      keys = fetcher_->refreshed_keys(*provider, key_hint(token, keys.get()));
    if (!keys) return Error(Reason::kUnauthorized, "oidc: the keys of " + issuer + " are not known yet");
    return provider->who.authenticate(token, *keys, clock_);
  }
  return Error(Reason::kUnauthorized, "no provider is known as \"" + issuer + "\"");
}

}  // namespace skerry::apiserver
