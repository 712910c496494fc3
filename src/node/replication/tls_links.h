// TlsLinks: Links over TCP and mutually authenticated TLS 1.3, with one listening port.
//
// Threads: one.
#pragma once

#include <poll.h>

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "lib/base/clock.h"
#include "lib/os/fd.h"
#include "node/replication/identity.h"
#include "node/replication/messages.h"
#include "node/replication/peer_machines.h"

namespace skerry::replication {

// Listens on all addresses of the host.
Result<os::Fd> listen_on_port(uint16_t port);

class TlsLinks final : public Links {
 public:
  // It connects to the port of a copy's address plus `port_offset`.
  TlsLinks(const Identity& identity, PeerMachines& machines, os::Fd listener, uint16_t port_offset, const Clock& clock);
  ~TlsLinks() override;

  LinkId connect(const Copy& to) override;
  void send(LinkId link, const Message& message) override;
  void push() override;
  size_t queued_bytes(LinkId link) const override;
  void close(LinkId link) override;

  // Waits until a connection or one of `others` is ready, and passes on what the connections have received.
  void poll(LinkHandler& handler, std::span<pollfd> others, milliseconds timeout);

 private:
  struct Link;
  Link* find(LinkId link) const;
  LinkId add(os::Fd socket, std::string expected_id);
  void accept();
  void shake_hands(Link& link, const LinkHandler& handler);
  void receive(LinkId id, Link& link, LinkHandler& handler);
  void remove_ended(LinkHandler& handler);

  const Identity& identity_;
  PeerMachines& machines_;
  const os::Fd listener_;
  const uint16_t port_offset_;
  const Clock& clock_;
  std::map<LinkId, std::unique_ptr<Link>> links_;
  LinkId last_id_ = 0;
  std::vector<pollfd> polled_;
};

}  // namespace skerry::replication
