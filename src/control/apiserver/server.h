// Server: the HTTPS front of the API, everything kubectl sees.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "control/apiserver/front_proxy.h"
#include "kube/api/cluster_config.h"
#include "kube/api/request.h"
#include "kube/api/version.h"
#include "kube/auth/pki.h"
#include "kube/auth/tokens.h"
#include "kube/client/api_route.h"
#include "lib/base/clock.h"
#include "lib/base/executor.h"
#include "lib/base/ip_address.h"
#include "lib/base/random.h"
#include "lib/base/result.h"
#include "lib/http/server.h"
#include "lib/json/json.h"

namespace skerry::apiserver {

class BearerTokens;
class Pipeline;

struct ServerOptions {
  std::string bind_address = "0.0.0.0";
  uint16_t port = 6443;  // 0: any free one
  std::string git_version = std::string(api::kKubernetesVersion);
  std::string git_commit;
  std::string build_date;
  api::ClusterConfig cluster;
  std::string join_secret;    // the permanent one, of join tokens "...::node:<secret>"; empty: none
  std::string server_secret;  // with which servers join (control/cluster/shared_files.h), and nodes too; empty: none
  FrontProxyOptions front_proxy;
  std::string own_node;            // the node in the server's process; nobody joins by its name. Empty: none
  milliseconds node_grace{50000};  // for how long a node may be silent: its heartbeats are paced by that
  // Paths below /v1-skerry/ of the server's own, for whom roles let there: what GET answers (null is handed in), and
  // POST of an object.
  std::map<std::string, std::function<Result<Json>(const Json& body)>> commands;
  std::vector<client::ApiRoute> routes;
  // For ApiRoute::on_leader: the URL of the server that leads, or "" for this one. Null: this is the only server.
  std::function<Result<std::string>()> leader_url;
  // Answers everybody's GET of /ui and below; `may` tells what the API would allow who asks. Null: there is no page.
  std::function<Status(const http::Request&, http::ResponseWriter&, const std::function<Status(api::Request)>& may)>
      page;
  // Answers a node at /v1-skerry/differences and below (node/images/difference_maker.h). Null: this server makes none.
  std::function<Status(const std::string& node, const http::Request&, http::ResponseWriter&)> differences;
  // Requests at work at once, each on a thread that is started when needed and kept; further ones take turns.
  size_t max_threads = 32;
  // What this process may use. A sixteenth each is for requests at work, for what waits for slow clients, and for
  // connections; who has most of it is answered 429 first, or loses connections.
  uint64_t memory_bytes = 1 << 30;
};

// A named condition of /readyz and /livez: an Error says what is wrong.
struct HealthCheck {
  std::string name;
  std::function<Status()> check;
  bool live = false;  // also part of /livez
};

class Server {
 public:
  // All of them outlive the server.
  struct Parts {
    Pipeline& pipeline;
    const auth::Pki& pki;
    const auth::TokenSigner& signer;
    const BearerTokens& tokens;
    Executor& executor;
    const Clock& clock;
    Random& random;
  };
  Server(ServerOptions options, Parts parts);
  ~Server();  // stop()

  // Before start(). What is given here is appended to /metrics (Prometheus text) and checked by /readyz.
  void add_metrics(std::function<std::string()> text);
  void add_health_check(HealthCheck check);

  // Listens and serves. Fails where the address cannot be bound.
  Status start();
  // Ends watches, finishes requests in flight, closes connections. Idempotent.
  void stop();
  uint16_t port() const;
  // After the serving certificate was renewed.
  Status reload_certificate(const auth::KeyPair& serving);

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace skerry::apiserver
