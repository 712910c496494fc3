#include "kube/client/prometheus.h"

#include <cstdlib>

namespace skerry::client {
namespace {

// [time, "0.5"]
Result<double> sample_value(const Json& sample) {
  if (sample.is_array() && sample.size() == 2 && sample[1].is_string()) {
    const char* text = sample[1].get_ref<const std::string&>().c_str();
    char* end = nullptr;
    if (const double number = std::strtod(text, &end); end != text && *end == '\0') return number;
  }
  return Error(Reason::kInvalid, "Prometheus returned a sample that is not a number");
}

}  // namespace

Result<Json> prometheus_result(std::string_view answer) {
  const Json whole = json::parse_json(answer).value_or(Json());
  if (json::str(whole, "status") != "success")
    return Error(Reason::kInvalid, json::str(whole, "error", "the response is not a Prometheus query result"));
  // A store that did not answer is reported as a warning beside the data of the others. Remarks on the query are not.
  for (const std::string& warning : json::strings(json::find(whole, "warnings")))
    if (!warning.starts_with("PromQL "))
      return Error(Reason::kInvalid, "Prometheus returned a partial result: " + warning.substr(0, 300));
  if (json::boolean(whole, "isPartial")) return Error(Reason::kInvalid, "Prometheus returned a partial result");
  const std::string type = json::str(whole, {"data", "resultType"});
  const Json& result = json::find(whole, {"data", "result"});
  if (type == "scalar") return Json(TRY(sample_value(result)));
  if (type != "vector" && type != "matrix") return Error(Reason::kInvalid, "Prometheus metric type not supported");
  Json numbers = Json::array();
  for (const Json& series : json::array_or_empty(result)) {
    if (type == "vector") numbers.push_back(TRY(sample_value(json::find(series, "value"))));
    for (const Json& sample : json::list_of(series, "values")) numbers.push_back(TRY(sample_value(sample)));
  }
  return numbers;
}

}  // namespace skerry::client
