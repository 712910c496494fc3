#include "ops/telemetry/discovery.h"

#include <algorithm>

#include "kube/api/pod.h"
#include "ops/telemetry/remote_write.h"
#include "ops/telemetry/scraper.h"

namespace skerry::telemetry {
namespace {

constexpr char kAllMonitors[] = "all";
constexpr milliseconds kSettleTime{1000};
// No watch reports a Prometheus, as its CRD may not exist.
constexpr seconds kRecheckInterval{30};
constexpr size_t kMostPortsOfNamespace = 2000;

struct Acceptance {
  bool is_accepted = false;
  std::string reason{}, message{};
};

class Discovery final : public client::AddOn, client::Reconciler {
 public:
  Discovery(client::AddOnContext& context, std::shared_ptr<Pipeline> pipeline)
      : context_(context),
        pipeline_(std::move(pipeline)),
        pods_(context.caches.of(api::kPods)),
        services_(context.caches.of(api::kServices)),
        events_(context.client, context.executor, "telemetry"),
        scraper_(context, *pipeline_, events_),
        queue_("monitors", *this, context.executor) {
    std::vector<api::Gvr> watched = context.kinds;
    watched.insert(watched.end(), {api::kPods, api::kServices});
    for (const api::Gvr& gvr : watched)
      context.caches.of(gvr).add_handler([this](const api::ObjectPtr&, const api::ObjectPtr&) {
        if (!is_due_.exchange(true))
          context_.executor.post_after(kSettleTime, [this] { queue_.enqueue(kAllMonitors); });
      });
  }

  void start() override {
    scraper_.start();
    queue_.start();
  }
  void stop() override {
    is_stopping_ = true;
    queue_.stop();
    scraper_.stop();
    events_.stop();
  }

 private:
  Result<client::Outcome> reconcile(const client::Key& /*key*/) override {
    is_due_ = false;
    const bool steps_aside = has_own_prometheus();
    Targets targets;
    std::map<std::string, size_t> ports;  // by namespace
    std::map<std::string, Json> reported;
    for (const api::Gvr& gvr : context_.kinds)
      for (const api::ObjectPtr& object : context_.caches.of(gvr).all()) {
        const Json value = object->json();
        const auto about = client::reference_to(gvr, json::str(value, "kind"), *object);
        const Acceptance acceptance = steps_aside
                                          ? Acceptance{false, "LeftToPrometheus", "the cluster has a Prometheus object"}
                                          : add_targets(value, about, ports[about.ns], targets);
        if (is_stopping_) return client::Outcome{};
        // That Prometheus' operator owns the status, so only Skerry's own condition is corrected.
        if (!steps_aside || !api::find_condition(value, "Accepted").is_null())
          reported[about.uid] = report(gvr, value, about, acceptance);
      }
    reported_ = std::move(reported);
    scraper_.set_targets(std::move(targets));
    return client::Outcome{kRecheckInterval};
  }

  bool has_own_prometheus() const {
    const std::string group = service_monitors_gvr().group;
    return std::ranges::any_of(
        std::array{api::Gvr{group, "v1", "prometheuses"}, api::Gvr{group, "v1alpha1", "prometheusagents"}},
        [&](const api::Gvr& gvr) { return !context_.client.list(gvr).value_or(api::List()).items.empty(); });
  }

  Acceptance add_targets(const Json& object, const client::ObjectReference& about, size_t& ports,
                         Targets& targets) const {
    const Result<Monitor> monitor = Monitor::parse(object, pipeline_->settings().scrape_interval);
    const auto admit = [&]() -> Status {
      if (++ports <= kMostPortsOfNamespace && !is_stopping_) return {};
      return Error(Reason::kInvalid, "spec.selector: the monitors of this namespace select more than 2,000 ports");
    };
    Result<std::vector<Target>> found = monitor ? find_targets(*monitor, admit) : monitor.error();
    if (!found) return {false, "InvalidConfiguration", found.error().message};
    for (Target& target : *found) {
      // Two monitors that agree on a target would send each series twice.
      const std::string key = target.url + encode_series(target.labels) + json::dump(target.endpoint->spec);
      targets.emplace(key, std::make_shared<const MonitoredTarget>(MonitoredTarget{about, std::move(target)}));
    }
    if (found->empty()) return {true, "NoTargets", "no running pod has a port that it selects"};
    return {true, "Scraping", "targets: " + std::to_string(found->size())};
  }

  Result<std::vector<Target>> find_targets(const Monitor& monitor, const std::function<Status()>& admit) const {
    std::vector<Target> targets;
    const auto add = [&](const api::Object& pod, const Json& service) -> Status {
      for (Target& target : TRY(monitor.targets_of(pod.json(), service, admit))) targets.push_back(std::move(target));
      return {};
    };
    for (const api::ObjectPtr& object : (monitor.is_for_services() ? services_ : pods_).all()) {
      if (!monitor.selects(object->meta())) continue;
      if (!monitor.is_for_services()) {
        TRY(add(*object, Json()));
        continue;
      }
      const Json service = object->json();
      const auto selector = api::LabelSelector::from_map(json::find(service, {"spec", "selector"}));
      for (const api::ObjectPtr& pod : pods_.in_namespace(object->meta().ns))
        if (selector.matches(pod->meta().labels)) TRY(add(*pod, service));
    }
    return targets;
  }

  // Returns what was reported. The operator's CRD drops the condition, so the object cannot tell.
  Json report(const api::Gvr& gvr, const Json& object, const client::ObjectReference& about,
              const Acceptance& acceptance) {
    const char* status = acceptance.is_accepted ? "True" : "False";
    Json condition =
        json::object_of("type", "Accepted", "status", status, "reason", acceptance.reason, "message",
                        acceptance.message, "observedGeneration", json::integer(object, {"metadata", "generation"}));
    if (reported_[about.uid] == condition) return condition;
    if (acceptance.reason == "InvalidConfiguration")
      events_.record(about, "Warning", acceptance.reason, acceptance.message);
    const Json& old = api::find_condition(object, "Accepted");
    Json patch;
    Json& stored = patch["status"]["conditions"][0] = condition;
    stored["lastTransitionTime"] = json::str(old, "status") == status ? json::str(old, "lastTransitionTime")
                                                                      : format_rfc3339(context_.clock.now());
    const auto written =
        context_.client.patch(gvr, about.ns, about.name, api::PatchType::kMerge, std::move(patch), "status");
    return written || written.error().is(Reason::kNotFound) ? condition : Json();
  }

  client::AddOnContext& context_;
  const std::shared_ptr<Pipeline> pipeline_;
  client::Cache &pods_, &services_;
  client::EventRecorder events_;
  Scraper scraper_;
  std::atomic<bool> is_due_{false}, is_stopping_{false};
  std::map<std::string, Json> reported_;  // by UID; only the reconcile uses it
  client::Controller queue_;
};

}  // namespace

std::unique_ptr<client::AddOn> make_discovery(client::AddOnContext& context, std::shared_ptr<Pipeline> pipeline) {
  return std::make_unique<Discovery>(context, std::move(pipeline));
}

}  // namespace skerry::telemetry
