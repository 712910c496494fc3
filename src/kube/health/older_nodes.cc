#include "kube/health/older_nodes.h"

#include <string_view>

#include "kube/health/reasons.h"

namespace skerry::health::older_nodes {
namespace {

bool mentions(std::string_view text, std::string_view part) { return text.find(part) != std::string_view::npos; }

}  // namespace

FailedPull failed_pull(const std::string& image, const std::string& message) {
  // The error of the last endpoint comes first, and then those of the mirrors that were tried before it.
  const std::string error = message.substr(0, message.find("; before, ")), of_mirrors = message.substr(error.size());
  FailedPull pull{reason::kImagePullFailed, message, mentions(of_mirrors, ": not found")};
  // A registry without TLS is configured as its own mirror, and the attempt with TLS then fails.
  const bool is_own_mirror = mentions(of_mirrors, "; before, " + image.substr(0, image.find('/')) + ": ");
  const bool got_no_response =
      (mentions(error, "GET http") || mentions(error, "HEAD http")) && !mentions(error, "certificate");
  if (error.ends_with(": not found") || (pull.mirror_lacks_it && is_own_mirror)) pull.reason = reason::kImageNotFound;
  else if (mentions(error, "pull access denied") || mentions(error, "failed to authorize: the registry"))
    pull.reason = reason::kImagePullDenied;
  else if (got_no_response || (mentions(error, "unexpected status") && mentions(error, ": 50")))
    pull.reason = reason::kRegistryUnreachable;
  return pull;
}

std::string pod_network_fault(const std::string& message) {
  const size_t start = message.find("pod network: ");
  return start == std::string::npos ? "" : message.substr(start);
}

}  // namespace skerry::health::older_nodes
