// Reception: a new connection, until it is known whom it is for: PROXY header, ClientHello, handshake. Then it is
// handed to the wire that speaks HTTP, or to a relay. The loop's thread only.
//
// Handshakes cost a hundred times what a request does. They wait in a queue, in which clients' addresses take turns,
// and get half of the loop's time at most while others want it.
#pragma once

#include "lib/http/handshake_queue.h"
#include "net/ingress/backend.h"
#include "net/ingress/client_tls.h"
#include "net/ingress/proxy_protocol.h"

namespace skerry::ingress {

class Arrival;

class Reception final : public http::EventSource, public std::enable_shared_from_this<Reception> {
 public:
  Reception(Switchboard& board, http::SslContext own_certificate) : board_(board), tls_(std::move(own_certificate)) {}

  void take(http::Transport transport, const Ends& ends);
  void on_stop() override { stopped_ = true; }  // a line that never ends would keep the loop from ending

 private:
  friend class Arrival;
  void wake();
  void leave_queue(Arrival& arrival);
  void wake_when_window_opens();
  void on_wake() override;
  void on_ready(uint32_t) override {}

  Switchboard& board_;
  ClientTls tls_;
  http::HandshakeQueue queue_;
  bool has_alarm_ = false;
  bool stopped_ = false;
};

}  // namespace skerry::ingress
