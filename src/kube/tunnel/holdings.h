// Holdings: what a ServerEnd and its searches share. Internal to tunnel.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "kube/tunnel/held_tunnel.h"
#include "kube/tunnel/server_end.h"
#include "lib/base/guarded.h"

namespace skerry::tunnel {

struct Holdings {
  struct Held {
    std::string id;
    std::shared_ptr<HeldTunnel> tunnel;  // for the loop
  };
  struct Known {
    std::shared_ptr<http::EventLoop> loop{};
    std::string own_node{};
    std::map<std::string, Held> by_node{};  // changed on the loop
    std::vector<OtherServer> others{};
  };
  Guarded<Known> known;
  std::function<http::ClientTls()> tls;

  // The loop's thread only.
  std::shared_ptr<Timers> timers;
  const std::shared_ptr<size_t> spare = std::make_shared<size_t>(Switchboard::kSpare);
  std::map<std::string, std::string> last_holder;  // names of nodes and other servers
  http::SslContext context;                        // for other servers,
  std::string context_of;                          // made of these certificates

  Held held_for(const std::string& node) const {
    auto k = known.lock();
    const auto found = k->by_node.find(node);
    return found == k->by_node.end() ? Held() : found->second;
  }
};

}  // namespace skerry::tunnel
