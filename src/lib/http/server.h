// Server: HTTP/1.1 over TLS or plain TCP, where an open connection costs no thread.
//
// One thread (the event loop) owns every socket: it accepts, shakes hands, reads and parses requests, and writes
// what others have queued. A complete request (head and body in memory) goes to a small pool, whose threads start
// on demand and call the one handler; before a body is read a gate may ask who sends it. The handler answers through a
// ResponseWriter: with a whole response, with a stream that may live on for days without a thread, or by taking the
// connection over.
//
// Bounds: see ServerOptions. A client that is too slow, too large or malformed gets 408, 413, 431 or 400 and is
// closed. While a request is being answered nothing more is read from its connection, so pipelining is safe.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "lib/base/bytes.h"
#include "lib/base/result.h"
#include "lib/http/byte_stream.h"
#include "lib/http/headers.h"
#include "lib/http/pressure.h"
#include "lib/http/tls.h"

namespace skerry::http {

class EventLoop;

struct Request {
  std::string method{};     // upper case as sent
  std::string target{};     // as sent: "/api/v1/pods?limit=5"
  std::string path{};       // percent-decoded
  std::string raw_path{};   // as sent, before '?'
  std::string raw_query{};  // after '?'
  Headers headers{};
  std::string body{};            // de-chunked; still encoded if Content-Encoding says so
  std::string remote_address{};  // "10.0.0.7:40312"
  std::string local_address{};
  bool tls = false;
  std::shared_ptr<const PeerCertificate> peer;  // null: none presented
  std::shared_ptr<const void> admitted{};       // what gate or handler have found out before; null: nothing
  bool was_deferred = false;

  Query query() const { return Query(raw_query); }
  bool is_upgrade() const { return headers.has_token("Connection", "upgrade") && headers.has("Upgrade"); }
};

// A chunked response that outlives its handler. Thread-safe.
class ResponseStream {
 public:
  virtual ~ResponseStream() = default;  // dropping the last reference does not end the response: call finish()

  // Queues the parts as one chunk without copying them. False if closed, or if more than the bound would wait: a
  // reader that slow is cut off.
  virtual bool write(std::span<const Bytes> parts) = 0;
  bool write(Bytes bytes) { return write(std::span<const Bytes>(&bytes, 1)); }
  bool write(std::string bytes) { return write(make_bytes(std::move(bytes))); }
  virtual size_t pending() const = 0;
  virtual bool closed() const = 0;
  // Blocks until pending() <= bytes or closed; false if closed. Not on the event loop.
  virtual bool wait_pending_at_most(size_t bytes) = 0;

  // Called on the event loop, so they must not block. on_drain: each time everything queued has been written out.
  // on_close: once, when the connection ends (also by finish()); at once (on the loop) if it already has.
  virtual void on_drain(std::function<void()> callback) = 0;
  virtual void on_close(std::function<void()> callback) = 0;

  virtual void finish() = 0;  // ends the response; the connection stays usable for further requests
  virtual void abort() = 0;   // cuts the connection, so that the reader sees an incomplete response
};

class ResponseWriter;

// A request that is answered after its handler has returned, by any one thread. It counts as a running request until
// this is destroyed, and the server's stop() waits for that. Without an answer by then, the client gets 500.
class DeferredResponse {
 public:
  virtual ~DeferredResponse() = default;
  virtual const Request& request() const = 0;
  virtual ResponseWriter& writer() = 0;
  // Instead of an answer: the handler gets the request again, and then cannot defer it.
  virtual void handle_again() = 0;
};

// The answer to one request. Exactly one of send(), stream(), upgrade(), hijack() and defer() is called, by the
// handler, on its thread; if none is, the client gets 500, unless the request has to wait for its turn (take_turn()).
class ResponseWriter {
 public:
  virtual ~ResponseWriter() = default;

  // Sent with whichever of the four comes. Date, Content-Length, Connection and Transfer-Encoding are set by us.
  virtual Headers& headers() = 0;

  // A whole response; the parts are not copied. Compressed with gzip if the client accepts that, the body is over
  // 128 KiB and its type is not compressed already.
  virtual void send(int status, std::string_view content_type, std::vector<Bytes> parts) = 0;
  void send(int status, std::string_view content_type, Bytes body) {
    send(status, content_type, std::vector<Bytes>{std::move(body)});
  }
  void send(int status, std::string_view content_type, std::string body) {
    send(status, content_type, make_bytes(std::move(body)));
  }

  // Sends the head at once and leaves the body to the stream. `max_pending`: what may wait for a slow reader.
  virtual std::shared_ptr<ResponseStream> stream(int status, std::string_view content_type,
                                                 size_t max_pending = 8 << 20) = 0;

