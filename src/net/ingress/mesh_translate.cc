#include "net/ingress/mesh_translate.h"

#include <algorithm>

#include "kube/api/mesh.h"

namespace skerry::ingress {

void add_mesh(const Json& mesh_services, Table& table) {
  for (const uint16_t port : {api::mesh::kCapturePort, api::mesh::kTunnelPort})
    table.doors.insert(table.doors.begin(), {.port = {port}, .of_mesh = true});
  const auto policy = std::make_shared<Policy>();
  adapt_to_mesh(*policy);
  for (const auto& item : mesh_services.items()) {
    if (!json::boolean(item.value(), "proxied")) continue;
    for (const Json& entry : json::list_of(item.value(), "ports")) {
      const auto port = static_cast<uint16_t>(json::integer(entry, "port"));
      MeshFrontend frontend{table.id_of({item.key(), std::to_string(port)}), json::boolean(item.value(), "affinity")};
      frontend.unrouted.hosts[""].routes.push_back({.policy = policy, .target = frontend.target});
      for (const std::string& text : json::strings(json::find(item.value(), "addresses")))
        if (const auto address = IpAddress::parse(text)) table.mesh_frontends[{*address, port}] = frontend;
    }
  }
}

void adapt_to_mesh(Policy& policy) {
  policy.is_transparent = policy.tolerant = true;
  policy.patience.silence = std::max<seconds>(policy.patience.silence, std::chrono::hours(1));
}

}  // namespace skerry::ingress
