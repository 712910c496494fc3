#include "control/controllers/autoscaling/proposal.h"

#include <algorithm>
#include <cmath>

#include "control/controllers/object_util.h"
#include "kube/api/pod.h"

namespace skerry::controllers {
namespace {

// Kubernetes' defaults: for so long after its start a pod's use of the processor may be that of starting, and for so
// long a change of its readiness may be the first.
constexpr int64_t kWarmingUpS = 300, kFirstReadinessS = 30;

Error no_proposal(std::string why) { return Error(Reason::kServiceUnavailable, std::move(why)); }

int64_t whole_replicas(double wanted) { return static_cast<int64_t>(std::clamp(std::ceil(wanted - 1e-9), 0.0, 2e9)); }

std::string thousandths_text(double amount) {
  return api::Quantity::milli(static_cast<int64_t>(std::clamp(amount, 0.0, 9e18))).to_string();
}

bool is_tolerated(double ratio, const ScaledWorkload& w) {
  return ratio >= 1 - w.tolerance_down && ratio <= 1 + w.tolerance_up;
}

bool is_warming_up(const Json& pod, const PodSample& sample, int64_t now_s) {
  const Json& ready = api::find_condition(pod, "Ready");
  const auto started = time_s(pod, {"status", "startTime"});
  if (ready.is_null() || !started) return true;
  const bool unready = json::str(ready, "status") == "False";
  const int64_t changed = time_s(ready, {"lastTransitionTime"}).value_or(0);
  if (now_s < *started + kWarmingUpS) return unready || sample.since_s < changed;
  return unready && changed < *started + kFirstReadinessS;
}

Result<double> requested_for_metric(const Json& pod, const ScalingMetric& metric) {
  const Json& spec = json::find(pod, "spec");
  const Json& whole = json::find(spec, {"resources", "requests", metric.name});
  if (metric.container.empty() && !whole.is_null()) return thousandths(whole);
  double sum = 0;
  for (std::string_view list : {"containers", "initContainers"})
    for (const Json& container : json::list_of(spec, list)) {
      const std::string name = json::str(container, "name");
      if (list == "initContainers" && !api::is_sidecar(container)) continue;
      if (!metric.container.empty() && name != metric.container) continue;
      const Json& request = json::find(container, {"resources", "requests", metric.name});
      if (request.is_null())
        return no_proposal("missing request for " + metric.name + " in container " + name + " of Pod " +
                           json::str(pod, {"metadata", "name"}));
      sum += thousandths(request);
    }
  return sum;
}

// Some pods together. What is compared with the target is amount / weight: a pod weighs 1 for an average, and a
// hundredth of its request for a utilization.
struct PodTally {
  double pods = 0, amount = 0, weight = 0;
  void add(const PodTally& more) { pods += more.pods, amount += more.amount, weight += more.weight; }
  double level() const { return std::floor(amount / weight + 1e-9); }
};

struct PodTallies {
  PodTally measured, unmeasured, starting;
};

Result<PodTallies> tally_samples(const ScalingMetric& metric, const PodSamples& samples, const ScaledWorkload& w) {
  PodTallies all;
  for (const Json& pod : w.pods) {
    const std::string phase = json::str(pod, {"status", "phase"});
    if (api::is_pod_deleting(pod) || phase == "Failed") continue;
    double weight = 1;
    if (metric.is_utilization()) weight = TRY(requested_for_metric(pod, metric)) / 100;
    const auto sample = samples.find(json::str(pod, {"metadata", "name"}));
    if (phase == "Pending") all.starting.add({1, 0, weight});
    else if (sample == samples.end()) all.unmeasured.add({1, 0, weight});
    else if (metric.is_resource() && metric.name == "cpu" && is_warming_up(pod, sample->second, w.now_s))
      all.starting.add({1, 0, weight});
    else all.measured.add({1, sample->second.amount, weight});
  }
  return all;
}

}  // namespace

double thousandths(const Json& quantity) {
  const auto amount = api::Quantity::from_json(quantity);
  return amount.negative() ? 0 : amount.as_double() < 1e15 ? static_cast<double>(amount.milli_value()) : 1e18;
}

ScalingMetric::ScalingMetric(const Json& metric) : type(json::str(metric, "type")), member(type) {
  if (!member.empty()) member[0] = static_cast<char>(std::tolower(member[0]));
  source = json::object_or_empty(json::find(metric, member));
  name = is_resource() ? json::str(source, "name") : json::str(source, {"metric", "name"});
  container = json::str(source, "container");
  selector = selector_or_none(json::find(source, {"metric", "selector"})).to_string();
}

bool ScalingMetric::is_utilization() const {
  return is_resource() && json::find(source, {"target", "averageValue"}).is_null();
}

std::string ScalingMetric::description() const {
  if (type == "Pods") return "pods metric " + name;
  if (type == "Object") return json::str(source, {"describedObject", "kind"}) + " metric " + name;
  if (type == "External") return "external metric " + name + "(" + (selector.empty() ? "nil" : selector) + ")";
  if (!is_utilization()) return name + " resource";
  return name + (container.empty() ? "" : " container") + " resource utilization (percentage of request)";
}

std::string ScalingMetric::failure(const std::string& why) const {
  if (type == "Pods" || type == "Object") return "failed to get " + member + " metric value: " + why;
  return "failed to get " + name + " " + (container.empty() ? member : container + " container") +
         " metric value: " + why;
}

Json ScalingMetric::status(Json current) const {
  Json said = source;
  said.erase("target");
  said["current"] = std::move(current);
  return {{"type", type}, {member, std::move(said)}};
}

Result<Proposal> propose_by_pods(const ScalingMetric& metric, const PodSamples& samples, const ScaledWorkload& w) {
  if (w.pods.empty()) return no_proposal("no pods returned by selector while calculating replica count");
  const PodTallies pods = TRY(tally_samples(metric, samples, w));
  PodTally counted = pods.measured;
  if (counted.pods == 0) return no_proposal("did not receive metrics for targeted pods (pods might be unready)");
  if (counted.weight == 0) return no_proposal("no metrics returned matched known pods");
  Json current = {{"averageValue", thousandths_text(counted.amount / counted.pods)}};
  double target = thousandths(json::find(metric.source, {"target", "averageValue"})), busy = target;
  if (metric.is_utilization()) {
    current["averageUtilization"] = static_cast<int64_t>(std::min(counted.level(), 2e9));
    target = static_cast<double>(json::integer(metric.source, {"target", "averageUtilization"}));
    busy = std::max(target, 100.0);
  }
  if (target <= 0) return no_proposal("its target is not positive");

  const bool up = counted.level() > target;
  if (up) counted.add(pods.starting);
  if (counted.level() != target || up)
    counted.add({pods.unmeasured.pods, up ? 0 : busy * pods.unmeasured.weight, pods.unmeasured.weight});
  const double ratio = counted.level() / target;
  const int64_t wanted = whole_replicas(ratio * counted.pods);
  if (is_tolerated(ratio, w) || up != (ratio > 1)) return Proposal{w.replicas, current};
  if (counted.pods == pods.measured.pods) return Proposal{wanted, current};
  return Proposal{up ? std::max(wanted, w.replicas) : std::min(wanted, w.replicas), current};
}

Result<Proposal> propose_by_total(const ScalingMetric& metric, double total, const ScaledWorkload& w) {
  const Json& target = json::find(metric.source, "target");
  const double each = thousandths(json::find(target, "averageValue")), all = thousandths(json::find(target, "value"));
  if (each > 0 && (all == 0 || json::str(target, "type") != "Value")) {
    const auto pods = static_cast<double>(std::max<int64_t>(w.existing, 1));
    const bool stays = w.replicas > 0 && w.existing > 0 && is_tolerated(total / (each * pods), w);
    return Proposal{stays ? w.replicas : whole_replicas(total / each),
                    {{"averageValue", thousandths_text(std::ceil(total / pods))}}};
  }
  if (all == 0) return no_proposal("its target is not positive");
  const Json current = {{"value", thousandths_text(total)}};
  if (w.replicas > 0 && is_tolerated(total / all, w)) return Proposal{w.replicas, current};
  // At least one: what has just left zero does not go back for not being ready yet.
  const auto ready = std::max<int64_t>(1, std::ranges::count_if(w.pods, api::is_pod_ready));
  return Proposal{whole_replicas(total / all * static_cast<double>(ready)), current};
}

}  // namespace skerry::controllers
