#include "delivery/rollouts/metric.h"

#include <doctest/doctest.h>

#include "delivery/rollouts/providers.h"
#include "kube/client/prometheus.h"
#include "lib/json/yaml.h"

namespace skerry::rollouts {
namespace {

std::string judged(const char* success, const char* failure, const Json& result) {
  Metric metric;
  metric.success = success;
  metric.failure = failure;
  return judge(metric, result).phase;
}

TEST_CASE("analysis: conditions mean what they do in Argo's examples") {
  const struct {
    const char *condition, *good, *bad;
  } cases[] = {{"result[0] >= 0.95", "[1]", "[0.9]"},
               {"result[0] * 100 > 95", "[0.96]", "[0.95]"},
               {"result < .5 or result == 1e+2", "100", "1"},
               {"len(result) == 0 || result[0] < 5", "[]", "[5]"},
               {"all(result, # < 5)", "[1, 2]", "[1, 5]"},
               {"none(result, {# in [1, 2]})", "[3]", "[3, 2]"},
               {"asInt(result) <= 10 and not (asFloat(result) < 1)", "'10'", "'0'"},
               {"default(result, 0) < 0.05", "null", "1"},
               {"result != nil && !isNil(result)", "1", "null"},
               {"result.ok && result.p99Ms < 500", "{ok: true, p99Ms: 3}", "{ok: false}"},
               {"result == 'not 1'", "not 1", "other"},
               {"size(result) == 1 && result.all(x, x > 1)", "[2]", "[1]"}};
  for (const auto& c : cases) {
    CAPTURE(std::string(c.condition));
    CHECK(judged(c.condition, "", *json::parse_yaml(c.good)) == "Successful");
    CHECK(judged(c.condition, "", *json::parse_yaml(c.bad)) == "Failed");
    CHECK(judged("", c.condition, *json::parse_yaml(c.good)) == "Failed");
  }
  CHECK(judged("result > 9", "result < 5", 7) == "Inconclusive");
  for (const char* wrong : {"result[0] > 1", "result", "len(", "'\\", ")"})
    CHECK(judged(wrong, "", Json::array()) == "Error");
}

TEST_CASE("analysis: what Prometheus answers") {
  const Json odd = *client::prometheus_result(
      R"({"status":"success","data":{"resultType":"vector","result":[{"value":[1,"NaN"]},{"value":[1,"+Inf"]}]}})");
  CHECK(judge({}, odd).value == "[NaN,+Inf]");
  CHECK(judged("result[0] >= 0.95", "", odd) == "Failed");
  CHECK(judged("result[0] >= 0.95", "result[0] < 0.95", odd) == "Inconclusive");
  CHECK(judged("", "!(result[0] >= 0.95)", odd) == "Failed");
  CHECK(judged("isNaN(result[0]) && isInf(result[1]) && !isNaN(result[1]) && !isInf(1)", "", odd) == "Successful");
  CHECK(*client::prometheus_result(R"({"status":"success","data":{"resultType":"scalar","result":[1,"2.5"]}})") == 2.5);
  CHECK(client::prometheus_result(R"({"status":"error","error":"parse error"})").error().message == "parse error");
  CHECK(!client::prometheus_result(R"({"status":"success","data":{"resultType":"vector","result":[{}]}})"));
}

TEST_CASE("analysis: measurements come to a verdict with the last of these, not before") {
  const struct {
    std::string limits, measured, verdict;
  } cases[] = {{"count: 3", "SSS", "Successful"},
               {"count: 3", "SF", "Failed"},
               {"count: '3', failureLimit: 1", "FSS", "Successful"},
               {"failureLimit: 1", "FSSSSSSSSSSSF", "Failed"},
               {"count: 2", "EEEESEEEEE", "Error"},
               {"inconclusiveLimit: 1", "ISI", "Inconclusive"},
               {"failureLimit: -1, consecutiveSuccessLimit: 2", "FSFSS", "Successful"},
               {"failureLimit: -1, consecutiveSuccessLimit: 2, count: 2", "FS", "Failed"}};
  const std::map<char, std::string> phases = {
      {'S', "Successful"}, {'F', "Failed"}, {'E', "Error"}, {'I', "Inconclusive"}};
  for (const auto& c : cases) {
    CAPTURE(c.measured);
    const Metric metric =
        metrics_of(*json::parse_yaml("metrics: [{name: m, interval: 1m, provider: {web: {url: u}}, " + c.limits + "}]"),
                   {})
            ->front();
    Json status;
    Json& result = status["metricResults"][0];
    for (const char letter : c.measured) {
      CHECK(!is_finished(json::str(status, "phase")));
      add_measurement(metric, result, {phases.at(letter)}, "", "");
      CHECK(seconds_to_next(metric, result, "", [](auto&, auto&) { return 1; }) == (letter == 'E' ? 9 : 59));
      assess_run(status, false);
    }
    CHECK(status["phase"] == c.verdict);
    CHECK(result["measurements"].size() <= 10);
    result["dryRun"] = true;
    assess_run(status, false);
    CHECK(status["phase"] == "Successful");
  }
}

TEST_CASE("analysis: templates and arguments make a run") {
  const Json rollout = *json::parse_yaml("{metadata: {name: web, labels: {a.b/c: label}}, status: {stableRS: old}}");
  const auto url_with = [&](const std::string& argument, bool must_end = false) {
    const auto run =
        make_run(rollout, *json::parse_yaml("{templates: [{templateName: t}], args: [{" + argument + "}]}"), must_end,
                 "new", [](auto&, bool) {
                   return json::parse_yaml(
                       "spec: {templates: [{templateName: t}], args: [{name: x}], metrics: [{name: m, interval: 1s, "
                       "provider: {web: {url: '{{{ args.x }}}'}}}]}");
                 });
    if (!run) return run.error().message;
    const Json& spec = (*run)["spec"];
    return json::str(metrics_of(spec, {{"x", json::str(spec["args"][0], "value")}})->front().settings, "url");
  };
  CHECK(url_with("name: x, value: '{{args.x}}'") == "{{{args.x}}}");
  CHECK(url_with("name: x, valueFrom: {podTemplateHashValue: Stable}") == "{old}");
  CHECK(url_with("name: x, valueFrom: {fieldRef: {fieldPath: metadata.name}}") == "{web}");
  CHECK(url_with("name: x, valueFrom: {fieldRef: {fieldPath: \"metadata.labels['a.b/c']\"}}") == "{label}");
  CHECK(url_with("name: other") == "args.x was not resolved");
  CHECK(url_with("name: x, value: v", true).find("runs indefinitely") != std::string::npos);
  CHECK(!with_arguments("{{args.a}}{{args.a}}", {{"a", std::string(200'000, 'x')}}));
}

TEST_CASE("analysis: a run is a tenant's if the Rollout's status could rewrite its URL") {
  const auto is_marked = [](const std::string& from, const std::string& stable) {
    const Json rollout = {{"status", {{"stableRS", stable}}}};
    const Json analysis =
        *json::parse_yaml("{templates: [{templateName: t}], args: [{name: x, valueFrom: " + from + "}]}");
    const auto run = make_run(rollout, analysis, false, "new", [](auto&, bool) {
      return json::parse_yaml(
          "spec: {args: [{name: x}], metrics: [{name: m, provider: {web: {url: 'http://a{{args.x}}'}}}]}");
    });
    return run.value().at("metadata").at("annotations").contains("skerry.io/written-by-tenant");
  };
  for (const char* from : {"{podTemplateHashValue: Stable}", "{fieldRef: {fieldPath: status.stableRS}}"}) {
    CHECK(!is_marked(from, "5d8f7c9b4"));
    CHECK(is_marked(from, "@web.bank/"));
  }
}

TEST_CASE("analysis: no request can hide another") {
  Metric metric;
  metric.provider = "web";
  for (const char* settings : {R"(method: "GET / HTTP/1.1")", R"(headers: [{key: a, value: "b\r\nc: d"}])",
                               R"(headers: [{key: "a\nb"}])", "headers: [{key: Content-Length, value: '0'}]"}) {
    metric.settings = *json::parse_yaml(settings);
    CHECK(!request_of(metric));
  }
}

TEST_CASE("analysis: a partial result of Prometheus is an error") {
  const auto with = [](const std::string& more) {
    return client::prometheus_result(R"({"status":"success","data":{"resultType":"scalar","result":[1,"1"]},)" + more +
                                     "}");
  };
  CHECK(!with(R"("warnings":["store down"])"));
  CHECK(!with(R"("isPartial":true)"));
  CHECK(with(R"("warnings":["PromQL info: x"])").has_value());
}

}  // namespace
}  // namespace skerry::rollouts
