// RemoteClient: client::Client over HTTPS.
//
// All requests and watches share one connection (HTTP/2); with a server that does not know it each has its own. While
// the server cannot be reached (link.h) requests fail at once, and watches have ended: nobody waits on a connection
// that leads nowhere. Of several servers it goes on with another (server_choice.h), but repeats no request there.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "kube/client/client.h"
#include "lib/base/clock.h"
#include "lib/http/client.h"
#include "lib/http/tls.h"

namespace skerry::client {

struct RemoteOptions {
  std::string server;        // "https://10.0.0.1:6443", may have a path prefix
  http::ClientTls tls;       // CA, client certificate
  std::string bearer_token;  // empty: none
  std::string user_agent = "skerry";
  milliseconds connect_timeout{5000};
  milliseconds timeout{30000};         // of one request
  milliseconds silence_timeout{5000};  // without any packet in answer to ours, until the link counts as broken
  // A node's, whose link may be paid for by the byte: watches stand for days, and while nothing is asked of the server
  // nothing is sent but beat().
  bool thrifty = false;
  milliseconds beat_every{0};  // 0: as the server says
  // A server that is away is knocked at each second for so long, and then ever more seldom, up to this pause.
  milliseconds eager_for = milliseconds::max(), longest_pause{15000};
  WallTime built{};  // of this executable: a clock that is behind it is wrong
};

// Pure: where a certificate "is not yet valid" and our clock is behind `built`, the error says that the clock is wrong.
Error blame_clock(Error error, WallTime now, WallTime built);

class RemoteClient final : public Client {
 public:
  RemoteClient(RemoteOptions options, const Clock& clock);
  ~RemoteClient() override;  // watches must have been destroyed before

  Result<api::Response> send(api::Request request) override;
  // The server ends a watch after 5 to 10 minutes unless options.timeout_s says otherwise.
  Result<std::unique_ptr<api::Watch>> watch(api::Request request, api::WatchHandler handler) override;

  // What is no request of the API's, on the same connection: request.url is a path. Does not wait. An Error while the
  // server cannot be reached.
  Result<std::unique_ptr<http::StreamClient::Handle>> start(http::ClientRequest request,
                                                            http::StreamClient::Callbacks callbacks);

  void on_return(std::weak_ptr<const std::function<void()>> heard) override;

  // A node's heartbeat (kube/api/heartbeat.h). When the next one is due.
  Result<milliseconds> beat();
  // For how long the server may say nothing while all is well: until the answer to the next heartbeat.
  milliseconds usual_silence() const;
  // To and from the servers so far, as whole IP packets.
  uint64_t wire_bytes() const;

  // For later requests: a renewed certificate or token.
  void set_tls(http::ClientTls tls);
  void set_bearer_token(std::string token);

  // The cluster's servers, which are believed by the same authority. That of the options is one of them in any case.
  void set_servers(const std::vector<std::string>& urls);
  // Where else one of them may be. Tried only while the one in use is away.
  void set_spare_servers(const std::vector<std::string>& urls);
  std::vector<std::string> servers() const;  // the one in use first

  // Lets go of all connections; the next request, and each watch, makes another.
  void forget_connections();
  // Whatever waits for the server fails now, and so does all that comes later.
  void close();

  // False from a request that found no way to the server until it answers again.
  bool reachable() const;
  // Does the server not take us for whom our certificate or token says (401)? As of its last answer.
  bool refused() const;
  // What the server has said with its last watch (kube/api/node_terms.h); empty: nothing.
  std::string node_terms() const;
  // When the server last answered anything; none before the first time.
  std::optional<MonoTime> last_answer() const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace skerry::client
