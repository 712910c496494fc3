// MetricReader: the present values of the metrics that autoscalers name. Thread-safe; waits for the network.
//
// Resources come from metrics.k8s.io, whoever serves it. For all others an adapter is asked where one is registered;
// what none knows, the nodes read from the Prometheus endpoints of pods in the autoscaler's namespace.
#pragma once

#include <string>
#include <vector>

#include "control/controllers/autoscaling/proposal.h"
#include "control/controllers/autoscaling/trigger_metrics.h"
#include "control/controllers/part.h"
#include "kube/api/metrics.h"
#include "kube/api/selector.h"

namespace skerry::controllers {

inline api::Gvr autoscalers_gvr() { return {"autoscaling", "v2", "horizontalpodautoscalers"}; }

class MetricReader {
 public:
  MetricReader(Context& context, api::MetricSources sources, TriggerMetrics triggers)
      : context_(context),
        sources_(std::move(sources)),
        triggers_(std::move(triggers)),
        pods_(context.caches.of(api::kPods)),
        nodes_(context.caches.of(api::kNodes)) {}

  Result<PodSamples> of_each_pod(const ScalingMetric& metric, const std::string& ns,
                                 const api::LabelSelector& pods) const;
  Result<double> total(const ScalingMetric& metric, const std::string& ns) const;
  // Those that are open through a Service that holds them; at least one if any was `within` that time.
  Result<double> connections(const Key& service, milliseconds within) const;

  std::vector<api::ObjectPtr> pods(const std::string& ns, const api::LabelSelector& selector) const;

 private:
  struct Published {
    PodSamples samples;
    Status complete;  // has everybody answered?
  };
  // An Error where there is no sample.
  Result<Published> published(const ScalingMetric& metric, std::vector<api::ObjectPtr> pods) const;
  Result<PodSamples> resource(const ScalingMetric& metric, const std::string& ns, const api::LabelSelector& pods) const;
  Result<PodSamples> custom(const ScalingMetric& metric, const std::string& ns, const api::LabelSelector& pods) const;
  Result<PodSamples> of_object(const ScalingMetric& metric, const std::string& ns) const;
  Result<PodSamples> external(const ScalingMetric& metric, const std::string& ns) const;
  // `api`: "custom" or "external". NotFound where no adapter knows the metric.
  Result<PodSamples> from_adapter(const std::string& api, const std::string& ns, const std::string& path) const;

  Context& context_;
  const api::MetricSources sources_;
  const TriggerMetrics triggers_;
  const client::Cache &pods_, &nodes_;
};

// The row of a CrossVersionObjectReference, in any version.
Result<api::ResourcePtr> row_of_reference(const api::Catalog& catalog, const Json& reference);

// The `scale` subresource of an object.
Result<Json> read_scale(client::Client& client, const api::Gvr& gvr, const std::string& ns, const std::string& name);

// The PodMetrics of these pods.
Result<api::List> list_pod_metrics(client::Client& client, const std::string& ns, const api::LabelSelector& pods);

}  // namespace skerry::controllers
