// Neighbours: how a node asks the other nodes of its LAN, and answers them, with or without the server.
//
// Both speak at the node's HTTPS endpoint, below /neighbours/<service>/, and both show the certificate of that
// endpoint. It is not one for clients, so it opens nothing else there. Whom that is believed of: trust.h. That somebody
// is a neighbour says who he is, not what he may have: each service decides that, and what he says is a claim.
//
// Costs nothing until somebody asks. Thread-safe.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "kube/client/object_source.h"
#include "lib/base/executor.h"
#include "lib/base/guarded.h"
#include "lib/http/server.h"
#include "lib/os/fd.h"
#include "node/peers/trust.h"

namespace skerry::neighbours {

struct Question {
  std::string target;            // "<service>/what?x=1"
  std::string body{};            // at most 3 MiB; with one it is a POST
  milliseconds patience{20000};  // how long the other may be silent, once he is reached
};

// Takes the next bytes; an Error ends the transfer.
using Sink = std::function<Status(std::string_view)>;

class Neighbours {
 public:
  // `nodes` is the mirror's, and outlives this.
  Neighbours(std::string own_name, Credentials credentials, client::ObjectSource& nodes, const Clock& clock);
  ~Neighbours();  // stop()
  void renew(Credentials credentials) { *credentials_.lock() = std::move(credentials); }
  // Ends what is under way, in both directions. Before the endpoint is stopped.
  void stop();

  // ---- Asking. These block.

  // The nodes that say they have an address in one of this machine's networks. Those of another site may say that too.
  std::vector<Neighbour> all() const;
  // The body of an answer 200, as it comes; Error for any other, with its code and reason, and for one that is cut.
  // If `to` has no name, any node of the cluster will do there. Returns who has answered.
  Result<std::string> ask(const Neighbour& to, const Question& question, const Sink& sink);
  Result<std::string> ask_text(const Neighbour& to, const Question& question, size_t bound = 1 << 20);
  // Of all() at once; the answers 200. An address that was silent is left out for a minute.
  struct Answer {
    Neighbour from;
    std::string body;
  };
  std::vector<Answer> ask_all(const Question& question, size_t bound = 1 << 20);
  // Calls into the LAN for nodes at addresses that the mirror cannot know, as they have changed while the server was
  // away; ask_all() includes them from now on. Takes 0.6 s. False if that has shown nobody new.
  bool search();

  // ---- Answering.

  struct Asked {
    std::string node;  // who asks: proven, and among the mirror's Nodes
    std::string what;  // the path behind "/neighbours/<service>/", decoded
    const http::Request& request;
  };
  // On one of the endpoint's few threads, so it must not take long: see stream(). An Error is sent as the answer.
  using Service = std::function<Status(const Asked&, http::ResponseWriter&)>;
  void serve(const std::string& service, Service handler);
  // Answers 200 with what `produce` writes, on another thread; the sink waits for a slow reader. After an Error of
  // `produce` the reader sees that the answer was cut. TooManyRequests if there are too many already.
  Status stream(http::ResponseWriter& writer, std::function<Status(const Sink&)> produce);

  // For the endpoint.
  static constexpr std::string_view kPrefix = "/neighbours/";
  Result<std::string> who_asks(const http::Request& request) const;
  void answer(const http::Request& request, http::ResponseWriter& writer);

 private:
  Result<std::string> node_of(const http::PeerCertificate* peer) const;
  Status route(const http::Request& request, http::ResponseWriter& writer);

  const std::string own_name_;
  client::ObjectSource& nodes_;
  const Clock& clock_;
  Guarded<Credentials> credentials_;
  Guarded<std::map<std::string, Service>> services_;
  Guarded<std::map<std::string, MonoTime>> silent_;  // by address: until when
  Guarded<std::vector<std::weak_ptr<http::ResponseStream>>> streams_;
  Guarded<std::vector<Neighbour>> found_;  // by the last search
  os::Fd stopped_;                         // can be read after stop()
  Executor senders_;
};

}  // namespace skerry::neighbours
