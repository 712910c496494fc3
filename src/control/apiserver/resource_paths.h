// ResourcePaths: HTTP requests for resources: bodies into Request values, Response values into bytes, watches onto
// connections. No thread of its own: events are carried to watches by two executors.
#pragma once

#include <memory>
#include <set>

#include "control/apiserver/asker.h"
#include "control/apiserver/list_streams.h"
#include "control/apiserver/media.h"
#include "control/apiserver/metrics.h"
#include "control/apiserver/node_outlines.h"
#include "control/apiserver/pipeline.h"
#include "control/apiserver/rounds.h"
#include "control/apiserver/route.h"
#include "control/apiserver/shared_frames.h"
#include "control/apiserver/unfinished_write.h"
#include "lib/base/clock.h"
#include "lib/base/executor.h"
#include "lib/base/guarded.h"
#include "lib/base/random.h"
#include "lib/http/server.h"
#include "lib/http/workers.h"

namespace skerry::apiserver {

class WatchSession;
struct WatchPlace;

class ResourcePaths {
 public:
  ResourcePaths(Pipeline& pipeline, Executor& deliveries, Executor& rendering, const Clock& clock, Random& random,
                Metrics& metrics, uint64_t memory_bytes)
      : pipeline_(pipeline),
        deliveries_(deliveries),
        rendering_(rendering),
        rounds_(deliveries),
        protobuf_rounds_(rendering),
        slice_rounds_(rendering, Pace(milliseconds(500))),
        protobuf_frames_(rendering, SharedFrames::kProtobuf),
        gzip_frames_(rendering, SharedFrames::kGzip),
        renderers_(2, 1, clock),
        lists_(pipeline.registry(), clock, memory_bytes),
        clock_(clock),
        random_(random),
        metrics_(metrics),
        outlines_(pipeline.registry()) {}
  ~ResourcePaths() { stop(); }

  // By the URL alone: Forbidden unless the user may do this.
  Status authorize(const http::Request& request, const Route& route, const Asker& asker) const;
  // An Error has not been answered yet; otherwise the code that was sent, unless a write was put into `unfinished`.
  Result<int> serve(const http::Request& request, http::ResponseWriter& writer, const Route& route, const Asker& asker,
                    UnfinishedWrite& unfinished);
  // Ends all watches and streamed lists.
  void stop();

 private:
  friend class WatchSession;
  Status reserve_for_work(const Route& route, const Json& body, WorkBudget::Share& memory) const;
  Result<int> serve_watch(const http::Request& request, http::ResponseWriter& writer, api::Request asked,
                          const Asker& asker);
  // Where the work for a watch of this client runs.
  WatchPlace place_for(const http::Party& client, const Form& form, const api::Resource& row, bool gzip);

  Pipeline& pipeline_;
  // Events that are sent as they are stored go in rounds on `deliveries_`. Protobuf and nodes' EndpointSlices have
  // their own rounds on `rendering_`, so that their encoding delays no pod. Other forms may take long, and are made by
  // `renderers_`, of which one client gets one.
  Executor &deliveries_, &rendering_;
  Rounds rounds_, protobuf_rounds_, slice_rounds_;
  SharedFrames protobuf_frames_, gzip_frames_;
  http::Workers renderers_;
  ListStreams lists_;
  const Clock& clock_;
  Random& random_;
  Metrics& metrics_;
  const NodeOutlines outlines_;
  Guarded<std::set<std::shared_ptr<WatchSession>>> sessions_;
};

}  // namespace skerry::apiserver
