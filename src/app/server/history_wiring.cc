#include "app/server/history_wiring.h"

#include <algorithm>

#include "app/node/lifecycle.h"
#include "control/apiserver/usage/measurements.h"
#include "lib/os/memory_limit.h"
#include "lib/os/sysinfo.h"
#include "ops/history/routes.h"

namespace skerry::app {
namespace {

Result<int64_t> recorder_setting(const Options& options, const std::string& name, int64_t least, int64_t most) {
  const int64_t value = options.number(name);
  if (value >= least && value <= most) return value;
  return Error(Reason::kBadRequest,
               name + ": it must be from " + std::to_string(least) + " to " + std::to_string(most));
}

Result<history::RecorderOptions> recorder_options(const Options& options, const Layout& layout) {
  const auto megabytes = TRY(recorder_setting(options, "flight-recorder-size", 5, 10'000));
  const auto days = TRY(recorder_setting(options, "flight-recorder-days", 1, 3650));
  history::RecorderOptions recorder;
  recorder.journal = {.path = layout.data_dir + "/history/history.db",
                      .boot_id = os::boot_id(),
                      .max_bytes = megabytes * 1'000'000,
                      .retention = days * history::kDay};
  recorder.max_queue_bytes = std::clamp<uint64_t>(os::memory_limit() / 128, recorder.max_queue_bytes, 128 << 20);
  const std::string sampled = options.text("flight-recorder-usage");
  if (sampled == "all") recorder.sampled_node = "";
  else if (sampled == "local" && !options.flag("disable-agent")) recorder.sampled_node = node_name(options);
  return recorder;
}

}  // namespace

Result<std::shared_ptr<history::Recorder>> start_flight_recorder(const Options& options, const Layout& layout,
                                                                 apiserver::ControlPlane& control_plane,
                                                                 apiserver::ServerOptions& server, const Clock& clock) {
  history::RecorderOptions settings = TRY(recorder_options(options, layout));
  std::shared_ptr<history::Recorder> recorder;
  if (options.flag("flight-recorder")) {
    apiserver::Pipeline& pipeline = control_plane.pipeline();
    recorder = std::make_shared<history::Recorder>(
        std::move(settings),
        history::Recorder::Parts{pipeline.registry(), pipeline.catalog(), clock,
                                 control_plane.client("system:skerry-server"), apiserver::metric_sources(pipeline)});
  }
  server.routes.push_back(history::history_route(recorder.get()));
  return recorder;
}

}  // namespace skerry::app
