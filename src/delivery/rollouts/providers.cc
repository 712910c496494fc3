#include "delivery/rollouts/providers.h"

#include <algorithm>

#include "delivery/rollouts/objects.h"
#include "kube/api/pod.h"
#include "kube/api/traffic.h"
#include "kube/client/prometheus.h"
#include "kube/client/tenant_request.h"
#include "lib/base/strings.h"
#include "lib/json/jsonpath.h"

namespace skerry::rollouts {
namespace {

constexpr size_t kLargestAnswer = 256 << 10, kKeptJobs = 20;

// "Successful", "Failed" or "Running".
const char* phase_of_job(const api::Object& job) {
  const Json value = job.json();
  return api::condition_is_true(value, "Complete") ? "Successful"
         : api::condition_is_true(value, "Failed") ? "Failed"
                                                   : "Running";
}

}  // namespace

Result<http::ClientRequest> request_of(const Metric& metric) {
  const Json& settings = metric.settings;
  const bool web = metric.provider == "web";
  http::ClientRequest request;
  request.max_body_bytes = kLargestAnswer;
  request.timeout = seconds(
      std::clamp<int64_t>(web ? json::integer(settings, "timeoutSeconds", 10) : json::integer(settings, "timeout", 30),
                          1, kLongestCallSeconds));
  request.url = json::str(settings, web ? "url" : "address");
  if (!web) {
    if (!request.url.ends_with('/')) request.url += '/';
    request.url += "api/v1/query?query=" + url_encode(json::str(settings, "query"));
  }
  request.method = json::str(settings, "method", "GET");
  if (request.method != "GET" && request.method != "POST" && request.method != "PUT")
    return invalid("the method must be GET, POST or PUT");
  if (settings.contains("jsonBody")) request.headers.set("Content-Type", "application/json");
  std::string body = settings.contains("jsonBody") ? json::dump(settings["jsonBody"]) : json::str(settings, "body");
  if (request.method != "GET") request.body = make_bytes(std::move(body));
  else if (!body.empty()) return invalid("a body needs the method POST or PUT");
  for (const Json& header : json::list_of(settings, "headers"))
    TRY(client::set_user_header(request.headers, json::str(header, "key"), json::str(header, "value")));
  return request;
}

Measurement Providers::measure(const api::Meta& run, const Metric& metric, const std::string& id, bool by_tenant) {
  if (metric.provider == "job") {
    const auto ran = run_job(run, metric, id);
    return ran ? *ran : Measurement{"Error", "", ran.error().message};
  }
  const auto result = metric.provider == "skerry" ? count_requests(run.ns, metric) : ask(run.ns, metric, by_tenant);
  if (stopped_) return {"Running"};  // that the server stops says nothing about the canary
  return result ? judge(metric, *result) : Measurement{"Error", "", result.error().message};
}

Result<Measurement> Providers::run_job(const api::Meta& run, const Metric& metric, const std::string& id) {
  const std::string name = run.uid + "-" + id;
  for (const auto& job : TRY(list_owned(context_.client, api::kJobs, run)))
    if (job->meta().name == name) return Measurement{phase_of_job(*job), "", "Job " + name};
  Json job;
  for (const char* field : {"labels", "annotations"})
    job["metadata"][field] = json::object_or_empty(json::find(metric.settings, {"metadata", field}));
  job["metadata"]["labels"]["analysisrun.argoproj.io/uid"] = run.uid;
  job["spec"] = json::object_or_empty(json::find(metric.settings, "spec"));
  job["spec"].erase("ttlSecondsAfterFinished");  // it might go before its end is seen
  TRY(create_owned(context_.client, api::kJobs, "Job", name, std::move(job), "AnalysisRun", run));
  return Measurement{"Running"};
}

Status Providers::tidy_jobs(const api::Meta& run, bool ended) {
  std::map<int64_t, api::ObjectPtr> done;
  for (const auto& job : TRY(list_owned(context_.client, api::kJobs, run))) {
    if (is_finished(phase_of_job(*job))) done[job->meta().revision] = job;
    else if (ended) TRY(remove_object(context_.client, api::kJobs, *job));
  }
  for (; done.size() > kKeptJobs; done.erase(done.begin()))
    TRY(remove_object(context_.client, api::kJobs, *done.begin()->second));
  return {};
}

Result<Json> Providers::count_requests(const std::string& ns, const Metric& metric) {
  const std::string service = json::str(metric.settings, "service");
  TRY(get_named(context_.client, api::kServices, ns, service));
  std::vector<std::string> nodes;
  for (const auto& node : TRY(context_.client.list(api::kNodes)).items)
    if (api::condition_is_true(node->json(), "Ready")) nodes.push_back(node->meta().name);
  const auto counts = TRY(api::gather_requests(context_.metrics, nodes, ns, service, seconds(metric.window_s)));
  if (counts.total() < json::integer(metric.settings, "minRequests", 1))
    return invalid("too few requests for Service " + in_quotes(service) +
                   " have passed the Ingress: " + std::to_string(counts.total()));
  Json result;
  result["requests"] = counts.total();
  result["successRate"] = counts.success_rate().value_or(1);
  for (const int percentile : {50, 90, 95, 99})
    result["p" + std::to_string(percentile) + "Ms"] = counts.latency_ms(percentile / 100.0).value_or(0);
  return result;
}

Result<Json> Providers::ask(const std::string& ns, const Metric& metric, bool by_tenant) {
  client::TenantRequest call{ns, TRY(request_of(metric)), json::boolean(metric.settings, "insecure"), by_tenant};
  const auto answer = TRY(client::send_for_namespace(context_, std::move(call), stopped_));
  if (metric.provider == "prometheus" && answer.body.starts_with('{')) return client::prometheus_result(answer.body);
  if (answer.status / 100 != 2) return invalid("received non 2xx response code: " + std::to_string(answer.status));
  if (metric.provider == "prometheus") return client::prometheus_result(answer.body);
  const auto parsed = json::parse_json(answer.body);
  const std::string_view text = trim(answer.body);
  if (!parsed && answer.headers.get("Content-Type").starts_with("application/json") &&
      (text.starts_with('{') || text.starts_with('[')))
    return invalid("the response is not valid JSON; it may be cut short");
  const Json whole = parsed ? *parsed : Json(text);
  const std::string path = json::str(metric.settings, "jsonPath");
  if (path.empty()) return whole;
  return TRY(json::JsonPath::parse(path)).first(whole, 100'000);
}

}  // namespace skerry::rollouts
