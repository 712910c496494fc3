#include "delivery/gitops/charts/translation.h"

#include <algorithm>

#include "delivery/gitops/applications/names.h"
#include "delivery/helm/chart.h"
#include "lib/base/strings.h"
#include "lib/json/extent.h"
#include "lib/tree/tree.h"

namespace skerry::gitops {
namespace {

constexpr std::string_view kStaticCharts = "https://%{KUBERNETES_API}%/static/";

Result<void> translate_origin(const Json& chart, ChartTranslation& out) {
  const Json& spec = json::find(chart, "spec");
  const std::string name = json::str(spec, "chart"), repo = json::str(spec, "repo");
  if (!json::str(spec, "chartContent").empty()) {
    out.source["supplied"]["by"] = "spec.chartContent";
    return {};
  }
  if (name.starts_with(kStaticCharts)) {
    out.static_file = name.substr(kStaticCharts.size());
    if (!tree::is_path(out.static_file) || json::str(chart, {"metadata", "namespace"}) != kAdministratorsNamespace)
      return Error(
          Reason::kInvalid,
          "spec.chart: only HelmCharts in kube-system may use the server's files, and only those under static/");
    out.source["supplied"]["by"] = "server/static/" + out.static_file;
    return {};
  }
  const bool is_url = name.find("://") != std::string::npos;
  if (!is_url && (name.empty() || repo.empty()))
    return Error(Reason::kInvalid, "spec.chart must be a URL, or the name of a chart in spec.repo");
  Json& origin = out.source["chart"];
  origin["url"] = is_url ? name : repo;
  if (!is_url) origin["name"] = name.substr(name.find('/') + 1);  // "repository/chart"
  if (spec.contains("version")) origin["version"] = spec["version"];
  if (json::boolean(spec, "plainHTTP")) origin["plainHTTP"] = true;
  if (json::boolean(spec, "authPassCredentials")) origin["passCredentials"] = true;
  if (json::boolean(spec, "insecureSkipTLSVerify")) out.source["insecureSkipTLSVerify"] = true;
  out.source["interval"] = "8760h";  // k3s does not look for newer versions either
  for (const char* field : {"authSecret", "dockerRegistrySecret", "repoCA", "repoCAConfigMap"})
    if (!json::str(spec, field, json::str(spec, {field, "name"})).empty()) out.source["secretRef"]["name"] = out.name;
  return {};
}

// An Application's own values win over those of its Secrets. So values that a Secret is to win over go into one, too.
Result<void> translate_values(const Json& spec, const std::string& key, ChartTranslation& out) {
  Json& helm = out.application["helm"];
  const auto content = helm::parse_values(json::str(spec, "valuesContent"));
  if (!content) return Error(Reason::kInvalid, "valuesContent of the " + key + ": " + content.error().message);
  helm::merge_values(helm["values"], *content);
  helm::merge_values(helm["values"], json::find(spec, "values"));
  auto refer = [&](const std::string& secret, const std::string& entry, bool optional) {
    Json& reference = helm["valuesFrom"].emplace_back();
    reference["kind"] = "Secret", reference["name"] = secret, reference["key"] = entry;
    if (optional) reference["optional"] = true;
  };
  for (const Json& secret : json::list_of(spec, "valuesSecrets")) {
    if (!helm["values"].empty()) {
      out.secret[key] = json::dump(std::exchange(helm["values"], Json::object()));
      refer(out.name, key, false);
    }
    for (const std::string& entry : json::strings(json::find(secret, "keys")))
      refer(json::str(secret, "name"), entry, json::boolean(secret, "ignoreUpdates"));
  }
  return {};
}

// Text stays text, but for three words and "{a,b}".
Json value_of_set(const Json& value) {
  if (!value.is_string()) return value;
  const std::string text = value.get<std::string>(), word = to_lower(text);
  const bool is_keyword = word == "null" || word == "true" || word == "false";
  return helm::parse_set_value(text, /*as_string=*/!is_keyword);
}

}  // namespace

Result<ChartTranslation> translate_chart(const Json& chart, const Json& config) {
  const Json& spec = json::find(chart, "spec");
  const std::string release = json::str(chart, {"metadata", "name"});
  ChartTranslation out{.name = "helm-" + release};
  TRY(translate_origin(chart, out));
  TRY(translate_values(spec, "HelmChart", out));
  TRY(translate_values(json::find(config, "spec"), "HelmChartConfig", out));
  Json& application = out.application;
  size_t made = 0;
  for (const auto& [path, value] : json::object_or_empty(json::find(spec, "set")).items()) {
    // An index makes all the items before it.
    if (Json alone; helm::set_value(alone, path, nullptr)) made += json::extent_of(alone).values;
    if (made > json::kMaxBodyValues) return Error(Reason::kInvalid, "spec.set: too many values");
    if (auto set = helm::set_value(application["helm"]["values"], path, value_of_set(value)); !set)
      return Error(Reason::kInvalid, "spec.set: " + set.error().message);
    if (value.is_number_integer()) application["helm"]["integerValues"].push_back(path);
  }
  application["helm"]["releaseName"] = release;
  application["source"] = out.name;
  application["format"] = "Helm";
  application["pruneLimit"] = "100%";
  application["drift"] = "Report";
  const bool aborts = json::str(config, {"spec", "failurePolicy"}, json::str(spec, "failurePolicy")) == "abort";
  application["rollback"] = !aborts;
  // The backoff of the Job in which k3s runs Helm.
  if (!aborts)
    application["retry"] = {{"installLimit", 1000}, {"backoff", {{"duration", "10s"}, {"maxDuration", "6m"}}}};
  for (const char* field : {"targetNamespace", "createNamespace", "timeout"})
    if (spec.contains(field)) application[field] = spec[field];
  return out;
}

std::string chart_digest(const Json& chart, const Json& config) {
  Json inputs = Json::array();
  for (const Json* object : {&chart, &config})
    for (const char* field : {"chart", "repo", "version", "chartContent", "targetNamespace", "valuesContent", "values",
                              "valuesSecrets", "set"})
      inputs.push_back(json::find(*object, {"spec", field}));
  return tree::digest_of(json::dump(inputs)).substr(0, 16);
}

Json chart_conditions(const Result<Json>& application) {
  Json ready, failed;
  ready["type"] = "Ready", ready["status"] = application ? "Unknown" : "False";
  bool has_failed = !application;
  if (!application) {
    ready["reason"] = reason_name(application.error().reason);
    ready["message"] = application.error().message;
  } else if (const Json& status = json::find(*application, "status");
             json::integer(status, "observedGeneration") == json::integer(*application, {"metadata", "generation"})) {
    has_failed = json::str(status, "phase") == "Failed" || json::str(status, "phase") == "RolledBack";
    for (const Json& condition : json::list_of(status, "conditions"))
      if (json::str(condition, "type") == "Ready")
        for (const char* field : {"status", "reason", "message"}) ready[field] = json::str(condition, field);
  }
  if (has_failed) failed = ready;
  failed["type"] = "Failed", failed["status"] = has_failed ? "True" : "False";
  return Json::array({ready, failed});
}

}  // namespace skerry::gitops
