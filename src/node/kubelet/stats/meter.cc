#include "node/kubelet/stats/meter.h"

#include <algorithm>

#include "lib/base/absence.h"
#include "lib/base/process_metrics.h"
#include "lib/base/strings.h"
#include "lib/base/url.h"
#include "lib/http/client.h"
#include "lib/os/sysinfo.h"
#include "node/common/node_metrics.h"
#include "node/kubelet/stats/exposition.h"
#include "node/kubelet/stats/reports.h"
#include "node/kubelet/stats/volume_counts.h"

namespace skerry::agent {
namespace {

Measured measured_json(const Json& value) { return {"application/json", json::dump(value)}; }
Measured measured_series(std::string text) { return {"text/plain; version=0.0.4", std::move(text)}; }

// False: one has none yet.
bool add_processor_rates(NodeReading& node, Rates& rates, MonoTime now) {
  bool complete = true;
  const auto add = [&](Counters& c) {
    c.nanocores = rates.note(c.id, static_cast<double>(c.stats.cpu_usage_ns), now);
    complete &= c.nanocores.has_value();
  };
  add(node);
  for (PodReading& pod : node.pods) {
    add(pod);
    std::ranges::for_each(pod.containers, add);
  }
  return complete;
}

// Follows no redirect: the pod would choose where this node connects.
Result<std::string> fetch_published(const std::string& url) {
  http::ClientOptions options;
  options.tls.insecure = true;  // pods have no certificate that could be checked
  http::ClientRequest request;
  request.url = url;
  request.headers.add("Accept", "text/plain;version=0.0.4");
  request.connect_timeout = request.timeout = seconds(2);
  request.max_body_bytes = 2 << 20;
  const Absence waits;
  if (!waits.allowed()) return Error(Reason::kTooManyRequests, "its node has too many metrics requests in progress");
  auto answer = http::Client(std::move(options)).send(request);
  if (!answer) return Error(Reason::kServiceUnavailable, "no answer from " + url + " within 2 s and 2 MB");
  if (answer->status != 200)
    return Error(Reason::kServiceUnavailable, url + " answers " + std::to_string(answer->status));
  return std::move(answer->body);
}

}  // namespace

Result<std::string> published_at(const Json& pod, const std::string& ip) {
  if (json::boolean(pod, {"spec", "hostNetwork"}))
    return Error(Reason::kForbidden, "metrics are not read from the host's network");
  const Json& notes = json::find(pod, {"metadata", "annotations"});
  const int64_t port = parse_int(json::str(notes, "prometheus.io/port")).value_or(0);
  if (port < 1 || port > 65535) return Error(Reason::kBadRequest, "its annotation prometheus.io/port names no port");
  const std::string path = json::str(notes, "prometheus.io/path", "/metrics");
  if (!path.starts_with('/') || path.size() > 1000 ||
      std::ranges::any_of(path, [](char c) { return c <= ' ' || c > '~'; }))
    return Error(Reason::kBadRequest, "its annotation prometheus.io/path is not a valid path");
  if (ip.empty()) return Error(Reason::kServiceUnavailable, "it does not run");
  const bool tls = json::str(notes, "prometheus.io/scheme") == "https";
  return (tls ? "https://" : "http://") + url_host(ip) + ":" + std::to_string(port) + path;
}

Meter::Meter(Parts parts) : p_(std::move(parts)), storage_(p_.options, p_.runtime, p_.clock) {
  checks_.add({"syncloop", [this] { return p_.options.metrics->check_sync_loop(); }});
  checks_.add({"housekeeping", p_.check_housekeeping});
}

Result<Measured> Meter::answer(const std::string& path, const http::Query& query) {
  if (path == "/healthz") return health("", query);
  if (constexpr std::string_view prefix = "/healthz/"; path.starts_with(prefix))
    return health(path.substr(prefix.size()), query);
  if (path == "/metrics") return measured_series(kubelet_series());
  if (path == "/metrics/probes") return measured_series(probe_series());
  if (path == "/metrics/slis") return measured_series(health_series());
  if (path == "/configz") return measured_json(configuration_report(p_.options));
  if (path == "/stats/usage") return measured_json(usage_report(read_with_rates()));
  if (path == "/stats/published") return measured_json(TRY(published(query)));
  if (path == "/metrics/resource") return measured_series(resource_series(read()));
  if (path == "/metrics/cadvisor") {
    NodeReading node = read();
    read_traffic(node);
    read_details(node, p_.options.root_cgroup);
    return measured_series(cadvisor_series(node, os::system_info().cpus));
  }
  if (path != "/stats/summary") return Error(Reason::kNotFound, "404 page not found");
  NodeReading node = read_with_rates();
  if (!query.flag("only_cpu_and_memory")) {
    read_traffic(node);
    storage_.add_ephemeral(node);
    storage_.add_claims(node, p_.pod);
  }
  return measured_json(summary_report(node, p_.options.node_name));
}

Measured Meter::health(const std::string& only, const http::Query& query) {
  auto [code, body] = checks_.serve({"healthz", only, query.all("exclude"), query.has("verbose")});
  return {"text/plain; charset=utf-8", std::move(body), code};
}

std::string Meter::health_series() const {
  constexpr std::string_view kEndpoints[] = {"healthz"};
  Exposition out;
  checks_.write(out, kEndpoints);
  write_process_start_time(out);
  return out.text();
}

std::string Meter::kubelet_series() const {
  NodeReading node = read();
  storage_.add_claims(node, p_.pod);
  Exposition out;
  write_kubelet_gauges(out, node, p_.options);
  write_volume_counts(out, p_.pods(), node, p_.lookup);
  p_.options.metrics->write(out, p_.clock.now());
  write_process_metrics(out);
  return out.text();
}

std::string Meter::probe_series() const {
  // A pod that has the name of one that is still stopping must not repeat its series, so the newest sandbox counts.
  std::map<std::pair<std::string, std::string>, runtime::SandboxInfo> newest;
  for (runtime::SandboxInfo& sandbox : p_.runtime.list_sandboxes())
    if (auto& known = newest[{sandbox.config.pod_namespace, sandbox.config.pod_name}];
        sandbox.created_at >= known.created_at)
      known = std::move(sandbox);
  Exposition out;
  for (const auto& [name, sandbox] : newest)
    p_.options.metrics->write_probes(out, sandbox.config.pod_uid, name.first, name.second);
  write_process_start_time(out);
  return out.text();
}

NodeReading Meter::read_with_rates() {
  const Absence waits;
  NodeReading node;
  // Read and noted in one step, so that no older value follows a newer one.
  const auto attempt = [&] {
    auto rates = processor_rates_.lock();
    node = read();
    return add_processor_rates(node, *rates, p_.clock.mono());
  };
  if (attempt()) return node;
  sleep_for(Rates::kShortest);
  attempt();
  return node;
}

Result<Json> Meter::published(const http::Query& query) {
  const Json pod = TRY(p_.pod(query.get("namespace"), query.get("pod")));
  const std::string uid = json::str(pod, {"metadata", "uid"}), name = query.get("metric");
  const auto selector = TRY(api::LabelSelector::parse(query.get("selector")));
  std::string ip;  // as this node gave it, whatever the pod's status says
  for (const auto& sandbox : p_.runtime.list_sandboxes())
    if (sandbox.config.pod_uid == uid && sandbox.state == runtime::SandboxState::kReady) ip = sandbox.ip;
  const std::string url = TRY(published_at(pod, ip));
  const auto sum = sum_series(TRY(fetch_published(url)), name, selector);
  if (!sum) return Error(Reason::kNotFound, url + " has no such series");
  if (!sum->counter) return Json{{"value", sum->value}};
  const size_t series = std::hash<std::string>()(name + " " + selector.to_string());
  const auto rate = published_rates_.lock()->note(uid + std::to_string(series), sum->value, p_.clock.mono());
  if (!rate) return Error(Reason::kServiceUnavailable, "a counter has to be read twice");
  return Json{{"value", rate->per_second}};
}

}  // namespace skerry::agent
