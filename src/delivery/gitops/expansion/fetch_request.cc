#include "delivery/gitops/expansion/fetch_request.h"

#include "delivery/gitops/argo/project.h"
#include "delivery/source/web.h"

namespace skerry::gitops {
namespace {

struct RepositoryAddress {
  std::string scheme, host, port, path;
};

RepositoryAddress address_of_repository(const std::string& url) {
  std::string rest = comparable_url(url);
  RepositoryAddress address;
  if (const size_t end = rest.find("://"); end != rest.npos) {
    address.scheme = rest.substr(0, end);
    rest.erase(0, end + 3);
  } else if (const size_t colon = rest.find(':'); colon != rest.npos) {  // git@host:path
    address.scheme = "ssh";
    rest[colon] = '/';
  }
  address.host = rest.substr(0, rest.find('/'));
  address.path = rest.substr(address.host.size());
  address.host.erase(0, address.host.rfind('@') + 1);
  if (const size_t colon = address.host.rfind(':'); colon != rest.npos && !address.host.ends_with(']')) {
    address.port = address.host.substr(colon);
    address.host.resize(colon);
  }
  return address;
}

}  // namespace

std::string describe_origin(const source::Origin& origin) {
  const std::string url = source::url_to_show(origin.url);
  const std::string& version = !origin.pin.empty() ? origin.pin : !origin.ref.empty() ? origin.ref : origin.semver;
  if (origin.kind != source::Origin::Kind::kChart) return version.empty() ? url : url + " at " + version;
  const std::string suffix = version.empty() ? "" : " " + version;
  return "the chart " + (origin.chart.empty() ? url + suffix : origin.chart + suffix + " of " + url);
}

std::string server_of_repository(const std::string& url) {
  const RepositoryAddress address = address_of_repository(url);
  return address.host + address.port;
}

bool is_cluster_local(const std::string& url) {
  const std::string host = address_of_repository(url).host;
  return host.ends_with(".svc") || host.ends_with(".svc.cluster.local");
}

bool is_same_git_repository(const std::string& one, const std::string& other) {
  const RepositoryAddress a = address_of_repository(one), b = address_of_repository(other);
  return a.host == b.host && a.path == b.path && (a.port == b.port || a.scheme != b.scheme);
}

}  // namespace skerry::gitops
