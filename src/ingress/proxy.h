// Proxy: listens, and passes requests on as its setup says, on one thread of its own. For one caller at a time.
#pragma once

#include <set>

#include "http/tls_choice.h"
#include "ingress/backend.h"

namespace skerry::ingress {

class Proxy {
 public:
  static Result<std::unique_ptr<Proxy>> start(const http::ServerTls& own_certificate);
  ~Proxy() { loop_.stop(); }  // closes ports and connections

  // For the requests and handshakes that come from now on. No connection ends for it.
  void set(Setup setup);
  // On all addresses, unless it does already.
  Status listen(uint16_t port, bool tls);

 private:
  explicit Proxy(http::SslContext own);

  http::EventLoop loop_;
  Switchboard board_;  // the loop's
  const http::SslContext own_;
  http::ContextByName certificate_for_;
  std::set<uint16_t> ports_;
};

}  // namespace skerry::ingress
