// Health: how a machine is, and whether a new version has left it no worse than it was. Pure.
#pragma once

#include <map>
#include <string>

#include "lib/json/json.h"

namespace skerry::upgrade {

struct Health {
  std::string down{};     // why Skerry does not do its work; empty: it does
  bool in_touch = false;  // with its server; a server with the majority
  struct Pod {
    std::string name;  // "namespace/name"
    bool ready = false;
    bool lasts = false;  // it is not meant to end
  };
  std::map<std::string, Pod> pods{};  // by uid
  // Only OS updates check these.
  bool has_default_route = false, runs_test_pod = false, has_pod_network = false;
  std::string network_fault{};
};

// Of a PodList.
std::map<std::string, Health::Pod> pods_in(const Json& list);

// For the record on disk: only what `now` is compared with.
Json health_to_json(const Health& health);
Health health_from_json(const Json& kept);

// Why the data seem to be of no use to the version that runs; empty: they are. A lost uplink or a sick pod is no
// reason.
std::string why_unusable(const Health& before, const Health& now);
// Why it is worse; empty: it is not. What was wrong before is not held against a new version.
std::string why_worse(const Health& before, const Health& now);

}  // namespace skerry::upgrade
