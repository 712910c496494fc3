#include "node/pods/probes.h"

#include <set>
#include <tuple>

#include "lib/base/shutdown.h"
#include "lib/base/thread.h"
#include "lib/os/process.h"
#include "node/common/node_metrics.h"

namespace skerry::agent {
namespace {

constexpr const char* kFields[] = {"livenessProbe", "readinessProbe", "startupProbe"};
constexpr const char* kTitles[] = {"Liveness", "Readiness", "Startup"};

constexpr int kAttemptsAfterErrors = 3;
// Kubelet probes a new container that is not ready whenever it syncs the pod, which is about twice in its first
// seconds.
constexpr int kEarlyReadinessRetries = 2;
constexpr seconds kEarlyReadinessPeriod(1);

const Json& probe_of(const Json& container, ProbeType type) {
  return json::find(container, kFields[static_cast<int>(type)]);
}

}  // namespace

bool ProbeCounter::add(bool success) {
  if (run_ > 0 && last_ == success) ++run_;
  else run_ = 1;
  last_ = success;
  if (run_ < (success ? success_threshold_ : failure_threshold_)) return false;
  const bool before_good = good_, before_failed = failed_;
  good_ = success;
  failed_ = !success;
  return before_good != good_ || before_failed != failed_;
}

bool was_good(const Json& pod_status, const std::string& container, const std::string& container_id, ProbeType type) {
  if (type == ProbeType::kLiveness) return true;
  for (const char* list : {"containerStatuses", "initContainerStatuses"})
    for (auto& s : json::array_or_empty(json::find(pod_status, list)))
      if (json::str(s, "name") == container && json::str(s, "containerID").ends_with("://" + container_id))
        return json::boolean(s, type == ProbeType::kReadiness ? "ready" : "started");
  return false;
}

struct Probes::State : std::enable_shared_from_this<Probes::State> {
  using Id = std::tuple<std::string, std::string, ProbeType>;  // pod uid, container id, type
  struct Worker {
    std::string pod_uid, name, container_id, pod_ip;
    ProbeType type;
    Json probe, container;  // container: its probe_context()
    MonoTime begin;         // not before
    std::chrono::milliseconds period, timeout;
    ProbeCounter counter;
    Executor::TimerId timer = 0;
    bool running = false;
    bool suspended = false;  // its verdict stands until the container is another one
    int early_retries = 0;
    std::stop_source cancel{};
  };

  State(runtime::Runtime& r, Executor& p, const Clock& c) : runtime(r), pool(p), clock(c) {}
  runtime::Runtime& runtime;
  Executor& pool;
  const Clock& clock;
  Changed changed;
  Warn warn;
  std::function<bool(const std::string&)> is_frozen;
  std::shared_ptr<NodeMetrics> metrics;  // May be null.
  mutable Mutex mutex;
  bool stopped GUARDED_BY(mutex) = false;
  std::map<Id, std::shared_ptr<Worker>> workers GUARDED_BY(mutex);

