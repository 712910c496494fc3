#include "control/apiserver/usage/measurements.h"

#include "control/apiserver/usage/metrics_api.h"
#include "kube/client/decode_answer.h"
#include "lib/json/extent.h"

namespace skerry::apiserver {

api::MetricSources metric_sources(Pipeline& pipeline) {
  api::MetricSources sources;
  sources.ask_nodes = [&nodes = pipeline.metrics().nodes()](auto& questions) { return nodes.ask(questions); };
  sources.ask_adapter = [&aggregation = pipeline.aggregation()](auto& group, auto& path) -> Result<Json> {
    RemoteApiPtr adapter = aggregation.apis().find(group, "v1beta2");
    if (!adapter) adapter = aggregation.apis().find(group, "v1beta1");
    if (!adapter) return Error(Reason::kNotFound, "no adapter serves " + group);
    const auto answer = TRY(aggregation.fetch(adapter->api, "/apis/" + adapter->api.api_version() + path, seconds(10)));
    if (answer.status != 200) return client::error_of_answer(answer, answer.body);
    return json::parse_json_body(answer.body);
  };
  return sources;
}

}  // namespace skerry::apiserver
