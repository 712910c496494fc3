// The API of the flight recorder: /v1-skerry/history/timeline, /usage and /objects. See docs/reference/operations.md.
#pragma once

#include "kube/client/api_route.h"
#include "ops/history/recorder.h"

namespace skerry::history {

// Without a recorder, the route answers that the recorder is off.
client::ApiRoute history_route(Recorder* recorder);

}  // namespace skerry::history
