// Confinement: what a pod asks of AppArmor, SELinux and the OCI runtime, and what the node says it can do. Pure.
#pragma once

#include <optional>
#include <string>

#include "node/pods/env.h"
#include "node/pods/pod_status.h"
#include "node/runtime/runtime.h"

namespace skerry::agent {

// The container's field, its annotation, or the pod's field; empty: unconfined.
std::string apparmor_profile(const Json& pod, const Json& container);
// Whether it names no profile, and its Node gives such containers the default.
bool gets_default_apparmor(const Json& pod, const Json& container, const Json& node);
std::optional<PodFailure> refuse_apparmor(const Json& pod, const runtime::Abilities& abilities);
// May the files of that volume get the pod's SELinux label? Only those that the node made for this pod.
bool may_relabel(const Json& pod, const std::string& volume);

// That of the pod's RuntimeClass; empty without one.
Result<std::string> runtime_handler(const Json& pod, const Lookup& lookup);
// A Node's status.runtimeHandlers.
Json handlers_status(const runtime::Abilities& abilities);

}  // namespace skerry::agent
