// Door: the port at which sites come in. It has nothing of the API, so it alone need face the world.
//
// Threads: those of an http::Server. A site that waits is a socket on its loop, where its heartbeats end as well.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "delivery/fleet/hub/hub.h"
#include "delivery/fleet/hub/keyring.h"
#include "delivery/fleet/hub/refusals.h"
#include "delivery/fleet/hub/registrar.h"
#include "delivery/fleet/protocol/frames.h"
#include "delivery/fleet/protocol/order.h"
#include "lib/http/server.h"

namespace skerry::fleet {

std::string peer_address(const http::Request& request);  // without the port

// One connection of a site that has shown its key.
struct Visit {
  void send(FrameType type, std::string_view body) { stream->write(encode_frame(type, body)); }
  void refuse(std::string_view why);

  std::shared_ptr<http::ByteStream> stream;
  std::string key_hash;
  std::string address, run;        // for CloneDetector
  std::set<std::string> features;  // SiteOptions::features; empty for a site of an older version
  std::string key_ids;             // TrustedCards::ids() when it connected; likewise
  seconds heartbeat = kHeartbeat;
  std::atomic<MonoTime> heard;
  std::string input;  // the loop's
  // The listener's.
  Occasion occasion;
  bool reported = false;
  Order order;  // the last that was sent
  // A feature sets these in connected() or receive(), by reason. An empty message ends the fault.
  std::map<std::string, std::string> faults;
};
using VisitPtr = std::shared_ptr<Visit>;
using HubFeatures = std::vector<std::unique_ptr<HubFeature>>;

class Door {
 public:
  // Called without frames when a site has come, then with what it says. Must not wait. Nothing more is read from that
  // site until its stream is resumed.
  using Listener = std::function<void(const VisitPtr&, std::vector<Frame>)>;

  Door(client::AddOnContext& context, const HubKeyring& keyring, const HubOptions& options, const HubFeatures& features,
       Listener listener);
  Status listen();
  void open() { open_ = true; }  // until then sites are told to come again
  Status renew_certificate();
  void stop() { server_.stop(); }
  const Refusals& refusals() const { return refusals_; }
  size_t connections() const { return server_.connections(); }

 private:
  Status answer(const http::Request& request, http::ResponseWriter& writer);
  void hear(const VisitPtr& visit, std::string_view bytes);

  const Clock& clock_;
  const HubKeyring& keyring_;
  const HubFeatures& features_;
  const Listener listener_;
  Registrar registrar_;
  Refusals refusals_{clock_};
  std::atomic<bool> open_{false};
  http::Server server_;
};

}  // namespace skerry::fleet