  void schedule(const std::shared_ptr<Worker>& w, std::chrono::milliseconds delay) REQUIRES_LOCK(mutex);
  void run(const std::shared_ptr<Worker>& w) EXCLUDES_LOCK(mutex);
  ProbeResult attempt(const Worker& w) const;
  std::chrono::milliseconds next_delay(Worker& w, bool success, MonoTime began) const;
  void end(Worker& w) REQUIRES_LOCK(mutex) {
    w.suspended = true;
    w.cancel.request_stop();
    pool.cancel(w.timer);
  }
  const Worker* find(const Id& id) const REQUIRES_LOCK(mutex) {
    const auto it = workers.find(id);
    return it == workers.end() ? nullptr : it->second.get();
  }
  bool waits_for_startup(const Worker& w) const REQUIRES_LOCK(mutex) {
    if (w.type == ProbeType::kStartup) return false;
    auto it = workers.find({w.pod_uid, w.container_id, ProbeType::kStartup});
    return it != workers.end() && !it->second->counter.good();
  }
  std::chrono::milliseconds first_delay(const Worker& w) const {
    return std::max(std::chrono::milliseconds(0),
                    std::chrono::duration_cast<std::chrono::milliseconds>(w.begin - clock.mono()));
  }
};

void Probes::State::schedule(const std::shared_ptr<Worker>& w, std::chrono::milliseconds delay) {
  if (stopped || w->suspended) return;
  w->timer = pool.post_after(delay, [self = shared_from_this(), w] { self->run(w); });
}

ProbeResult Probes::State::attempt(const Worker& w) const {
  // That a frozen pod does not answer says nothing, and neither does a probe that the shutdown cancels.
  const auto is_pointless = [&] { return (is_frozen && is_frozen(w.pod_uid)) || is_shutting_down(); };
  ProbeResult result{ProbeResult::Kind::kError};
  for (int i = 0; i < kAttemptsAfterErrors && result.kind == ProbeResult::Kind::kError && !is_pointless(); ++i)
    result = probe_once(runtime, w.probe, {w.container_id, w.pod_ip, w.container, w.cancel.get_token()}, w.timeout);
  if (is_pointless()) result.kind = ProbeResult::Kind::kUnknown;
  return result;
}

// The period counts from the start of one attempt to the start of the next.
std::chrono::milliseconds Probes::State::next_delay(Worker& w, bool success, MonoTime began) const {
  if (success) w.early_retries = 0;
  std::chrono::milliseconds period = w.period;
  if (w.early_retries > 0) {
    --w.early_retries;
    period = kEarlyReadinessPeriod;
  }
  return std::max(std::chrono::ceil<milliseconds>(began + period - clock.mono()), milliseconds(0));
}

void Probes::State::run(const std::shared_ptr<Worker>& w) {
  {
    MutexLock l(mutex);
    if (stopped || w->suspended || w->running) return;
    w->running = true;
  }
  using Kind = ProbeResult::Kind;
  const MonoTime began = clock.mono();
  const ProbeResult result = attempt(*w);
  bool tell = false;
  {
    MutexLock l(mutex);
    w->running = false;
    auto it = workers.find({w->pod_uid, w->container_id, w->type});
    if (stopped || it == workers.end() || it->second != w) return;
    const bool success = result.kind == Kind::kSuccess || result.kind == Kind::kWarning;
    const bool counts = success || result.kind == Kind::kFailure;
    if (counts) tell = w->counter.add(success);
    if (metrics)
      metrics->record_probe(w->pod_uid, w->name, kTitles[static_cast<int>(w->type)],
                            success  ? "successful"
                            : counts ? "failed"
                                     : "unknown",
                            std::chrono::duration<double>(clock.mono() - began).count());
    if (w->type == ProbeType::kStartup && w->counter.good()) {
      w->suspended = true;  // and the others begin at once
      for (auto type : {ProbeType::kLiveness, ProbeType::kReadiness})
        if (auto other = workers.find({w->pod_uid, w->container_id, type}); other != workers.end())
          schedule(other->second, first_delay(*other->second));
    }
    if (w->type != ProbeType::kReadiness && w->counter.failed()) w->suspended = true;
    schedule(w, next_delay(*w, success, began));
  }
  const auto report = [&](const char* reason, const char* verb) {
    warn(w->pod_uid, w->name, reason, kTitles[static_cast<int>(w->type)] + (" probe " + (verb + result.output)));
  };
  if (result.kind == Kind::kFailure) report("Unhealthy", "failed: ");
  if (result.kind == Kind::kError) report("Unhealthy", "");
  if (result.kind == Kind::kWarning) report("ProbeWarning", "warning: ");
  if (tell) changed(w->pod_uid);
}

Probes::Probes(runtime::Runtime& runtime, Executor& pool, const Clock& clock, Changed changed, Warn warn,
               std::function<bool(const std::string&)> is_frozen, std::shared_ptr<NodeMetrics> metrics)
    : state_(std::make_shared<State>(runtime, pool, clock)) {
  state_->changed = std::move(changed);
  state_->warn = std::move(warn);
  state_->is_frozen = std::move(is_frozen);
  state_->metrics = std::move(metrics);
}

Probes::~Probes() {
  MutexLock l(state_->mutex);
  state_->stopped = true;
  for (auto& [id, w] : state_->workers) state_->end(*w);
  state_->workers.clear();
}

void Probes::watch(const std::string& pod_uid, const Json& pod, const Json& status, const std::string& pod_ip,
                   const std::vector<Running>& running, bool ending) {
  MutexLock l(state_->mutex);
  std::set<State::Id> wanted;
  std::vector<std::shared_ptr<State::Worker>> fresh;
  for (const char* list : {"initContainers", "containers"}) {
    for (auto& c : json::array_or_empty(json::find(pod, {"spec", list}))) {
      const std::string name = json::str(c, "name");
      for (auto& r : running) {
        if (r.name != name) continue;
        for (auto type : {ProbeType::kLiveness, ProbeType::kReadiness, ProbeType::kStartup}) {
          const Json& probe = probe_of(c, type);
          if (!probe.is_object() || (ending && type != ProbeType::kReadiness)) continue;
          State::Id id{pod_uid, r.id, type};
          wanted.insert(id);
          auto& slot = state_->workers[id];
          if (slot) {
            slot->pod_ip = slot->running ? slot->pod_ip : pod_ip;
            continue;
          }
          auto at_least = [&](const char* key, int64_t fallback) {
            return std::max<int64_t>(1, json::integer(probe, key, fallback));
          };
          const bool good = was_good(status, name, r.id, type);
          slot = std::make_shared<State::Worker>(
              State::Worker{.pod_uid = pod_uid,
                            .name = name,
                            .container_id = r.id,
                            .pod_ip = pod_ip,
                            .type = type,
                            .probe = probe,
                            .container = probe_context(c),
                            .begin = state_->clock.mono() - os::process_age(r.pid) +
                                     seconds(json::integer(probe, "initialDelaySeconds", 0)),
                            .period = seconds(at_least("periodSeconds", 10)),
                            .timeout = seconds(at_least("timeoutSeconds", 1)),
                            .counter = ProbeCounter(type, static_cast<int>(at_least("successThreshold", 1)),
                                                    static_cast<int>(at_least("failureThreshold", 3)), good),
                            .suspended = type == ProbeType::kStartup && good,
                            .early_retries = type == ProbeType::kReadiness && !good ? kEarlyReadinessRetries : 0});
          fresh.push_back(slot);
        }
      }
    }
  }
  for (auto it = state_->workers.begin(); it != state_->workers.end();) {
    if (std::get<0>(it->first) == pod_uid && !wanted.contains(it->first)) {
      state_->end(*it->second);
      it = state_->workers.erase(it);
    } else {
      ++it;
    }
  }
  for (auto& w : fresh)
    if (!state_->waits_for_startup(*w)) state_->schedule(w, state_->first_delay(*w));
}

void Probes::forget(const std::string& pod_uid) { watch(pod_uid, Json(), Json(), "", {}, true); }

ProbeView Probes::view(const std::string& pod_uid, const Json& status, const Json& container,
                       const std::string& container_id) const {
  ProbeView view;
  MutexLock l(state_->mutex);
  if (probe_of(container, ProbeType::kStartup).is_object()) {
    auto w = state_->find({pod_uid, container_id, ProbeType::kStartup});
    view.started =
        w ? w->counter.good() : was_good(status, json::str(container, "name"), container_id, ProbeType::kStartup);
    if (w && w->counter.failed()) view.failed = ProbeType::kStartup;
  }
  view.ready = view.started;
  if (probe_of(container, ProbeType::kReadiness).is_object()) {
    auto w = state_->find({pod_uid, container_id, ProbeType::kReadiness});
    view.ready =
        view.started &&
        (w ? w->counter.good() : was_good(status, json::str(container, "name"), container_id, ProbeType::kReadiness));
  }
  if (auto w = state_->find({pod_uid, container_id, ProbeType::kLiveness}); w && w->counter.failed())
    view.failed = ProbeType::kLiveness;
  if (view.failed) {
    const Json& grace = json::find(probe_of(container, *view.failed), "terminationGracePeriodSeconds");
    if (grace.is_number_integer()) view.termination_grace_s = grace.get<int64_t>();
  }
  return view;
}

}  // namespace skerry::agent
