// Fills the settings structs of the cluster, join and preflight modules from a command's options.
//
// A setting that is not in the command's table is empty, false or 0. No result refers to `options`.
#pragma once

#include <string>

#include "app/config/options.h"
#include "control/cluster/cluster_options.h"
#include "kube/auth/token_source.h"
#include "node/join/enrollment_options.h"
#include "node/preflight/host_checks.h"

namespace skerry::app {

// Combines the settings `name` and `name`-file.
auth::TokenSource token_source(const Options& options, const std::string& name);

// These read no file and validate nothing. Errors are reported where a setting is used.
ClusterOptions cluster_options(const Options& options);
EnrollmentOptions enrollment_options(const Options& options);

// `with_node` is false for a server that runs no pods.
HostContext host_context(const Options& options, bool with_node);

}  // namespace skerry::app