  // Sends "101 Switching Protocols" with headers() (the caller sets Upgrade) and hands the connection over.
  virtual std::shared_ptr<ByteStream> upgrade(size_t max_pending = 8 << 20) = 0;
  // Hands the connection over without sending anything.
  virtual std::shared_ptr<ByteStream> hijack(size_t max_pending = 8 << 20) = 0;

  virtual bool can_defer() const { return false; }
  // Only if it can. The result has the headers that were set so far.
  virtual std::unique_ptr<DeferredResponse> defer() { return nullptr; }

  // Who asks, now that it is known. What the connection holds counts for that party; until then it is its address'.
  virtual void belongs_to(const Party&) {}

  // For the handler alone, before it answers: whose turn this request needs, now that it has been looked at
  // (workers.h). kLater: it returns without an answer, and is called again with `admitted` in the request. kRefused:
  // too many wait there. Who has no turns (a server of another kind) says kNow.
  virtual Turn take_turn(const Line&, std::shared_ptr<const void> admitted) {
    (void)admitted;
    return Turn::kNow;
  }

  virtual bool answered() const = 0;
  // The loop that owns this connection; for proxy() and friends.
  virtual const std::shared_ptr<EventLoop>& loop() = 0;
};

using Handler = std::function<void(const Request&, ResponseWriter&)>;
// Decides by a request's head whether its body is read. False: it has answered, and the connection ends.
using Gate = std::function<bool(Request&, ResponseWriter&)>;

struct ServerOptions {
  std::string address = "127.0.0.1";   // numeric IPv4 or IPv6; "::" listens on both families
  uint16_t port = 0;                   // 0: any free one
  std::string unix_path{};             // instead of address and port; mode 0600
  std::optional<ServerTls> tls{};      // none: plain
  size_t max_threads = 8;              // handlers at work at once; beyond them parties take turns (workers.h)
  size_t max_threads_each = SIZE_MAX;  // of them for one party
  // Asked on the loop: whom a client certificate is for, where it is good. Null: that is not asked.
  std::function<std::optional<Party>(const PeerCertificate&)> known{};
  // While all threads are busy a few more work for essential parties, and for requests of which this, asked on the
  // loop, says that they must not wait. Null: for none.
  std::function<bool(const Request&)> urgent{};
  // Asked on a handler's thread before a body is waited for; what has come together with its head needs no asking.
  // Null: everybody's body is read.
  Gate gate{};
  size_t max_connections = 20000;  // then who has most of them loses some, idle ones first
  size_t max_head_bytes = 64 << 10;
  size_t max_body_bytes = 3 << 20;  // as Kubernetes bounds a request
  // Bodies under way, and what waits for slow readers, also in connections that were taken over; of all but the largest
  // (pressure.h). Beyond it who holds most is answered 429 or cut off.
  size_t max_waiting_bytes = 256 << 20;
  std::chrono::seconds handshake_timeout{10};
  std::chrono::seconds head_timeout{20};  // from a request's first byte to the end of its head
  std::chrono::seconds body_timeout{60};
  std::chrono::seconds idle_timeout{180};  // keep-alive
  std::chrono::seconds write_timeout{60};  // a reader that takes nothing for so long
  // Body and type of the answers the server itself gives (400, 408, 413, 431, 500, ...); null: the message as text.
  std::function<std::pair<std::string, std::string>(int status, std::string_view message)>
      error_body{};  // {type, body}
  // Told on the loop when the server itself refuses a request whose head it has read.
  std::function<void(const Request&, int status)> refused{};
};

class Server {
 public:
  // Exceptions of the handler become 500. Long waits belong into streams or threads of the handler's own.
  Server(ServerOptions options, Handler handler);
  ~Server();  // stop()
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // Binds and starts to serve. Fails if the address is taken or the certificate unusable.
  Status start();
  uint16_t port() const;  // after start()

  // New connections get the new certificate and client CA; existing ones stay. Any thread.
  Status reload_tls(const ServerTls& tls);

  // No new connections or requests; running handlers are waited for, then everything open is closed. Idempotent.
  void stop();

  size_t connections() const;  // open now, taken-over ones included
  uint64_t cut_off() const;    // connections that had to make room, ever
  const std::shared_ptr<EventLoop>& loop();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

// "Not Found" for 404; "Unknown" for what HTTP does not name.
std::string_view status_text(int status);
// For who asks for more than there is room for now: 429 and when to come again, in Kubernetes' words.
Error too_many_requests();

}  // namespace skerry::http
