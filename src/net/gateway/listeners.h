// Listeners: which of a Gateway's, and of its ListenerSets, can be served, and on what terms. Pure.
#pragma once

#include "net/gateway/world.h"

namespace skerry::gateway {

struct Listener {
  const Item* owner;  // a Gateway or a ListenerSet
  const Json* spec;
  std::string name = json::str(*spec, "name"), host = json::str(*spec, "hostname");
  std::string protocol = json::str(*spec, "protocol");
  int64_t port = json::integer(*spec, "port");

  std::vector<std::string> kinds{};  // of the routes that it takes
  Fault refused{}, conflict{}, unresolved{};
  bool portless = false;                    // its port is one too many
  bool overlaps = false;                    // with another's host, so a browser may take one's connection for both
  std::vector<std::string> certificates{};  // Secrets that can be used
  std::string authorities{};                // of clients, in PEM; empty: they are not asked
  bool any_client = false;                  // they are asked, and pass whatever they say
  Json routes = Json::array();              // as in the plan

  bool udp() const { return protocol == "UDP"; }
  bool tls() const { return protocol == "HTTPS" || protocol == "TLS"; }
  bool passes_through() const { return protocol == "TLS" && json::str(*spec, {"tls", "mode"}) == "Passthrough"; }
  // One that is not served keeps its place, so that its clients do not get to a wider one that protects less.
  bool has_place() const { return !conflict && !portless && refused.reason != "UnsupportedProtocol"; }
  bool served() const { return !refused && !kinds.empty() && (!tls() || passes_through() || !certificates.empty()); }
};

// The Secrets that nodes get to read, and what else the listeners of all Gateways share.
class Keys {
 public:
  explicit Keys(const World& world) : world_(world) {}
  // Without a fault it is one of them from now on. `invalid` is the reason for all but a missing grant.
  Found use(const Item& from, const Json& reference, const char* invalid);
  const std::set<std::string>& all() const { return all_; }

  Room authorities = room_for_authorities();
  Room ports{990, 200};  // a node's proxy opens 1000

 private:
  const World& world_;
  Room room_{120'000, 12'000};  // their names have to fit into the charter
  std::set<std::string> all_;
};

// Adds those of `owner`, which is `gateway` or a ListenerSet of it. In a conflict those that are there already win.
void add_listeners(const World& world, const Item& gateway, const Item& owner, Keys& keys, Room& plan,
                   std::vector<Listener>& all);

// status.listeners of `owner`. `idle`: why its Gateway is not at work.
Json listener_statuses(const World& world, const Item& owner, const std::vector<Listener>& all, const Fault& idle);

}  // namespace skerry::gateway
