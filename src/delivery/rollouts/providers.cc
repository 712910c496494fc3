#include "delivery/rollouts/providers.h"

#include <algorithm>
#include <cstdlib>

#include "delivery/rollouts/objects.h"
#include "kube/api/pod.h"
#include "kube/api/traffic.h"
#include "kube/client/tenant_calls.h"
#include "lib/base/absence.h"
#include "lib/base/strings.h"
#include "lib/http/dial.h"
#include "lib/http/outbound.h"
#include "lib/http/proxied_host.h"
#include "lib/json/jsonpath.h"

namespace skerry::rollouts {
namespace {

constexpr size_t kLargestAnswer = 256 << 10, kKeptJobs = 20;

// [time, "0.5"]
Result<double> sample_value(const Json& sample) {
  if (sample.is_array() && sample.size() == 2 && sample[1].is_string()) {
    const char* text = sample[1].get_ref<const std::string&>().c_str();
    char* end = nullptr;
    if (const double number = std::strtod(text, &end); end != text && *end == '\0') return number;
  }
  return invalid("Prometheus returned a sample that is not a number");
}

Status add_headers(const Json& headers, http::Headers& to) {
  for (const Json& header : headers) {
    const std::string name = json::str(header, "key"), value(trim(json::str(header, "value"))), lower = to_lower(name);
    const bool frames = lower == "content-length" || lower == "transfer-encoding";
    if (frames || !is_qualified_name(name) || std::ranges::any_of(value, [](unsigned char c) { return c < ' '; }))
      return invalid("the header " + in_quotes(name) + " cannot be sent");
    to.set(name, value);
  }
  return {};
}

// "Successful", "Failed" or "Running".
const char* phase_of_job(const api::Object& job) {
  const Json value = job.json();
  return api::condition_is_true(value, "Complete") ? "Successful"
         : api::condition_is_true(value, "Failed") ? "Failed"
                                                   : "Running";
}

}  // namespace

Result<Json> prometheus_result(std::string_view answer) {
  const Json whole = json::parse_json(answer).value_or(Json());
  if (json::str(whole, "status") != "success")
    return invalid(json::str(whole, "error", "the response is not a Prometheus query result"));
  // A store that did not answer is reported as a warning beside the data of the others. Remarks on the query are not.
  for (const std::string& warning : json::strings(json::find(whole, "warnings")))
    if (!warning.starts_with("PromQL "))
      return invalid("Prometheus returned a partial result: " + warning.substr(0, 300));
  if (json::boolean(whole, "isPartial")) return invalid("Prometheus returned a partial result");
  const std::string type = json::str(whole, {"data", "resultType"});
  const Json& result = json::find(whole, {"data", "result"});
  if (type == "scalar") return Json(TRY(sample_value(result)));
  if (type != "vector" && type != "matrix") return invalid("Prometheus metric type not supported");
  Json numbers = Json::array();
  for (const Json& series : json::array_or_empty(result)) {
    if (type == "vector") numbers.push_back(TRY(sample_value(json::find(series, "value"))));
    for (const Json& sample : json::list_of(series, "values")) numbers.push_back(TRY(sample_value(sample)));
  }
  return numbers;
}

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
  TRY(add_headers(json::list_of(settings, "headers"), request.headers));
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
  http::ClientRequest request = TRY(request_of(metric));
  const auto answer = TRY(send(ns, std::move(request), json::boolean(metric.settings, "insecure"), by_tenant));
  if (metric.provider == "prometheus" && answer.body.starts_with('{')) return prometheus_result(answer.body);
  if (answer.status / 100 != 2) return invalid("received non 2xx response code: " + std::to_string(answer.status));
  if (metric.provider == "prometheus") return prometheus_result(answer.body);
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

Result<http::ClientResponse> Providers::send(const std::string& ns, http::ClientRequest request, bool insecure,
                                             bool by_tenant) {
  const http::UrlParts url = TRY(http::parse_url(request.url));
  const std::string host = to_lower(url.host), scheme = url.tls ? "https://" : "http://";
  // Put together anew, from a plain host: no other parser is to find another host in it.
  if (host.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_:") != std::string::npos)
    return invalid(in_quotes(host) + " is not a valid host name or address");
  request.url = scheme + url.host_header() + url.target;
  if (!url.user_info.empty()) request.headers.set("Authorization", "Basic " + base64_encode(url.user_info));
  http::ClientOptions options = http::outbound_options();
  options.tls.insecure = insecure;

  const Absence away;
  const auto rule = TRY(client::CallGuard::make(context_.client, client::CallKind::kAnalysis, ns, by_tenant));
  http::GuardedClient::Guard guard{
      [&](const IpAddress& address) { return rule.may_connect(host, address); },
      [&] { return stopped_ ? Error(Reason::kServiceUnavailable, "the server is stopping") : Status(); }};
  if (const api::ObjectPtr service = TRY(rule.service_named(host))) {
    const api::Meta& meta = service->meta();
    request.url = scheme + TRY(context_.pod_behind(meta.ns, meta.name, std::to_string(url.port))) + url.target;
    if (!request.headers.has("Host")) request.headers.set("Host", url.host_header());
    options.tls.server_name = host;
    options.proxy.clear();
    guard.may_connect = [](const IpAddress&) { return Status(); };
  } else if (!rule.lists_any_host() && !IpAddress::parse(host)) {  // spares the wait for a name server
    return invalid(in_quotes(host) +
                   " is not a Service of this cluster, and not in the namespace's annotation skerry.io/analysis-hosts");
  } else {
    TRY(http::check_route(host, request.url, options, guard));
  }
  return http::GuardedClient().send(options, request, guard, nullptr, nullptr);
}

}  // namespace skerry::rollouts
