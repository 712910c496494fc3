// Environment of a container: expansion of $(VAR), references to ConfigMaps and Secrets, the downward API, and the
// variables that tell of services.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "lib/json/json.h"
#include "node/common/pod_facts.h"
#include "node/sync/mirror.h"

namespace skerry::agent {

using Environment = std::vector<std::pair<std::string, std::string>>;
const std::string* find_variable(const Environment& environment, std::string_view name);

// Returns a warning for each variable whose value the runtime cannot pass on unchanged. It never quotes a value.
std::vector<std::string> altered_variables(const Environment& environment);

// $(NAME) becomes the variable's value, or stays as it is if there is none; $$ becomes $.
std::string expand(std::string_view text, const std::function<const std::string*(std::string_view)>& lookup);

// REDIS_SERVICE_HOST and friends of the services given (those of the pod's namespace, or only "kubernetes").
void add_service_variables(const Json& service, Environment& out);

// Errors are those of CreateContainerConfigError ('configmap "x" not found', "couldn't find key ..."), or
// ServiceUnavailable while a reference is not known yet. `services` are Services that count for this pod.
// `volumes` has the host directories of its volumes, by name, from which the files of `fileKeyRef` are read.
Result<Environment> make_environment(const Json& pod, const Json& container, const PodFacts& facts,
                                     const Lookup& lookup, const std::vector<Json>& services,
                                     const std::map<std::string, std::string>& volumes = {});

}  // namespace skerry::agent
