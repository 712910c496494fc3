#include "net/ingress/entry.h"

#include <algorithm>

namespace skerry::ingress {
namespace {

// Also where nothing is asked: what another host's authority vouches for must not reach these pods.
bool was_checked(const Visitor& visitor, const std::optional<ClientCheck>& check) {
  const Credentials* shown = visitor.credentials.get();
  return check ? shown && shown->check == *check && !shown->authorities.expired() : !shown;
}

Entry ingress_entry(const Table& table, const Visitor& visitor, std::string_view name) {
  const Host* host = table.host(name);
  if (!host) return {};
  if (!host->passthrough && was_checked(visitor, host->clients)) return {&table};
  return {.status = visitor.tls ? 421 : 308};
}

}  // namespace

const Listener* listener_for(const Table& table, const Door& door, std::string_view name) {
  const Listener* listener = most_specific(door.listeners, name);
  if (!listener || !door.ingresses) return listener;
  if (!name.empty() && (table.hosts.contains(name) || table.hosts.contains(wildcard_over(name)))) return nullptr;
  if (listener != most_specific(door.listeners, "") || !table.hosts.contains("")) return listener;
  // Both would take any name: the listener gets those that it has routes for.
  const auto knows = [&](const auto& by_name) { return most_specific(by_name, name) != most_specific(by_name, ""); };
  const bool is_http = listener->kind == Listener::Kind::kHttp;
  return (is_http ? knows(table.sites[listener->site].hosts) : knows(listener->streams)) ? listener : nullptr;
}

Entry entry_for(const Table& table, const Visitor& visitor, std::string_view name) {
  if (visitor.mesh.address) {
    const MeshFrontend* frontend = table.mesh_frontend(visitor.local, visitor.port);
    if (frontend == nullptr) return {.status = 503};
    const Site* routes = table.mesh_site(*frontend, visitor.mesh.identity);
    return {routes != nullptr ? routes : &frontend->unrouted};
  }
  if (visitor.door == 0) return ingress_entry(table, visitor, name);
  const Door* door = table.door({visitor.door}, visitor.local);
  if (!door) return {};
  if (door->tls != visitor.door_tls) return {.status = 421};
  const Listener* listener = listener_for(table, *door, name);
  if (!listener && !door->ingresses) return {};
  if (door->tls && listener != listener_for(table, *door, visitor.server_name)) return {.status = 421};
  if (!listener) return ingress_entry(table, visitor, name);
  if (listener->kind != Listener::Kind::kHttp || !was_checked(visitor, listener->clients)) return {.status = 421};
  return {&table.sites[listener->site]};
}

void open_to_ingresses(Table& table, uint16_t http_port, uint16_t https_port) {
  for (const bool tls : {false, true}) {
    const Port port{tls ? https_port : http_port};
    const auto it = std::ranges::find_if(table.doors,
                                         [&](const Door& door) { return door.port == port && door.addresses.empty(); });
    Door& door = it != table.doors.end() ? *it : table.doors.emplace_back(Door{.port = port, .tls = tls});
    const Listener* any = most_specific(door.listeners, "");
    door.ingresses = door.tls == tls && (tls || !any || any->kind == Listener::Kind::kHttp);
  }
}

}  // namespace skerry::ingress
