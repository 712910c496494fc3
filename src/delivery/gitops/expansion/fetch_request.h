// What an expansion asks its hub to fetch.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "delivery/source/source.h"

namespace skerry::gitops {

struct FetchRequest {
  // When a failure leaves the origin to the sites, and does not stop the commit.
  enum class Fallback { kNever, kWithoutCredentials, kAlways };

  source::Origin origin{};    // with the credentials that the repository has in plain text
  std::string tenant{};       // the namespace of the tenant who chose it
  bool is_anonymous = false;  // It gets none of the hub's credentials, nor the hub's own repository.
  Fallback fallback = Fallback::kNever;
  milliseconds interval{0};  // how often a cluster would poll it; zero for a remote that a file names
  bool is_for_hub = false;   // The hub renders with it, so no site can fetch it instead.
};

struct FetchResult {
  std::optional<source::Snapshot> files{};
  std::string why_not{};  // without files: why the sites must fetch it
};

using FetchForSites = std::function<Result<FetchResult>(const FetchRequest&)>;

// "the chart till 1.x of https://charts.example.com", without a password.
std::string describe_origin(const source::Origin& origin);
// "host" or "host:port", in lower case.
std::string server_of_repository(const std::string& url);
// Whether the URL names a Service, which only a site can reach.
bool is_cluster_local(const std::string& url);
// Whether two URLs name one Git repository, by whichever protocol.
bool is_same_git_repository(const std::string& one, const std::string& other);

}  // namespace skerry::gitops
