#include "ops/telemetry/node_sources.h"

#include "lib/base/known_time.h"
#include "ops/telemetry/receiver.h"

namespace skerry::telemetry {
namespace {

constexpr milliseconds kPollInterval{1000};
constexpr std::pair<const char*, const char*> kNodeMetrics[] = {{"resource", "/metrics/resource"},
                                                                {"cadvisor", "/metrics/cadvisor"},
                                                                {"kubelet", "/metrics"},
                                                                {"probes", "/metrics/probes"}};

}  // namespace

NodeSources::NodeSources(Parts parts) : parts_(std::move(parts)), work_(2, parts_.clock, "telemetry-node") {
  if (!collects("logs")) return;
  logs_ = std::make_unique<LogTailer>(*parts_.pipeline, parts_.log_dir + "/pods", parts_.node, parts_.find_pod,
                                      parts_.clock);
}

void NodeSources::start() {
  work_.post([this] { check(); });
  if (logs_) work_.post([this] { tail_logs(); });
  if (!parts_.pipeline->settings().remote_write.url.empty()) work_.post([this] { scrape_node(); });
}

void NodeSources::stop() {
  work_.stop();
  receiver_.reset();
}

void NodeSources::hold_logs(const std::string& directory) {
  if (logs_) logs_->hold(directory.substr(directory.rfind('/') + 1));
}

void NodeSources::tail_logs() {
  work_.post_after(logs_->poll() ? milliseconds(0) : kPollInterval, [this] { tail_logs(); });
}

void NodeSources::scrape_node() {
  Pipeline& pipeline = *parts_.pipeline;
  const MonoTime began = parts_.clock.mono();
  const auto scrape = [&](const std::string& path) {
    const MonoTime asked = parts_.clock.mono();
    const auto measured = path == kOwnMetricsPath ? Result<agent::Measured>(agent::Measured{"", metrics()})
                                                  : parts_.kubelet.measure(path, http::Query(""));
    // These are the labels that kube-prometheus gives them.
    const ScrapeRules rules{
        .target = {{"job", "kubelet"}, {"instance", parts_.node}, {"node", parts_.node}, {"metrics_path", path}},
        .external = pipeline.settings().labels,
        .honors_labels = true};
    const Scraped scraped = series_[path].add_scrape(
        rules, measured ? Result<std::string>(measured->body) : measured.error(), known_time::best(parts_.clock.now()),
        parts_.clock.mono() - asked, [] { return false; });
    for (const Message& request : scraped.requests) pipeline.push_or_drop(Signal::kSamples, request);
  };
  for (const auto& [source, path] : kNodeMetrics)
    if (collects(source)) scrape(path);
  scrape(kOwnMetricsPath);
  const auto rest = pipeline.settings().scrape_interval - (parts_.clock.mono() - began);
  work_.post_after(std::max<std::chrono::nanoseconds>(rest, kPollInterval / 2), [this] { scrape_node(); });
}

// The node runs without the receiver while another program has its port.
void NodeSources::check() {
  std::string fault = parts_.pipeline->fault();
  if (collects("otlp") && !receiver_) {
    auto receiver = make_receiver(*parts_.pipeline, parts_.listen_address, parts_.node,
                                  [this](const IpAddress& address) { return find_sender(address); });
    if (const Status started = receiver->start()) receiver_ = std::move(receiver);
    else fault += (fault.empty() ? "telemetry-otlp-port: " : "; telemetry-otlp-port: ") + started.error().message;
  }
  parts_.report_fault(std::move(fault));
  work_.post_after(kPollInterval, [this] { check(); });
}

std::optional<Labels> NodeSources::find_sender(const IpAddress& address) const {
  for (const runtime::SandboxInfo& sandbox : parts_.runtime.list_sandboxes()) {
    const runtime::SandboxConfig& pod = sandbox.config;
    const auto is_sender = [&](const std::string& ip) {
      return address && IpAddress::parse(ip).value_or(IpAddress()) == address;
    };
    if (sandbox.state == runtime::SandboxState::kReady && !pod.host_network &&
        (is_sender(sandbox.ip) || std::ranges::any_of(sandbox.ips, is_sender)))
      return pod_attributes(pod.pod_namespace, pod.pod_name, pod.pod_uid, parts_.node);
  }
  return std::nullopt;
}

}  // namespace skerry::telemetry
