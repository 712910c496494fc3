#include "delivery/fleet/site/site.h"

#include "delivery/fleet/protocol/report.h"
#include "delivery/fleet/site/decisions.h"
#include "delivery/fleet/site/installer.h"
#include "delivery/fleet/site/uplink.h"
#include "delivery/gitops/own/chore.h"
#include "kube/api/pod.h"
#include "kube/client/controller.h"
#include "lib/base/log.h"

namespace skerry::fleet {
namespace {

// Roots of the site's store; the note of each is its order. The last is kept so that a return needs no transfer.
constexpr char kNextTree[] = "next", kTakenTree[] = "taken", kFormerTree[] = "former";
constexpr milliseconds kGatherChanges{200};
// What roll-outs do not wait for (pods, nodes, facts) is looked at so seldom that its changes stay cheap.
constexpr int kBeatsPerLook = 6;

Order order_in(const Result<tree::Store::Root>& root) {
  const auto note = json::parse_json(root ? root->note : "");
  return note ? Order::from_json(*note) : Order();
}

Status add_nodes_and_pods(client::Client& client, Json& report) {
  const api::List nodes = TRY(client.list(api::kNodes)), pods = TRY(client.list(api::kPods));
  Json& listed = report["nodes"] = Json::array();
  for (const api::ObjectPtr& node : nodes.items) {
    const bool ready = api::condition_is_true(node->json(), "Ready");
    Json entry;
    entry["name"] = node->meta().name;
    entry["ready"] = ready;
    listed.insert(ready ? listed.end() : listed.begin(), std::move(entry));
  }
  int total = 0, ready = 0;
  for (const api::ObjectPtr& object : pods.items) {
    const Json pod = object->json();
    if (!api::is_pod_active(pod)) continue;
    ++total;
    ready += api::is_pod_ready(pod);
    if (const std::string reason = pod_trouble(pod); !reason.empty()) {
      Json& entry = report["troubles"].emplace_back();
      entry["namespace"] = object->meta().ns;
      entry["name"] = object->meta().name;
      entry["reason"] = reason;
    }
  }
  report["pods"]["total"] = total;
  report["pods"]["ready"] = ready;
  return {};
}

class RunningSite final : public client::AddOn, client::Reconciler {
 public:
  RunningSite(client::AddOnContext& context, gitops::Sources& sources, SiteOptions options)
      : client_(context.client),
        clock_(context.clock),
        options_(std::move(options)),
        store_(context.server_dir + "/site/trees"),
        installer_(client_, sources),
        controller_("site", *this, context.executor),
        hold_(client_, context.prompt, api::kConfigMaps,
              {gitops::kAdministratorsNamespace, "", std::string("metadata.name=") + kHoldMap}),
        uplink_(context, options_, store_,
                {.ordered = [this](const Order& order, const tree::Tree* whole) { return note_order(order, whole); },
                 .trouble_changed = [this] { controller_.enqueue(options_.name); }}) {
    const auto changed = [this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
      if ((after ? after : before)->meta().ns == gitops::kAdministratorsNamespace)
        controller_.enqueue_after(options_.name, kGatherChanges);
    };
    context.caches.of(gitops::applications_gvr()).add_handler(changed);
    hold_.add_handler(changed);
  }

  void start() override {
    hold_.start();
    controller_.enqueue(options_.name);
    controller_.start();
    uplink_.start();
  }
  void stop() override {
    uplink_.stop();
    hold_.stop();
    controller_.stop();
  }

 private:
  Status note_order(const Order& order, const tree::Tree* whole);
  Result<client::Outcome> reconcile(const client::Key&) override;
  Result<Delay> take_next(const Delay& hold);
  Result<Json> run_taken();
  void tell_hub(Json report);
  void tell_own_people(const Json& report);

  client::Client& client_;
  const Clock& clock_;
  const SiteOptions options_;
  tree::Store store_;
  Mutex roots_;  // held while they change

  // The reconciler's.
  Installer installer_;
  Json told_;  // of the last report, what roll-outs wait for
  MonoTime next_look_{};
  Json shown_;

