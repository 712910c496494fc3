// ServerBeside: how the node in a server's process speaks to that server, which may not be able to serve: its store is
// damaged, its disk full, its certificates are another cluster's, it is cut off from the majority. Meanwhile the node
// speaks to the cluster's other servers, as an agent does. Without any it is as one that is cut off, and runs the pods
// it knows. Thread-safe.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "kube/client/client.h"
#include "kube/client/remote_client.h"
#include "kube/client/server_away.h"
#include "lib/base/guarded.h"
#include "node/join/join.h"

namespace skerry::app {

class ServerBeside final : public client::Client {
 public:
  explicit ServerBeside(const Clock& clock) : clock_(clock) {}

  // Once: it serves, and from now on for as long as this lives.
  void serves(std::unique_ptr<client::Client> server);
  // Whether that server has reached the majority; again and again.
  void note_majority(bool reached);
  // Both are needed for the way to the others, which is made when it is first taken.
  void set_identity(const NodeIdentity& identity);
  void set_servers(const std::vector<std::string>& urls);

  // Is there a server, this or another?
  bool reachable();
  // Whether the other servers reject this node's certificate.
  bool refused();
  // Whatever waits for another server fails now.
  void close();

  Result<api::Response> send(api::Request request) override;
  Result<std::unique_ptr<api::Watch>> watch(api::Request request, api::WatchHandler handler) override;
  void on_return(std::weak_ptr<const std::function<void()>> heard) override { listeners_.add(std::move(heard)); }

 private:
  struct Ways {
    std::unique_ptr<client::Client> own;           // never changes once it is there
    std::unique_ptr<client::RemoteClient> others;  // likewise
    http::ClientTls tls;
    std::vector<std::string> urls;
  };
  Result<client::Client*> server();

  const Clock& clock_;
  std::atomic<bool> cut_off_{false};
  client::ReturnListeners listeners_;
  const std::shared_ptr<const std::function<void()>> others_are_back_ =
      std::make_shared<const std::function<void()>>([this] { listeners_.tell(); });
  Guarded<Ways> ways_;
};

}  // namespace skerry::app
