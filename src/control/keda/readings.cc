#include "control/keda/readings.h"

#include <algorithm>

#include "control/controllers/autoscaling/metric_reader.h"
#include "control/keda/plan.h"
#include "control/keda/trigger.h"
#include "kube/client/tenant_calls.h"
#include "kube/client/tenant_request.h"

namespace skerry::keda {

Readings::Readings(const client::AddOnContext& context, const std::atomic<bool>& stopped, const Json& scaled_object,
                   Spec spec)
    : context_(context),
      stopped_(stopped),
      ns_(json::str(scaled_object, {"metadata", "namespace"})),
      by_tenant_(client::is_written_by_tenant(scaled_object)),
      spec_(std::move(spec)) {}

Result<double> Readings::measure(const Trigger& trigger) const {
  if (trigger.cron) return cron_value(*trigger.cron, context_.clock.now());
  const PrometheusTrigger& prometheus = *trigger.prometheus;
  const http::ClientResponse answer =
      TRY(client::send_for_namespace(context_, {ns_, prometheus.request, prometheus.insecure, by_tenant_}, stopped_));
  return prometheus_value(prometheus, answer);
}

Reading Readings::read(const Trigger& trigger) {
  Reading reading{.value = measure(trigger)};
  if (reading.value) {
    reading.is_active = *reading.value > trigger.activation;
  } else {
    reading.failure = reading.value.error().message;
    reading.value = Error(Reason::kServiceUnavailable, reading.failure);
    reading.failures = (*last_.lock())[trigger.metric_name].failures + 1;
  }
  if (spec_.fallback && reading.failures > spec_.fallback->failure_threshold && !stopped_) {
    if (const auto target = TargetScale::read(context_, ns_, spec_.target)) {
      const int64_t replicas = fallback_replicas(*spec_.fallback, target->replicas());
      reading.value = static_cast<double>(replicas) * trigger.threshold;
      reading.falls_back = true;
      reading.is_active = replicas > 0;
    }
  }
  (*last_.lock())[trigger.metric_name] = reading;
  return reading;
}

Result<double> Readings::metric(const std::string& name) {
  const auto trigger = std::ranges::find(spec_.triggers, name, &Trigger::metric_name);
  if (trigger == spec_.triggers.end() || !trigger->is_external())
    return Error(Reason::kServiceUnavailable, "the ScaledObject has no such trigger");
  if (auto last = last_.lock(); trigger->is_cached && last->contains(name)) return last->at(name).value;
  return read(*trigger).value;
}

Result<TargetScale> TargetScale::read(const client::AddOnContext& context, const std::string& ns, const Json& target) {
  const auto bad_target = [](const Error& error) {
    return Error(error.reason, "spec.scaleTargetRef: " + error.message);
  };
  const auto row = controllers::row_of_reference(context.catalog, target);
  if (!row) return bad_target(Error(Reason::kNotFound, row.error().message));
  if (!(*row)->namespaced) return bad_target(Error(Reason::kNotFound, "its kind must be namespaced"));
  auto scale = controllers::read_scale(context.client, (*row)->gvr(), ns, json::str(target, "name"));
  if (!scale) return bad_target(scale.error());
  return TargetScale{(*row)->gvr(), std::move(*scale)};
}

Status TargetScale::set_replicas(client::Client& client, int64_t count) const {
  Json wanted = scale;
  wanted["spec"]["replicas"] = count;
  TRY(client.update(gvr, json::str(scale, {"metadata", "namespace"}), std::move(wanted), "scale"));
  return {};
}

}  // namespace skerry::keda
