// Proxy: listens, and passes requests on as its setup says, on one thread of its own. For one caller at a time.
#pragma once

#include <map>

#include "http/tls_choice.h"
#include "ingress/backend.h"

namespace skerry::ingress {

class Proxy {
 public:
  static Result<std::unique_ptr<Proxy>> start(const http::ServerTls& own_certificate);
  ~Proxy() { loop_.stop(); }  // closes ports and connections

  // For the requests and handshakes that come from now on. No connection ends for it.
  // Opens the ports of its doors and closes all others. Returns those that cannot be opened, with the reason: the next
  // call tries them again.
  std::map<Port, std::string> set(Setup setup);

 private:
  explicit Proxy(http::SslContext own);

  http::EventLoop loop_;
  Switchboard board_;  // the loop's
  const http::SslContext own_;
  http::ContextByName certificate_for_;
  std::map<Port, int> ports_;  // their descriptors, which the loop owns
};

}  // namespace skerry::ingress
