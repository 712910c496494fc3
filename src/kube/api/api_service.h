// ApiService: what APIServices say: which server answers for a group and version, and where these stand in discovery.
// Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kube/api/gvr.h"
#include "lib/json/json.h"

namespace skerry::api {

extern const Gvr kApiServices;  // made in gvr.cc

// Higher ones come first. A group has the highest that one of its versions gives it.
struct DiscoveryPriority {
  int64_t group = 1000, version = 100;  // of custom kinds
  bool operator==(const DiscoveryPriority&) const = default;
};
// Of what this server answers for by itself.
DiscoveryPriority discovery_priority(std::string_view group, std::string_view version);

// On APIServices that the server looks after itself.
inline constexpr std::string_view kAutoManaged = "kube-aggregator.kubernetes.io/automanaged";
// The APIService of something that this server answers for by itself.
Json local_api_service(std::string_view group, std::string_view version);

// "v1beta1.metrics.k8s.io" -> {"metrics.k8s.io", "v1beta1"}; "v1." -> {"", "v1"}.
std::pair<std::string_view, std::string_view> split_api_service_name(std::string_view name);

// An APIService behind which another server stands.
struct RemoteApi {
  std::string group{}, version{};
  std::string ns{}, service{};
  int port = 443;
  std::string ca_pem{};  // who may have signed that server's certificate; empty: whom the machine trusts
  bool insecure = false;
  DiscoveryPriority priority{};
  bool available = false;  // as its status says

  bool operator==(const RemoteApi&) const = default;
  std::string name() const { return version + "." + group; }
  std::string api_version() const { return group + "/" + version; }
  std::string server_name() const { return service + "." + ns + ".svc"; }
};
// Nothing for those that this server answers for itself.
std::optional<RemoteApi> remote_api(const Json& api_service);

// What other servers keep in namespaces, as far as they have said.
struct RemoteKinds {
  std::vector<Gvr> deletable;     // as collections
  std::vector<std::string> away;  // "example.com/v1": servers that may keep something and do not answer
};

}  // namespace skerry::api
