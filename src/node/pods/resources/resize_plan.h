// Resizing a pod that runs. It has three sizes: what its spec asks for, what the node has granted, and what its control
// groups have (runtime::Resources::asked). Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/common/qos.h"
#include "node/pods/admit.h"
#include "node/pods/pod_plan.h"

namespace skerry::agent {

// What a resize changes of a spec: {"containers":[{"name","resources"}],"initContainers":[...],"resources":{...}}.
Json sizes_of(const Json& pod);
void set_sizes(Json& pod, const Json& sizes);

// Why the node does not grant `wanted` to a pod that has `granted`: Infeasible, or Deferred until others have less.
std::optional<Waiting> refuse_resize(api::ResourceAmounts wanted, api::ResourceAmounts granted,
                                     api::ResourceAmounts of_others, const NodeRoom& room);

// A pod that asks for another size.
struct ResizeRequest {
  std::string pod_uid;
  api::ResourceAmounts wanted, granted;
  int64_t priority = 0;
  bool guaranteed = false;
  WallTime since{};  // when it was first deferred
};
// As refuse_resize(), but room first goes to those of `deferred` that rank higher and fit: by priority, then Guaranteed
// before Burstable, then the longest wait. `of_others` includes what they have been granted.
std::optional<Waiting> refuse_resize_in_order(const ResizeRequest& request, std::vector<ResizeRequest> deferred,
                                              api::ResourceAmounts of_others, const NodeRoom& room);

struct ResizePlan {
  struct Update {
    const runtime::ContainerInfo* container;
    runtime::Resources resources;
  };
  std::vector<Update> updates;
  std::vector<Plan::Kill> restarts;  // as their resizePolicy asks
  // Of the pod's group: while its containers change, when it has to hold both sizes, and afterwards.
  runtime::Resources meanwhile, at_last;
};
// `pod` has the sizes granted, and its sandbox is ready.
ResizePlan plan_resize(const Json& pod, const Observed& seen, const MachineMemory& machine);

// Running containers of which the spec names another image by now.
std::vector<Plan::Kill> with_other_image(const Json& pod, const PodModel& model, const Observed& seen);

// Whether the spec has another image or other resources than the container was created with.
bool is_outdated(const runtime::ContainerInfo& created, const Json& container);

struct ResizeState {
  std::string granted;             // sizes_of(), encoded
  int64_t generation = -1;         // of the spec that was granted
  bool settled = false;            // the control groups have it
  std::optional<Waiting> pending;  // PodResizePending
  bool in_progress = false;        // PodResizeInProgress,
  std::string error;               // and what keeps it so
};
// Completes the status of `pod`, which has the sizes granted.
void add_sizes(Json& status, const Json& old_status, const Json& pod, const Observed& seen, const ResizeState& resize,
               WallTime now);

}  // namespace skerry::agent
