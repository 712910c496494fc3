// SiteServers: the servers that the sites of an upgraded fleet continue to fetch from by themselves. Thread-safe.
//
// A fleet whose first rollout was by a hub that fetches nothing may use charts that only its sites can reach. The
// ConfigMap hub-fetching says whether this is such a fleet, and lists the repositories that the hub has reached.
#pragma once

#include <string>

#include "kube/client/client.h"
#include "lib/tree/tree.h"

namespace skerry::fleet {

class SiteServers {
 public:
  explicit SiteServers(client::Client& client) : client_(client) {}

  // Before the first commit is taken. Only the first call in the life of a fleet counts.
  Status set_up(bool has_rolled_out);
  Status note_reached(const std::string& url);
  Result<bool> may_be_for_sites(const std::string& url);

 private:
  client::Client& client_;
};

// Whether `after` names the server of the URL and `before` does not. No site has fetched from it then.
bool introduces_server(const tree::Tree& before, const tree::Tree& after, const std::string& url);

}  // namespace skerry::fleet
