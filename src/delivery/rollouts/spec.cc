#include "delivery/rollouts/spec.h"

#include "delivery/rollouts/gateway_plugin.h"
#include "kube/api/quantity.h"
#include "kube/api/selector.h"
#include "lib/base/regex.h"
#include "lib/base/strings.h"

namespace skerry::rollouts {
namespace {

constexpr size_t kMostHeaders = 8;

// A route with nothing but its name takes the one of that name away.
void set_route(Json& route, const Json& step) {
  if (!json::list_of(step, "match").empty() || step.contains("percentage")) route = step;
  else if (step.is_object() && json::str(step, "name") == json::str(route, "name")) route = nullptr;
}

Status check_route(const Json& before, const Json& after, const std::string& pattern, const std::string& path) {
  if (!before.is_null() && !after.is_null() && json::str(before, "name") != json::str(after, "name"))
    return invalid(path + ": Skerry supports one route of a kind at a time: take " + json::str(before, "name") +
                   " away first");
  if (auto regex = Regex::compile(pattern); !regex) return invalid(path + ": " + regex.error().message);
  return {};
}

Status check_step(const Json& canary, size_t index) {
  const Json& step = json::list_of(canary, "steps")[index];
  const std::string path = "spec.strategy.canary.steps[" + std::to_string(index) + "]";
  TRY(only_fields(step, path, "setWeight pause analysis setCanaryScale setHeaderRoute setMirrorRoute"));
  if (!step.is_object() || step.size() != 1) return invalid(path + " must do exactly one thing");
  if (std::max(json::integer(step, "setWeight"), json::integer(step, {"setCanaryScale", "weight"})) >
      whole_weight(canary))
    return invalid(path + ": a weight needs to be between 0 and " + std::to_string(whole_weight(canary)));
  if (const Json& duration = json::find(step, {"pause", "duration"}); !duration.is_null())
    if (auto time = seconds_of(duration); !time) return invalid(path + ".pause.duration: " + time.error().message);
  const std::string& kind = step.begin().key();
  if (!kind.starts_with("set") || kind == "setWeight") return {};
  if (!canary.contains("trafficRouting")) return invalid(path + "." + kind + " requires trafficRouting");

  const Route before = index == 0 ? Route() : stage_at(canary, index - 1).route, after = stage_at(canary, index).route;
  const Json& matches = json::list_of(step.front(), "match");
  const bool has_ingress = json::find(canary, {"trafficRouting", "nginx"}).is_object();
  if (kind == "setMirrorRoute") {
    if (!has_ingress) return invalid(path + ".setMirrorRoute requires trafficRouting.nginx");
    for (const Json& match : matches) TRY(only_fields(match, path + ".setMirrorRoute.match", "method path"));
    return check_route(before.mirror, after.mirror, mirror_pattern(step.front()), path);
  }
  if (matches.size() > (has_ingress ? 1 : kMostHeaders))
    return invalid(path + ".setHeaderRoute.match: Skerry supports one header for an Ingress, and " +
                   std::to_string(kMostHeaders) + " for the Gateway API");
  for (const Json& match : matches)
    TRY(check_route(before.header, after.header, pattern_of(json::find(match, "headerValue")), path));
  return {};
}

Status check_canary(const Json& spec) {
  const Json &canary = strategy_of(spec), &routing = json::find(canary, "trafficRouting");
  const std::string path = "spec.strategy.canary";
  TRY(only_fields(canary, path,
                  "steps analysis canaryService stableService trafficRouting maxSurge maxUnavailable "
                  "dynamicStableScale minPodsPerReplicaSet scaleDownDelaySeconds scaleDownDelayRevisionLimit "
                  "abortScaleDownDelaySeconds"));
  TRY(only_fields(routing, path + ".trafficRouting", "nginx plugins managedRoutes maxTrafficWeight"));
  TRY(check_gateway_plugin(canary));
  if (whole_weight(canary) < 1) return invalid(path + ".trafficRouting.maxTrafficWeight must be at least 1");
  const bool has_router = !stable_ingresses_of(spec).empty() || !gateway_plugin(canary).is_null();
  if (routing.is_object() && (services_of(spec).size() != 2 || !has_router))
    return invalid(path + ".trafficRouting requires canaryService, stableService, and nginx.stableIngress or plugins." +
                   kGatewayPlugin);
  for (const char* field : {"dynamicStableScale", "scaleDownDelaySeconds"})
    if (routing.is_null() && canary.contains(field) && canary[field] != false)
      return invalid(path + "." + field + " requires trafficRouting");
  for (const char* field : {"maxSurge", "maxUnavailable"}) {
    const int64_t pods = canary.contains(field) ? api::scaled_value(canary[field], 100, true).value_or(-1) : 0;
    if (pods < 0 || pods > INT32_MAX) return invalid(path + "." + field + " must be a number of pods or a percentage");
  }
  for (size_t i = 0; i < json::list_of(canary, "steps").size(); ++i) TRY(check_step(canary, i));
  return {};
}

}  // namespace

const Json& strategy_of(const Json& spec) {
  return json::find(spec, {"strategy", is_canary(spec) ? "canary" : "blueGreen"});
}

std::vector<std::string> services_of(const Json& spec) {
  std::vector<std::string> names;
  for (const char* field : {"stableService", "canaryService", "activeService", "previewService"})
    if (std::string name = json::str(strategy_of(spec), field); !name.empty()) names.push_back(std::move(name));
  return names;
}

std::vector<std::string> stable_ingresses_of(const Json& spec) {
  const Json& nginx = json::find(strategy_of(spec), {"trafficRouting", "nginx"});
  auto names = json::strings(json::find(nginx, "stableIngresses"));
  if (nginx.contains("stableIngress")) names.push_back(json::str(nginx, "stableIngress"));
  return names;
}

Status check_spec(const Json& spec) {
  TRY(only_fields(spec, "spec",
                  "replicas selector template workloadRef strategy paused minReadySeconds analysis "
                  "revisionHistoryLimit progressDeadlineSeconds progressDeadlineAbort rollbackWindow"));
  if (!json::find(spec, {"template", "spec"}).is_object())
    return invalid("spec.template or spec.workloadRef is required");
  const auto selector = api::LabelSelector::from_json(json::find(spec, "selector"));
  const Json& labels = json::find(spec, {"template", "metadata", "labels"});
  if (!selector || selector->empty() || !labels.is_object() || !selector->matches_json(labels))
    return invalid("spec.selector must select the labels of the template, and not all pods");
  if (json::find(spec, "strategy").size() != 1) return invalid("spec.strategy needs either canary or blueGreen");
  if (const auto names = services_of(spec); names.size() == 2 && names[0] == names[1])
    return invalid("spec.strategy names the Service " + in_quotes(names[0]) +
                   " twice: two different ones are required");
  if (is_canary(spec)) return check_canary(spec);
  return only_fields(strategy_of(spec), "spec.strategy.blueGreen",
                     "activeService previewService previewReplicaCount autoPromotionEnabled autoPromotionSeconds "
                     "prePromotionAnalysis postPromotionAnalysis scaleDownDelaySeconds scaleDownDelayRevisionLimit "
                     "abortScaleDownDelaySeconds");
}

Stage stage_at(const Json& canary, size_t index) {
  const Json& steps = json::list_of(canary, "steps");
  if (index >= steps.size()) return {.route = {.weight = whole_weight(canary)}};
  Stage stage;
  for (size_t i = 0; i <= index; ++i) {
    stage.route.weight = json::integer(steps[i], "setWeight", stage.route.weight);
    set_route(stage.route.header, json::find(steps[i], "setHeaderRoute"));
    set_route(stage.route.mirror, json::find(steps[i], "setMirrorRoute"));
    if (const Json& scale = json::find(steps[i], "setCanaryScale"); scale.is_object())
      stage.scale = json::boolean(scale, "matchTrafficWeight") ? Json() : scale;
  }
  return stage;
}

std::string pattern_of(const Json& match, const std::string& any) {
  if (match.contains("regex")) {
    std::string regex = json::str(match, "regex");
    if (regex.starts_with('^')) regex.erase(0, 1);
    if (regex.ends_with('$') && !regex.ends_with("\\$")) regex.pop_back();
    return "(?:" + regex + ")";
  }
  const bool exact = match.contains("exact");
  std::string pattern;
  for (const char c : json::str(match, exact ? "exact" : "prefix")) {
    if (std::string_view("\\.+*?()|[]{}^$").find(c) != std::string_view::npos) pattern += '\\';
    pattern += c;
  }
  return exact ? pattern : pattern + any;
}

std::string mirror_pattern(const Json& mirror) {
  std::vector<std::string> each;
  for (const Json& match : json::list_of(mirror, "match"))
    each.push_back("^" + pattern_of(json::find(match, "method"), "\\S*") + " " + pattern_of(json::find(match, "path")) +
                   "$");
  return join(each, "|");
}

}  // namespace skerry::rollouts
