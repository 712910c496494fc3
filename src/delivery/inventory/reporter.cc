#include "delivery/inventory/reporter.h"

#include <algorithm>

#include "delivery/inventory/budget.h"
#include "delivery/inventory/snapshot.h"
#include "kube/api/pod.h"
#include "kube/api/replication_status.h"
#include "kube/api/table.h"
#include "lib/base/guarded.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"

namespace skerry::inventory {
namespace {

constexpr seconds kCoalescingDelay{2}, kMaxRetryDelay{3600};

// Adds what `kubectl get` derives from fields that are not reported.
void add_summary(const api::Resource& resource, const api::Object& object, Json& value) {
  const Json table = api::table_of(resource, object, WallTime(), {api::IncludeObject::kNone, false});
  const Json& cells = table.at("rows").at(0).at("cells");
  value["summary"]["ready"] = api::condition_is_true(value, "Ready");
  if (object.meta().ns.empty()) {  // a node
    value["summary"]["status"] = cells.at(1);
    return;
  }
  value["summary"]["containers"] = cells.at(1);
  value["summary"]["status"] = cells.at(2);
  const std::string restarts = cells.at(3).get<std::string>();  // "3 (5m ago)"
  value["summary"]["restarts"] = parse_int(restarts.substr(0, restarts.find(' '))).value_or(0);
}

// The state of a synchronous volume's copies. The message is ASCII, so it can be cut anywhere.
void add_copies_summary(Json& claim) {
  const Json condition = api::find_condition(claim, api::replication::kReplicated);
  if (condition.is_null()) return;
  claim["summary"]["replication"] = json::str(condition, "reason");
  claim["summary"]["copies"] = json::str(condition, "message").substr(0, kMaxValueBytes);
}

class Reporter final : public fleet::SiteFeature {
 public:
  Reporter(client::AddOnContext& context, fleet::HubLink& link, uint64_t bytes_per_day)
      : context_(context), link_(link), state_(TrafficBudget(bytes_per_day)), executor_(1, context.clock, "inventory") {
    for (const Kind& kind : kinds()) {
      caches_[&kind] = &context.caches.of(kind.gvr);
      caches_[&kind]->add_handler([this](const api::ObjectPtr&, const api::ObjectPtr&) {
        auto state = state_.lock();
        state->changed = true;
        schedule(*state, kCoalescingDelay);
      });
    }
  }

  void start() override {}
  void stop() override { executor_.stop(); }

  void connected(const Json& welcome) override {
    auto state = state_.lock();
    ++state->connection;
    state->wanted = welcome.contains(kFeatureName);
    state->hub_version = json::str(welcome, kFeatureName);
    state->changed = state->must_confirm = true;
    state->awaits_answer = false;
    schedule(*state, seconds(0));
  }

  void disconnected() override {
    auto state = state_.lock();
    ++state->connection;
    state->wanted = false;
  }

  // The hub answers each report with {"version"} of what it stores, and {"retrySeconds", "error"} if it did not take
  // it.
  void receive(const fleet::Frame& frame) override {
    if (frame.type != fleet::FrameType::kInventoryRequest) return;
    const Json answer = json::parse_json(frame.body).value_or(Json());
    if (answer.contains("error"))
      LOG_WARN("inventory", "the hub rejected this site's inventory: " << json::str(answer, "error").substr(0, 500));
    auto state = state_.lock();
    state->awaits_answer = false;
    state->hub_version = json::str(answer, "version");
    if (answer.contains("retrySeconds")) state->changed = state->must_confirm = true;
    schedule(*state, std::clamp(seconds(json::integer(answer, "retrySeconds")), kCoalescingDelay, kMaxRetryDelay));
  }

 private:
  struct State {
    explicit State(TrafficBudget initial) : budget(initial) {}
    TrafficBudget budget;
    uint64_t connection = 0;
    bool wanted = false;        // connected to a hub that keeps an inventory
    bool must_confirm = false;  // the hub needs a report even if it is empty, to know that its copy is current
    bool changed = false, scheduled = false, awaits_answer = false;
    std::string hub_version;
  };

  void schedule(State& state, seconds delay) {
    if (!state.wanted || !state.changed || state.awaits_answer || std::exchange(state.scheduled, true)) return;
    executor_.post_after(std::max(delay, state.budget.wait(context_.clock.mono())), [this] { report(); });
  }

  Snapshot take_snapshot(size_t divisor) const {
    Snapshot snapshot(divisor);
    for (const auto& [kind, cache] : caches_) {
      const auto summarized = kind->is_selectable("summary.status") ? context_.catalog.find(kind->gvr) : nullptr;
      std::vector<api::ObjectPtr> objects = cache->all();
      std::ranges::sort(objects, {},
                        [](const api::ObjectPtr& one) { return std::tie(one->meta().ns, one->meta().name); });
      for (const api::ObjectPtr& object : objects) {
        Json value = object->json();
        const bool is_history = kind->name == "ReplicaSet" && json::integer(value, {"spec", "replicas"}) == 0 &&
                                json::integer(value, {"status", "replicas"}) == 0;
        if (summarized) add_summary(*summarized, *object, value);
        if (kind->name == "PersistentVolumeClaim") add_copies_summary(value);
        if (!is_history) snapshot.add(*kind, value);
      }
    }
    return snapshot;
  }

  void report() {
    const State before = state_.with([](State& state) {
      const State copy = state;
      state.scheduled = false;
      if (state.wanted && !state.awaits_answer) state.changed = false;
      return copy;
    });
    if (!before.wanted || before.awaits_answer) return;
    if (before.hub_version == sent_.version) stored_ = sent_;
    if (before.hub_version != stored_.version) stored_ = {};
    for (size_t divisor = 1;; divisor *= 2) {
      const Snapshot snapshot = take_snapshot(divisor);
      Fingerprint current = snapshot.fingerprint();
      if (current.version == before.hub_version) {  // also after this site has restarted
        stored_ = current;
        if (!before.must_confirm) return;
      }
      Report changes = snapshot.changes_since(stored_, current);
      const size_t bytes = changes.encode().size();
      if (bytes <= kMaxPackedBytes)
        return send(std::move(changes), bytes, std::move(current), before.connection, divisor > 1);
      if (divisor > kMaxChanges) stored_ = {};  // The removals alone are too many.
    }
  }

  void send(Report changes, size_t bytes, Fingerprint current, uint64_t connection, bool has_more) {
    auto state = state_.lock();
    if (state->connection != connection) return;
    const MonoTime now = context_.clock.mono();
    state->budget.spend(bytes, now);
    changes.hold_s = state->budget.wait(now).count();
    state->must_confirm = false;
    state->awaits_answer = true;
    state->changed |= has_more;
    sent_ = std::move(current);
    link_.send(fleet::FrameType::kInventory, changes.encode());
  }

  client::AddOnContext& context_;
  fleet::HubLink& link_;
  std::map<const Kind*, client::Cache*> caches_;
  Guarded<State> state_;
  Fingerprint stored_, sent_;  // the executor's: what the hub is known to store, and the last report
  Executor executor_;
};

}  // namespace

fleet::MakeSiteFeature make_reporter(uint64_t bytes_per_day) {
  return [bytes_per_day](client::AddOnContext& context, fleet::HubLink& link) {
    return std::make_unique<Reporter>(context, link, bytes_per_day);
  };
}

}  // namespace skerry::inventory
