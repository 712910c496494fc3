#include "node/kubelet/kubelet_access.h"

namespace skerry::agent {

RequiredAccess required_access(std::string_view method, std::span<const std::string> path) {
  const std::string first = path.empty() ? "" : path[0];
  // A WebSocket begins with GET, but the right to read must not give a shell.
  const bool interactive = first == "exec" || first == "attach" || first == "portForward";
  const std::string verb = (method == "GET" || method == "HEAD") && !interactive ? "get" : "create";
  if (first == "pods" || first == "runningpods") return {verb, {"pods", "proxy"}};
  if (first == "healthz" || first == "configz") return {verb, {first, "proxy"}};
  if (first == "metrics" || first == "checkpoint") return {verb, {first}};
  if (first == "logs") return {verb, {"log"}};
  // The other paths below /stats are Skerry's own. They show ACME challenges and make the node connect to pods.
  if (first == "stats" && path.size() == 2 && path[1] == "summary") return {verb, {"stats"}};
  return {verb, {"proxy"}};
}

}  // namespace skerry::agent
