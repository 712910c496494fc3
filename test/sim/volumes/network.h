// SimulatedLinks: one port of a copy's process, which behaves as TlsLinks does.
//
// Connections are ordered and carry the real wire format. A partition holds messages back until it ends, in one
// direction or in both. A host that loses its power does not close its connections.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "node/replication/messages.h"
#include "sim/volumes/world.h"

namespace skerry::volume_sim {

using replication::LinkId;
class SimulatedLinks;
enum class Port { kData, kHeartbeats };

struct Network {
  World& world;
  std::map<std::string, Host*> hosts{};
  std::map<std::pair<std::string, Port>, SimulatedLinks*> listeners{};
  uint64_t data_messages = 0, written_bytes = 0;  // The second counts the payloads of kWrite.
};

class SimulatedLinks final : public replication::Links {
 public:
  SimulatedLinks(Network& network, Host& host, Port port, std::string id);
  ~SimulatedLinks() override;

  // `after_event` is called whenever poll() would return.
  void listen(replication::LinkHandler& handler, std::function<void()> after_event);
  void break_connections();

  LinkId connect(const replication::Copy& to) override;
  void send(LinkId link, const replication::Message& message) override;
  void push() override;
  size_t queued_bytes(LinkId link) const override;
  void close(LinkId link) override;

 private:
  struct End;
  struct Connection;
  bool runs() const { return port_ == Port::kData ? host_.main_thread_runs() : host_.runs(); }
  LinkId add(const std::shared_ptr<Connection>& connection, int side);
  void shake_hands(LinkId link, Duration deadline);
  void fail(LinkId link);
  void report_closed(LinkId link);

  Network& network_;
  Host& host_;
  const Port port_;
  const std::string id_;
  const size_t socket_buffer_bytes_;
  replication::LinkHandler* handler_ = nullptr;
  std::function<void()> after_event_;
  std::map<LinkId, std::pair<std::shared_ptr<Connection>, int>> links_;  // With the index of this end.
  std::set<LinkId> unreported_;                                          // They have failed.
  LinkId last_id_ = 0;
  const Lifetime lifetime_ = new_lifetime();
};

}  // namespace skerry::volume_sim
