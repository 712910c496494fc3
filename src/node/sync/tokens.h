// Tokens: service account tokens for the pods of this node, by TokenRequest.
//
// A pod's pass gets what is known and never waits. All else happens on the uplink's executor: a token is fetched when a
// pass has asked for it, and renewed at 80 % of its life (or after 24 hours; a pod's usual one says an hour but is good
// for a year); the pod is woken when there is another. Tokens stand in the mirror's file. One that has expired serves
// until it can be replaced: without a server it is as good as any, and pods start with it.
//
// They end by the server's clock, not by this machine's, which may be wrong. Each new token says what time it is there.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kube/client/controller.h"
#include "kube/client/server_away.h"
#include "lib/base/clock.h"
#include "lib/base/result.h"
#include "lib/base/thread.h"
#include "node/sync/mirror.h"
#include "node/sync/node_state.h"

namespace skerry::agent {

struct TokenRequest {
  std::string ns, service_account, pod_name, pod_uid;
  std::string audience;  // empty: the API server's own
  int64_t expiration_s = 3600;
};

// For a serviceAccountToken projection of that pod.
TokenRequest token_request(const Json& pod, const Json& projection);
// Beside "spec" in a pod of the node's own, where none of the API can have it: name and uid of whose tokens it gets.
inline constexpr const char* kTokensOf = "tokensOf";

class Tokens final : public client::Reconciler {
 public:
  // What is given outlives it; the executor may block on the uplink.
  Tokens(client::Client& uplink, Mirror& mirror, NodeState& state, Executor& executor);
  ~Tokens() override;  // stop()

  // Called with a pod's uid when get() has another answer for it; must only note it. Before start().
  void on_change(std::function<void(const std::string& pod_uid)> handler) { changed_ = std::move(handler); }
  // Called, with a lock held, when the credentials of a pod are no longer needed or lent. Before start().
  void on_forget(std::function<void(const std::string& pod_uid)> handler) { forgotten_ = std::move(handler); }
  // Before start(): tokens that an earlier version kept as files, <directory>/<pod uid>/<name>.
  void take_over(const std::string& directory);
  void start();
  void stop();

  // At once. ServiceUnavailable: not known yet.
  Result<std::string> get(const TokenRequest& request);
  // Once in a while: was this machine's clock set? Its own server may go by it.
  void check_clock();
  // The tokens of these pods serve others, too, and are not forgotten meanwhile.
  void lend(std::set<std::string> pod_uids);
  void forget_pod(const std::string& pod_uid);
  // Forgets what belongs to no pod given.
  void retain(const std::vector<std::string>& pod_uids);

  // Fetches one token if it is due. Blocks on the uplink.
  Result<client::Outcome> reconcile(const client::Key& key) override;
  static client::Key key(const TokenRequest& request);

 private:
  struct Token {
    std::string text;            // empty: none yet
    std::chrono::seconds begin;  // since 1970, by the server's clock
    std::chrono::seconds life;
  };
  struct Entry {
    Token token{};
    std::optional<TokenRequest> request;  // once a pass has asked, in this life of the agent
    std::optional<MonoTime> came;         // likewise
    std::optional<Error> failure{};       // of the last try
    Backoff retry{milliseconds(250), std::chrono::minutes(5)};
  };
  void save(const std::string& key, const Token& token);
  Result<Token> fetch(const TokenRequest& request);
  std::chrono::nanoseconds until_due(const Entry& entry) const;
  void learn_time(const Token& token, MonoTime now);
  void look_again();

  client::Client& uplink_;
  Mirror& mirror_;
  NodeState& state_;
  const Clock& clock_;
  std::function<void(const std::string&)> changed_, forgotten_;
  client::Controller controller_;
  std::optional<client::OnReturn> on_return_;

  Mutex mutex_;                           // guards all below
  std::map<std::string, Entry> entries_;  // by key(): "<pod uid>/..."
  std::set<std::string> lent_, to_forget_;
  // How far a clock is ahead of our monotonic one: the server's (unless it is not known), and this machine's.
  std::optional<std::chrono::nanoseconds> server_ahead_;
  std::chrono::nanoseconds wall_ahead_;
};

}  // namespace skerry::agent