  client::Controller controller_;
  client::Cache hold_;
  Uplink uplink_;
};

Status RunningSite::note_order(const Order& order, const tree::Tree* whole) {
  const std::lock_guard lock(roots_);
  controller_.enqueue(options_.name);
  if (whole == nullptr)
    return order_in(store_.root(kNextTree)).tree == order.tree ? Status() : store_.remove_root(kNextTree);
  if (order_in(store_.root(kTakenTree)).tree != order.tree)
    return store_.set_root(kNextTree, *whole, json::dump(order.to_json()));
  TRY(store_.add(*whole));  // in case the disk has damaged its listing
  return {};
}

Result<Delay> RunningSite::take_next(const Delay& hold) {
  const std::lock_guard lock(roots_);
  const auto next = store_.root(kNextTree), taken = store_.root(kTakenTree);
  if (!next) return Delay();
  const Order order = order_in(next);
  if (order.tree != order_in(taken).tree) {
    const tree::Tree whole = TRY(store_.load(next->digest));
    const std::vector<std::string> has = TRY(installer_.installed());
    const bool degraded = json::str(told_, "health") == kSiteDegraded;
    if (Delay delay = delay_of(
            order, applications_in(whole),
            {has, hold, degraded, clock_.now(), order_in(taken).made, order_in(store_.root(kFormerTree)).tree});
        !delay.why.empty())
      return delay;
    if (taken)
      if (const auto former = store_.load(taken->digest)) TRY(store_.set_root(kFormerTree, *former, taken->note));
    TRY(store_.set_root(kTakenTree, whole, next->note));
    LOG_INFO("site", "taking " << order.revision);
  }
  TRY(store_.remove_root(kNextTree));
  return Delay();
}

// A site that has lost its tree keeps its Applications as they are.
Result<Json> RunningSite::run_taken() {
  const auto taken = store_.root(kTakenTree);
  if (!taken) return Json::object();
  const Order order = order_in(taken);
  const tree::Tree whole = TRY(store_.load(taken->digest));
  Json report = TRY(installer_.install(whole, order.revision));
  report["tree"] = order.tree;
  report["revision"] = order.revision;
  return report;
}

Result<client::Outcome> RunningSite::reconcile(const client::Key&) {
  const auto said = client_.get(api::kConfigMaps, gitops::kAdministratorsNamespace, kHoldMap);
  const Delay hold = said ? own_hold(json::find((*said)->json(), "data"), clock_.now()) : Delay();
  const Result<Delay> delay = take_next(hold);
  const Result<Json> running = run_taken();

  Json report = running ? *running : Json::object();
  report["held"] = hold.why;
  if (delay && hold.why.empty()) report["waiting"] = delay->why;
  report["problem"] = !running ? running.error().message : !delay ? delay.error().message : uplink_.trouble().fetching;
  tell_hub(report);
  tell_own_people(report);

  std::chrono::nanoseconds wait = next_look_ - clock_.mono();
  if (!running || !delay || json::str(report, "health") == kSiteDegraded)
    wait = std::min<decltype(wait)>(wait, options_.heartbeat);
  if (hold.until) wait = std::min(wait, *hold.until - clock_.now());
  if (delay && delay->until) wait = std::min(wait, *delay->until - clock_.now());
  return client::Outcome{std::max(std::chrono::ceil<milliseconds>(wait), kGatherChanges)};
}

void RunningSite::tell_hub(Json report) {
  Json urgent = report;
  urgent.erase("applications");
  if (urgent == told_ && clock_.mono() < next_look_) return;
  told_ = std::move(urgent);
  next_look_ = clock_.mono() + kBeatsPerLook * std::min(options_.heartbeat, kHeartbeat);
  report["version"] = options_.version;
  if (Status added = add_nodes_and_pods(client_, report); !added) report["problem"] = added.error().message;
  auto facts = gather_plan_facts(client_, options_.pod_security);
  if (!facts) report["problem"] = facts.error().message;
  uplink_.tell(json::dump(bounded_report(report)), facts ? std::move(*facts) : PlanFacts());
}

void RunningSite::tell_own_people(const Json& report) {
  const std::string trouble = uplink_.trouble().link.value_or("connecting");
  Json map;
  Json& data = map["data"];
  data["site"] = options_.name;
  data["hub"] = options_.hub;
  data["link"] = trouble.empty() ? "connected" : trouble;
  for (const char* key : {"revision", "health", "held", "waiting", "problem"})
    if (const std::string text = json::str(report, key); !text.empty()) data[key] = text;
  if (map != shown_ && gitops::apply_own(client_, api::kConfigMaps, "ConfigMap", kStatusMap, map))
    shown_ = std::move(map);
}

}  // namespace

std::unique_ptr<client::AddOn> make_site(client::AddOnContext& context, gitops::Sources& sources, SiteOptions options) {
  return std::make_unique<RunningSite>(context, sources, std::move(options));
}

}  // namespace skerry::fleet
