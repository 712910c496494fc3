// KubeletApi: what the node's HTTPS endpoint (kubelet_server.h) and the streaming code ask of the agent.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/http/headers.h"
#include "lib/json/json.h"
#include "node/runtime/runtime.h"

namespace skerry::agent {

// A container found by its pod's namespace and name.
struct ContainerRef {
  std::string pod_uid;
  std::string sandbox_id;    // empty if the pod has no sandbox
  std::string container_id;  // the newest one; empty if it was never created
  bool running = false;
  bool awaits_start = false;  // It has only been created.
  bool tty = false;           // of the container's spec: decides how attach is framed
  bool stdin_open = false;
  uint32_t attempt = 0;  // restart count of the newest container: "<attempt>.log"
  // /var/log/pods/<ns>_<name>_<uid>/<container>: files "<attempt>.log" and rotated ones "<attempt>.log.<time>".
  std::string log_directory;
};

struct Measured {
  std::string content_type, body;
  int code = 200;
};

// All functions are thread-safe and may block shortly.
class KubeletApi {
 public:
  virtual ~KubeletApi() = default;

  // `container` may name an init or ephemeral container; empty means the pod's only (or first) container.
  // NotFound: no such pod on this node ('pod "x" not found'); BadRequest: no such container in the pod.
  // An `uid` that is not empty must be the pod's.
  virtual Result<ContainerRef> find_container(const std::string& ns, const std::string& pod,
                                              const std::string& container, const std::string& uid) = 0;
  // Sandbox of a running pod, for port-forward.
  virtual Result<std::string> find_sandbox(const std::string& ns, const std::string& pod, const std::string& uid) = 0;

  // What answers an exec in a pod that holds volumes for a backup (kube/api/volume_copy.h); null for other pods.
  using OpenCopy = std::function<Result<std::unique_ptr<runtime::Session>>(const std::vector<std::string>& command)>;
  virtual OpenCopy find_holder(const std::string& /*ns*/, const std::string& /*pod*/) { return nullptr; }

  virtual Json pods() = 0;  // v1 PodList of the pods on this node, for /pods
  // What stats/README.md lists; NotFound for any other path.
  virtual Result<Measured> measure(const std::string& path, const http::Query& query) = 0;

  // Whether the token's owner has that right on this node. It may wait for the server.
  virtual Status may_access(const std::string& token, const std::string& verb, const std::string& subresource) = 0;
};

}  // namespace skerry::agent
