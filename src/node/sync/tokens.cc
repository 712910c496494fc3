#include "node/sync/tokens.h"

#include <algorithm>
#include <utility>

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "node/common/files.h"

namespace skerry::agent {
namespace {

constexpr auto kLongestUse = std::chrono::hours(24);
constexpr auto kLeastUse = seconds(60);  // however far apart the clocks of several servers are
constexpr auto kClockSet = seconds(60);  // less is how NTP keeps a clock right

std::chrono::nanoseconds wall_ahead(const Clock& clock) {
  return clock.now().time_since_epoch() - clock.mono().time_since_epoch();
}

// How long it is good by its own word, where the server has made it last beyond what was asked ("warnafter"); else 0.
seconds extended_life(std::string_view token) {
  const auto parts = split(token, '.');
  const auto claims = json::parse_json(base64url_decode(parts.size() == 3 ? parts[1] : "").value_or(""));
  if (!claims || json::integer(*claims, {"kubernetes.io", "warnafter"}, 0) == 0) return {};
  const auto time = [&](const char* key) { return std::clamp<int64_t>(json::integer(*claims, key, 0), 0, INT64_MAX); };
  return seconds(std::clamp<int64_t>(time("exp") - time("iat"), 0, UINT32_MAX));
}

std::string pod_of(const std::string& key) { return key.substr(0, key.find('/')); }
std::string token_note(const std::string& key) { return std::string(state_keys::kTokens) + key; }

}  // namespace

TokenRequest token_request(const Json& pod, const Json& projection) {
  const Json& bound = json::find(pod, pod.contains(kTokensOf) ? kTokensOf : "metadata");
  return {.ns = json::str(pod, {"metadata", "namespace"}),
          .service_account = json::str(pod, {"spec", "serviceAccountName"}, "default"),
          .pod_name = json::str(bound, "name"),
          .pod_uid = json::str(bound, "uid"),
          .audience = json::str(projection, "audience"),
          .expiration_s = json::integer(projection, "expirationSeconds", 3600)};
}

Tokens::Tokens(client::Client& uplink, Mirror& mirror, NodeState& state, Executor& executor)
    : uplink_(uplink),
      mirror_(mirror),
      state_(state),
      clock_(executor.clock()),
      controller_("tokens", *this, executor, 3),
      wall_ahead_(wall_ahead(clock_)) {
  for (auto& [key, text] : state_.list(token_note("")))
    if (auto note = json::parse_json(text))
      entries_[key.substr(std::string_view(state_keys::kTokens).size())].token = {
          json::str(*note, "token"), seconds(json::integer(*note, "begin")), seconds(json::integer(*note, "seconds"))};
}

Tokens::~Tokens() { stop(); }

client::Key Tokens::key(const TokenRequest& r) {
  return r.pod_uid + "/" + hex_encode(r.service_account + "\n" + r.audience + "\n" + std::to_string(r.expiration_s));
}

void Tokens::take_over(const std::string& directory) {
  for (auto& uid : list_directory(directory))
    for (auto& name : list_directory(directory + "/" + uid))
      if (auto text = read_file(directory + "/" + uid + "/" + name, 1 << 20); text && !trim(*text).empty()) {
        const client::Key key = uid + "/" + name;
        std::lock_guard l(mutex_);
        entries_[key].token = {std::string(trim(*text)), {}, {}};
        save(key, entries_[key].token);
      }
  state_.flush();
  (void)remove_tree(directory);
}

void Tokens::save(const std::string& key, const Token& token) {
  const Json note = {{"token", token.text}, {"begin", token.begin.count()}, {"seconds", token.life.count()}};
  state_.put(token_note(key), json::dump(note));
}

void Tokens::start() {
  on_return_.emplace(uplink_, [this] { look_again(); });
  controller_.start();
}

void Tokens::stop() {
  on_return_.reset();
  controller_.stop();
}

Result<std::string> Tokens::get(const TokenRequest& request) {
  const client::Key key = this->key(request);
  bool asked;
  Result<std::string> answer = Error(Reason::kServiceUnavailable, "failed to fetch token: waiting for the API server");
  {
    std::lock_guard l(mutex_);
    Entry& entry = entries_[key];
    asked = entry.request.has_value();
    entry.request = request;
    if (!entry.token.text.empty()) {
      answer = entry.token.text;
    } else if (entry.failure) {
      const Reason reason = client::try_later(*entry.failure) ? Reason::kServiceUnavailable : entry.failure->reason;
      answer = Error(reason, "failed to fetch token: " + entry.failure->message);
    }
  }
  if (!asked) controller_.enqueue(key);
  return answer;
}

// Called with mutex_ held. Zero or less: now.
std::chrono::nanoseconds Tokens::until_due(const Entry& entry) const {
  const Token& token = entry.token;
  if (token.text.empty() || !server_ahead_) return {};
  const auto now = clock_.mono().time_since_epoch() + *server_ahead_;
  std::chrono::nanoseconds left =
      token.begin + std::min<std::chrono::nanoseconds>(token.life / 10 * 8, kLongestUse) - now;
  if (now < token.begin - kClockSet) left = {};  // the server's clock was set back: it is not good yet
  if (entry.came) left = std::max<std::chrono::nanoseconds>(left, *entry.came + kLeastUse - clock_.mono());
  return left;
}

Result<client::Outcome> Tokens::reconcile(const client::Key& key) {
  TokenRequest request;
  {
    std::lock_guard l(mutex_);
    auto it = entries_.find(key);
    if (it == entries_.end() || !it->second.request) return client::Outcome{};
    if (auto left = until_due(it->second); left.count() > 0)
      return client::Outcome{.requeue_after = std::chrono::ceil<milliseconds>(left)};
    request = *it->second.request;
  }
  auto token = fetch(request);
  const MonoTime now = clock_.mono();
  client::Outcome outcome;
  bool news = true;
  {
    std::lock_guard l(mutex_);
    auto it = entries_.find(key);
    if (it == entries_.end()) return client::Outcome{};  // the pod has ended meanwhile
    Entry& entry = it->second;
    if (token) {
      learn_time(*token, now);
      entry = {.token = *token, .request = request, .came = now};
      save(key, *token);
      outcome.requeue_after = std::chrono::ceil<milliseconds>(until_due(entry));
    } else {
      const Error& why = token.error();
      const bool later = client::try_later(why), said = entry.failure && entry.failure->message == why.message;
      const bool has_one = !entry.token.text.empty();
      if (!later && !said && has_one)
        LOG_WARN("agent",
                 "pod " << request.ns << "/" << request.pod_name
                        << " keeps its current token because the server did not issue a new one: " << why.message);
      news = !said && !has_one;
      entry.failure = why;
      outcome.requeue_after = entry.retry.next();
      if (later) outcome.requeue_after = std::min<milliseconds>(outcome.requeue_after, seconds(10));
    }
  }
  if (news && changed_) changed_(request.pod_uid);
  return outcome;
}

Result<Tokens::Token> Tokens::fetch(const TokenRequest& request) {
  Json spec = {{"expirationSeconds", request.expiration_s},
               {"boundObjectRef",
                {{"apiVersion", "v1"}, {"kind", "Pod"}, {"name", request.pod_name}, {"uid", request.pod_uid}}}};
  spec["audiences"] = Json::array();
  if (!request.audience.empty()) spec["audiences"].push_back(request.audience);
  const Json answer =
      TRY(uplink_.create_sub(api::kServiceAccounts, request.ns, request.service_account, "token",
                             {{"apiVersion", "authentication.k8s.io/v1"}, {"kind", "TokenRequest"}, {"spec", spec}}))
          ->json();
  const seconds life(std::clamp<int64_t>(json::integer(answer, {"spec", "expirationSeconds"}, request.expiration_s), 0,
                                         UINT32_MAX));  // as granted
  const auto end = parse_rfc3339(json::str(answer, {"status", "expirationTimestamp"}));
  Token token{json::str(answer, {"status", "token"}), {}, life};
  if (token.text.empty() || !end) return internal_error("the server's answer has no token");
  token.begin = std::chrono::floor<seconds>(end->time_since_epoch()) - life;
  token.life = std::max(life, extended_life(token.text));
  return token;
}

// Called with mutex_ held, with a token that has just been made.
void Tokens::learn_time(const Token& token, MonoTime now) {
  const auto ahead = token.begin - now.time_since_epoch();
  const bool news = !server_ahead_ || std::chrono::abs(ahead - *server_ahead_) > kClockSet;
  server_ahead_ = ahead;
  if (!news) return;
  for (auto& [key, entry] : entries_) controller_.enqueue(key);
}

void Tokens::look_again() {
  std::lock_guard l(mutex_);
  for (auto& [key, entry] : entries_) controller_.enqueue(key);
}

void Tokens::check_clock() {
  {
    std::lock_guard l(mutex_);
    const auto ahead = wall_ahead(clock_);
    if (std::chrono::abs(ahead - wall_ahead_) <= kClockSet) return;
    wall_ahead_ = ahead;
    server_ahead_.reset();  // the next token tells
  }
  look_again();
}

void Tokens::lend(std::set<std::string> pod_uids) {
  std::unique_lock l(mutex_);
  if (pod_uids == lent_) return;
  lent_ = std::move(pod_uids);
  const std::set<std::string> uids = std::exchange(to_forget_, {});
  l.unlock();
  // One that is there may run again.
  const std::vector<api::ObjectPtr> pods = mirror_.copies(api::kPods);
  for (const std::string& uid : uids)
    if (std::ranges::none_of(pods, [&](const api::ObjectPtr& pod) { return pod->meta().uid == uid; })) forget_pod(uid);
}

void Tokens::forget_pod(const std::string& pod_uid) {
  std::lock_guard l(mutex_);
  if (lent_.contains(pod_uid)) return (void)to_forget_.insert(pod_uid);
  if (forgotten_) forgotten_(pod_uid);
  std::erase_if(entries_, [&](auto& e) {
    if (pod_of(e.first) != pod_uid) return false;
    state_.erase(token_note(e.first));
    controller_.cancel_timer(e.first);
    return true;
  });
}

void Tokens::retain(const std::vector<std::string>& pod_uids) {
  std::set<std::string> gone;
  {
    std::lock_guard l(mutex_);
    for (auto& [key, entry] : entries_) gone.insert(pod_of(key));
  }
  for (auto& uid : pod_uids) gone.erase(uid);
  for (auto& uid : gone) forget_pod(uid);
}

}  // namespace skerry::agent
