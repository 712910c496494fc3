// Proxy: listens, and passes requests on as its setup says, on one thread of its own. For one caller at a time.
#pragma once

#include <map>

#include "lib/os/broker.h"
#include "lib/os/fd.h"
#include "net/ingress/backend.h"

namespace skerry::ingress {

class Reception;

class Proxy {
 public:
  static Result<std::unique_ptr<Proxy>> start(const http::ServerTls& own_certificate, os::Operation log_writer);
  ~Proxy();  // closes ports and connections

  // For the requests and handshakes that come from now on. No connection ends for it.
  void set(Setup setup);
  // The same for some targets of the last setup.
  void set_endpoints(EndpointChanges changes);
  // Also for the connections that there are. Null: there is no mesh.
  void set_mesh(std::shared_ptr<const Mesh> mesh);
  // Serves copies of these sockets, and closes all other ports. A port that is open keeps the socket that it has.
  void set_ports(const std::map<Port, os::Fd>& sockets);

  // Leaves new connections and datagrams to the other process that has the sockets, and asks clients to reconnect. No
  // connection is cut. UDP ports still send replies, until set_ports() closes them.
  void drain();
  bool has_connections();

 private:
  Proxy(http::SslContext own, os::Operation log_writer);
  void add_trusted(Setup& setup);
  void add_log(Setup& setup);

  const os::Operation log_writer_;
  std::shared_ptr<AccessLog> log_;                                     // outlives the wires
  std::map<std::string, std::shared_ptr<const Authorities>> trusted_;  // by their PEM
  http::EventLoop loop_;
  Switchboard board_;                           // the loop's
  const std::shared_ptr<Reception> reception_;  // the same
  struct OpenPort {
    int fd = -1;
    std::shared_ptr<http::EventSource> source;  // the loop's
  };
  std::map<Port, OpenPort> ports_;
};

}  // namespace skerry::ingress
