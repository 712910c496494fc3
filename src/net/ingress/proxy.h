// Proxy: listens, and passes requests on as its setup says, on one thread of its own. For one caller at a time.
#pragma once

#include <map>

#include "net/ingress/backend.h"

namespace skerry::ingress {

class Reception;

class Proxy {
 public:
  static Result<std::unique_ptr<Proxy>> start(const http::ServerTls& own_certificate, std::string access_log_file);
  ~Proxy();  // closes ports and connections

  // For the requests and handshakes that come from now on. No connection ends for it.
  // Opens the ports of its doors and closes all others. Returns those that cannot be opened, with the reason: the next
  // call tries them again.
  std::map<Port, std::string> set(Setup setup);

 private:
  Proxy(http::SslContext own, std::string access_log_file);
  void add_trusted(Setup& setup);
  void add_log(Setup& setup);

  const std::string log_file_;
  std::shared_ptr<AccessLog> log_;                                     // outlives the wires
  std::map<std::string, std::shared_ptr<const Authorities>> trusted_;  // by their PEM
  http::EventLoop loop_;
  Switchboard board_;                                         // the loop's
  const std::shared_ptr<Reception> reception_;                // the same
  std::map<Port, std::shared_ptr<http::EventSource>> ports_;  // the same, but not the map
};

}  // namespace skerry::ingress
