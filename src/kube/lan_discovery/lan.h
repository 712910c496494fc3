// Asking the LAN who is a server or a node of a cluster, and answering that.
//
// An answer is a hint and no more: anybody on the LAN can make one up. TLS decides who is at the address.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "kube/lan_discovery/packet.h"
#include "lib/base/clock.h"
#include "lib/base/ip_address.h"
#include "lib/base/thread.h"
#include "lib/os/fd.h"

namespace skerry::lan {

inline constexpr uint16_t kPort = 6443;  // UDP
inline constexpr size_t kMaxFound = 64, kMaxFoundPerAddress = 4;

struct Found {
  IpAddress address;
  uint16_t port = 0;
  std::string name, cluster;

  std::string url() const;  // "https://[fd00::7]:6443"
  bool operator==(const Found&) const = default;
};

// Who has this role in the cluster with this id: the SHA-256, in hex, of an authority that it has or had, as tokens
// name it (auth::JoinToken::ca_hash). Empty: in any cluster. Asks on every link but those to pods, by broadcast and by
// IPv6's multicast to all nodes, three times, and blocks for `wait`. In the order of the answers; a machine is there
// once for each of its addresses, this one too.
std::vector<Found> ask(Role role, const std::string& cluster, milliseconds wait = milliseconds(600));

struct Offer {
  Role role = Role::kServer;
  std::vector<std::string> clusters;  // the ids that it answers to; who asks for any is told the first
  uint16_t port = 0;
  std::string name;
};

// What is said to `question`, if anything.
std::optional<Packet> answer_to(const Packet& question, const Offer& offer);

// Silent unless asked, and deaf to whatever a router could have passed on. Several on one machine all hear; where the
// port is somebody else's it hears nothing, which is no error. One thread, which sleeps in poll().
class Responder {
 public:
  static constexpr int kAnswersPerSecond = 50;

  explicit Responder(Offer offer);
  ~Responder();
  void set(Offer offer);

 private:
  void run();
  void hear(int socket);

  Mutex mutex_;
  Offer offer_;
  os::Fd four_, six_, stop_;
  MonoTime second_{};  // the thread's: when the answers began to be counted
  int answers_ = 0;
  Thread thread_;
};

}  // namespace skerry::lan
