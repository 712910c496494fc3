// FetchAhead: before a workload that asks for it (skerry.io/fetch-ahead) replaces its pods, their nodes get the new
// images.
//
// Each such node is sent a standby pod (kube/api/standby.h) with the new template's images, pull secrets and account:
// it never runs, passes admission like any pod, and keeps its images from being collected until the roll-out is over.
// These pods are all the state there is. Any thread; one at a time for each workload.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "control/controllers/ages.h"
#include "control/controllers/part.h"
#include "lib/base/guarded.h"

namespace skerry::controllers {

// Pure. For how long the roll-out may wait; nothing: it is not asked for. Invalid where the annotation makes no sense.
Result<std::optional<seconds>> fetch_ahead_limit(const Json& workload);
// Pure. The pod that fetches the template's images beside `old_pod`; null if that has them all.
Json fetching_pod(const Json& workload, const Json& old_pod);
// Pure. A DaemonSet or StatefulSet as it is planned for while it waits: it replaces no pod by itself.
Json without_roll_out(Json workload);

struct FetchProgress {
  bool expired = false;       // the time limit has passed
  bool nodes_wait = false;    // a node with a ready old pod does not have the images
  bool pulls_remain = false;  // a fetching pod has not finished, whether or not its node still has an old pod
  std::string before;         // the reason in the cached workload, which may lag behind the last one written
};
// The reason of the condition ImagesFetched: Fetching, Fetched or TimedOut.
std::string_view fetch_reason(const FetchProgress& progress);

class FetchAhead {
 public:
  // Before the caches are started. All outlive this.
  FetchAhead(Context& context, api::Gvr gvr, std::string kind, client::EventRecorder& events,
             client::Controller& queue);

  // False for nearly all: then step() need not be called.
  static bool concerns(const Json& workload);
  struct Step {
    seconds hold{0};  // no old pod is to go yet; for so long at most
    Json condition;   // ImagesFetched; null: none
    void show_in(Json& status, const std::string& now) const;
  };
  // `old_pods`: those that the roll-out will replace. `settled`: none is left, and the new ones are on their nodes.
  Result<Step> step(const api::Object& owner, const Json& workload, const std::vector<api::ObjectPtr>& old_pods,
                    bool settled);

 private:
  Status send(const std::string& ns, Json pod, const Json& workload);

  Context& context_;
  const api::Gvr gvr_;
  const std::string kind_;
  client::EventRecorder& events_;
  Guarded<Ages> ages_;  // of the first such pod, by workload
};

}  // namespace skerry::controllers
