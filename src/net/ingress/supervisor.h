// Supervisor: keeps one proxy process of this executable serving, and drains those of other executables.
//
// The node opens the ports, or gets their sockets from the proxy that it finds, and keeps them open too. So a port is
// never closed while one process replaces another, and new connections wait in its backlog. Thread-safe.
#pragma once

#include <map>

#include "kube/api/traffic.h"
#include "lib/http/tls.h"
#include "net/ingress/proxy_process.h"

namespace skerry::ingress {

class Supervisor {
 public:
  // Beyond this number, the oldest draining process is ended.
  static constexpr size_t kMaxDraining = 3;

  struct Update {
    std::string_view rules, secrets, endpoints;  // JSON, as setup_builder.h describes it
    const std::vector<Door>& doors;
    std::string_view mesh = "null";  // JSON, as control_channel.h describes it
  };
  // The ports that cannot be opened, with the reason.
  using Refused = std::map<Port, std::string>;

  // Connects to the processes that are running. `on_failure` asks for another call of serve() or stop_serving().
  Supervisor(ProxyOptions options, std::function<Result<http::ServerTls>()> default_certificate,
             std::function<void()> on_failure);

  bool has_processes() EXCLUDES_LOCK(mutex_);
  // The TCP ports on which Ingresses were served at construction. None if no process is serving now.
  std::optional<std::set<uint16_t>> inherited_ports() EXCLUDES_LOCK(mutex_);
  // Applies to the requests and handshakes that come from now on. Each call tries refused ports again.
  Result<Refused> serve(const Update& update) EXCLUDES_LOCK(mutex_);
  // After a successful serve(): changes the endpoints of some targets, and the mesh unless that is empty, in all
  // processes. After an error, serve() again.
  Status set_endpoints(std::string_view endpoints, std::string_view mesh = "") EXCLUDES_LOCK(mutex_);
  // Ends all processes and closes the ports.
  void stop_serving() EXCLUDES_LOCK(mutex_);
  // Leaves the processes running for the next Skerry.
  void detach() EXCLUDES_LOCK(mutex_);

  // Of all processes together.
  api::RequestCounts requests(const std::string& service, seconds window) EXCLUDES_LOCK(mutex_);

 private:
  void remove_failed() REQUIRES_LOCK(mutex_);
  Refused open_ports(const std::vector<Door>& doors) REQUIRES_LOCK(mutex_);
  Result<os::Fd> inherit_or_open(Port port) REQUIRES_LOCK(mutex_);
  Status configure_current(const Update& update) REQUIRES_LOCK(mutex_);
  void drain_others(const std::string& request) REQUIRES_LOCK(mutex_);

  const ProxyOptions options_;
  const std::function<Result<http::ServerTls>()> default_certificate_;
  const std::function<void()> on_failure_;

  Mutex mutex_;
  std::vector<ProxyProcess::Pointer> processes_ GUARDED_BY(mutex_);  // the oldest first
  ProxyProcess* current_ GUARDED_BY(mutex_) = nullptr;
  std::string rules_digest_ GUARDED_BY(mutex_), secrets_digest_ GUARDED_BY(mutex_);  // of what current_ has
  std::map<Port, os::Fd> sockets_ GUARDED_BY(mutex_);
};

}  // namespace skerry::ingress
