// Containers: what `skerry ps`, `logs` and `exec` share: the containers of this node as its disk and the pods' shims
// tell them, so that neither a server nor a running skerry is needed.
#pragma once

#include <string>
#include <vector>

#include "app/config/options.h"
#include "kube/layout/layout.h"
#include "lib/base/clock.h"
#include "node/runtime/local_runtime.h"

namespace skerry::app {

struct NodeContainer {
  runtime::SandboxInfo pod;
  runtime::ContainerInfo container;
};

// Sorted by namespace, pod and age. NotFound where no node has run.
Result<std::unique_ptr<runtime::Runtime>> open_containers(const Options& options, const Clock& clock);
std::vector<NodeContainer> node_containers(runtime::Runtime& runtime);

// Pure: the one that is meant by `name`, a pod's name, "namespace/pod" or the beginning of a container's id, and by
// `ns` and `container` where they are not empty. Of several attempts the newest. BadRequest with what there is, where
// it is not clear.
Result<NodeContainer> choose_container(const std::vector<NodeContainer>& all, const std::string& name,
                                       const std::string& ns, const std::string& container);

// Pure: what `skerry ps` prints.
std::string ps_table(const std::vector<NodeContainer>& all, WallTime now);
Json ps_json(const std::vector<NodeContainer>& all);

// "90", "90s", "5m", "2h", "1h30m".
Result<std::chrono::seconds> parse_age(const std::string& text);

std::vector<Option> ps_options();
std::vector<Option> logs_options();
std::vector<Option> exec_options();

}  // namespace skerry::app
