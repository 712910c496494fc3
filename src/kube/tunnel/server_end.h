// ServerEnd: the tunnels that end at this server, and the one place that decides how a node or its pod is reached.
//
// It believes its caller about who asks. Thread-safe, and without a thread: the work is done on the HTTP server's loop.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "lib/base/random.h"
#include "lib/base/result.h"
#include "lib/http/detour.h"
#include "lib/http/server.h"

namespace skerry::tunnel {

struct Destination {
  std::string node;
  std::string address;  // by which the server's own network would lead there
  uint16_t port = 0;
  bool is_endpoint = false;  // the node's own; else a pod
};

struct OtherServer {
  std::string name, address;
  uint16_t port = 0;
};

struct Holdings;

class ServerEnd {
 public:
  // `tls`: how this server and the others know each other, as of now. Both outlive it.
  ServerEnd(std::function<http::ClientTls()> tls, Random& random);
  ~ServerEnd();  // after the loop has stopped

  // Until then there are no detours. `own_node` is the one in this process, if any.
  void start(std::shared_ptr<http::EventLoop> loop, std::string own_node);
  void set_others(std::vector<OtherServer> servers);  // those that serve
  void end_all();
  size_t held() const;

  // Through the node's tunnel, here or at another server; directly if it has none. For whoever does not outlive this.
  http::FindDetour way_to(Destination to) const;

  // Answer kPath for that node, and kThroughPath for another server. An Error has not been answered.
  Status serve_node(const std::string& node, const http::Request& request, http::ResponseWriter& writer);
  Status serve_server(const http::Request& request, http::ResponseWriter& writer);

 private:
  Status open(const std::string& node, http::ResponseWriter& writer);

  Random& random_;
  const std::shared_ptr<Holdings> holdings_;
};

}  // namespace skerry::tunnel
