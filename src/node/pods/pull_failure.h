// The reason and the message of the pod condition skerry.io/ImagePullFailed. Pure.
#pragma once

#include <optional>
#include <string>

#include "lib/base/error.h"
#include "node/pods/pod_plan.h"

namespace skerry::agent {

// A pod has one condition for all its images. It names the first failure that will not end when the network is back, or
// else the last one.
void note_pull_failure(std::optional<Waiting>& condition, const std::string& image, const Error& error);

}  // namespace skerry::agent
