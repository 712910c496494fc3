// Client: HTTP requests of ours to others, on libcurl; blocking, or many at once on one connection.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "lib/base/bytes.h"
#include "lib/base/result.h"
#include "lib/http/detour.h"
#include "lib/http/headers.h"
#include "lib/http/tls.h"

namespace skerry::http {

struct ClientRequest {
  std::string method = "GET";
  std::string url{};  // absolute: "https://10.0.0.1:6443/readyz"
  Headers headers{};  // Accept-Encoding: gzip is asked for and undone by us
  Bytes body{};       // null: none
  std::chrono::milliseconds connect_timeout{10000};
  std::chrono::milliseconds timeout{60000};  // of the whole exchange; 0: none (streams)
  // A transfer slower than 1 byte/s for this long is given up; 0: never.
  std::chrono::seconds stall_timeout{0};
  // A connection on which the peer's machine has acknowledged nothing of what was sent for this long is given up,
  // however long the exchange may take: a link that drops packets is noticed; 0: the kernel's own patience, about a
  // quarter of an hour.
  std::chrono::milliseconds silence_timeout{0};
  bool new_connection = false;        // does not use one that is there
  size_t max_body_bytes = 256 << 20;  // of the response; Error when it is larger
  bool follow_redirects = false;      // at most 10; Authorization is not sent to another host
  FindDetour detour{};                // to the URL's host
};

struct ClientResponse {
  int status = 0;
  Headers headers{};   // of the last response
  std::string body{};  // empty if it went to a callback
};

struct ClientOptions {
  ClientTls tls{};
  std::string bearer_token{};  // sent with each request that has no Authorization of its own
  std::string user_agent = "skerry";
  std::string unix_path{};  // connect here whatever the URL's host says
  // "http://", "https://" (its certificate is checked against tls.ca_pem) or "socks5://" and [user:password@]host:port;
  // empty: none (the environment is not looked at).
  std::string proxy{};
  bool http2 = false;  // where the server offers it
  size_t max_idle_connections = 8;
  std::chrono::seconds keep_alive{60};  // of silence, until the kernel asks whether the other end is still there
  // For Client and GuardedClient. See outbound_options().
  bool retries = false, is_metered = false;
};

// Thread-safe; blocks. Connections are kept and reused. An Error means no complete response came (ServiceUnavailable:
// could not connect or was cut; Timeout; the message says what); every HTTP status is a ClientResponse.
class Client {
 public:
  explicit Client(ClientOptions options = {});
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  Result<ClientResponse> send(const ClientRequest& request);

  // The body goes to on_chunk as it arrives; false from it ends the transfer with an Error of Reason kUnknown
  // ("stopped by the receiver"). on_head (may be null) sees status and headers before; false likewise.
  using OnHead = std::function<bool(const ClientResponse&)>;
  using OnChunk = std::function<bool(std::string_view)>;
  Result<ClientResponse> send(const ClientRequest& request, const OnHead& on_head, const OnChunk& on_chunk);

  // Whatever runs ends with ServiceUnavailable within a second or so, and what comes later at once.
  void stop();

  // For later requests: a renewed certificate or token.
  void set_tls(ClientTls tls);
  void set_bearer_token(std::string token);

  // Later requests make new connections: what is kept may lead nowhere.
  void forget_connections();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

// Many requests and long responses (watches) at once, on one connection where the server speaks HTTP/2, and otherwise
// on one for each. One thread, which starts with the first, moves the bytes; a few others call the callbacks, so that
// one that takes long delays nobody else. A stream whose callbacks are some 32 MB behind ends.
class StreamClient {
 public:
  explicit StreamClient(ClientOptions options = {});
  ~StreamClient();  // cancels all
  StreamClient(const StreamClient&) = delete;
  StreamClient& operator=(const StreamClient&) = delete;

  // Blocks; else like Client::send().
  Result<ClientResponse> send(ClientRequest request);

  // The callbacks of one stream come one at a time, on threads of the client's.
  struct Callbacks {
    std::function<void(const ClientResponse&)>
        on_head{};  // status and headers, before anything of the body; may be null
    std::function<void(std::string_view)> on_chunk{};
    // Once and last, also after a failure to connect: the response (with status; body empty) or the Error.
    // Not called after the handle's destructor or cancel() has returned.
    std::function<void(Result<ClientResponse>)> on_end{};
  };

  class Handle {
   public:
    virtual ~Handle() = default;  // cancel()
    // No callback runs any more when it returns; called inside a callback of the same client, it does not wait.
    virtual void cancel() = 0;
  };

  // request.timeout 0 is usual. max_body_bytes is not applied.
  std::unique_ptr<Handle> start(ClientRequest request, Callbacks callbacks);

  void set_tls(ClientTls tls);
  void set_bearer_token(std::string token);

  // Whatever runs ends with ServiceUnavailable, soon; what comes later makes a new connection.
  void forget_connections();
  // The same, but nothing makes a connection any more.
  void close();

  // Of all its connections so far, both ways, as whole IP packets.
  uint64_t wire_bytes() const;

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;  // shared with the handles
};

}  // namespace skerry::http
