#include "delivery/rollouts/ignored.h"

#include <algorithm>

#include "delivery/rollouts/gateway_plugin.h"
#include "delivery/rollouts/providers.h"
#include "kube/api/ignored_fields.h"
#include "lib/base/regex.h"
#include "lib/base/strings.h"

namespace skerry::rollouts {
namespace {

using api::FieldPlace;

void check_use_of_analysis(const FieldPlace& analysis, bool background) {
  if (!background) analysis["startingStep"].ignore("only an analysis in the background waits for a step");
  for (const FieldPlace& reference : analysis["templates"].items()) reference.only("templateName clusterScope");
  for (const FieldPlace& argument : analysis["args"].items())
    if (argument["valueFrom"]) argument["value"].ignore("valueFrom overrides it");
  analysis["analysisRunMetadata"].only("labels annotations");
}

void check_ignored_in_step(const FieldPlace& step) {
  check_use_of_analysis(step["analysis"], false);
  const FieldPlace scale = step["setCanaryScale"];
  if (scale["matchTrafficWeight"].value() == true) scale["replicas"].ignore("matchTrafficWeight overrides it");
  if (scale["matchTrafficWeight"].value() == true || scale["replicas"])
    scale["weight"].ignore("replicas or matchTrafficWeight overrides it");
}

void check_ignored_in_routing(const FieldPlace& canary) {
  const FieldPlace routing = canary["trafficRouting"], plugin = routing["plugins"][kGatewayPlugin];
  plugin["configMap"].ignore("Skerry keeps its state in the routes");
  if (!plugin || routing["nginx"] ||
      std::ranges::any_of(route_targets(canary.value(), ""), &RouteTarget::uses_header_routes))
    return;
  for (const FieldPlace& step : canary["steps"].items()) step["setHeaderRoute"].ignore("no route has useHeaderRoutes");
}

void check_ignored_in_provider(const FieldPlace& provider) {
  for (const FieldPlace& timeout : {provider["web"]["timeoutSeconds"], provider["prometheus"]["timeout"]})
    timeout.within(1, kLongestCallSeconds);
  for (const char* name : {"web", "prometheus"}) {
    provider[name]["insecure"].boolean();
    for (const FieldPlace& header : provider[name]["headers"].items()) header.only("key value"), header["value"].text();
  }
  if (provider["web"]["jsonBody"]) provider["web"]["body"].ignore("jsonBody overrides it");
  else provider["web"]["body"].text();
  provider["skerry"]["minRequests"].within(0, INT64_MAX);
  provider["job"]["metadata"].only("labels annotations");
  provider["job"]["spec"]["ttlSecondsAfterFinished"].ignore("the run removes its Jobs itself");
}

// As metric.cc matches them. A name with an argument in it is known only later, and may be any.
bool names_a_metric(const std::string& wanted, const Json& metrics) {
  const auto pattern = Regex::compile("^(?:" + wanted + ")$");
  return std::ranges::any_of(metrics, [&](const Json& metric) {
    const std::string name = json::str(metric, "name");
    return name == wanted || name.find("{{") != name.npos || (pattern && pattern->search(name));
  });
}

}  // namespace

std::vector<std::string> ignored_in_rollout(const Json& spec) {
  api::IgnoredFields ignored;
  const FieldPlace root(ignored, spec, "spec"), canary = root["strategy"]["canary"];
  root["template"].only("metadata spec");
  check_use_of_analysis(canary["analysis"], true);
  for (const FieldPlace& step : canary["steps"].items()) check_ignored_in_step(step);
  for (const char* field : {"prePromotionAnalysis", "postPromotionAnalysis"})
    check_use_of_analysis(root["strategy"]["blueGreen"][field], false);
  if (canary["trafficRouting"]) {
    check_ignored_in_routing(canary);
    for (const char* field : {"maxSurge", "maxUnavailable"})
      canary[field].ignore("with trafficRouting the weight decides how many pods there are");
  } else {
    for (const char* field : {"minPodsPerReplicaSet", "scaleDownDelayRevisionLimit", "abortScaleDownDelaySeconds"})
      canary[field].ignore("it needs trafficRouting");
  }
  return ignored.list();
}

std::vector<std::string> ignored_in_analysis(const Json& spec) {
  constexpr size_t kMostChecked = 20;  // a run with more is refused
  constexpr int64_t kMostRetained = 50;
  api::IgnoredFields ignored;
  const FieldPlace root(ignored, spec, "spec");
  const Json& metrics = json::list_of(spec, "metrics");
  if (metrics.size() > kMostChecked) return {};
  for (const FieldPlace& metric : root["metrics"].items()) check_ignored_in_provider(metric["provider"]);
  for (const std::string list : {"dryRun", "measurementRetention"}) {
    if (root[list].value().size() > kMostChecked) return {};
    for (const FieldPlace& entry : root[list].items()) {
      entry.only(list == "dryRun" ? "metricName" : "metricName limit");
      if (list != "dryRun") entry["limit"].within(1, kMostRetained);
      if (!names_a_metric(json::str(entry.value(), "metricName"), metrics)) entry.ignore("it names no metric");
    }
  }
  return ignored.list();
}

std::string note_ignored(const std::vector<std::string>& ignored, const Json& before, Json& status) {
  if (ignored.empty()) {
    if (status.is_object()) status.erase("ignoredFields");
    return "";
  }
  status["ignoredFields"] = ignored;
  return json::find(before, "ignoredFields") == status["ignoredFields"] ? "" : join(ignored, "; ");
}

}  // namespace skerry::rollouts
