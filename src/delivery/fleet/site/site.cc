#include "delivery/fleet/site/site.h"

#include <atomic>

#include "delivery/fleet/protocol/report.h"
#include "delivery/fleet/site/decisions.h"
#include "delivery/fleet/site/descendants.h"
#include "delivery/fleet/site/health_monitor.h"
#include "delivery/fleet/site/installer.h"
#include "delivery/fleet/site/pull_retries.h"
#include "delivery/fleet/site/report_pacer.h"
#include "delivery/fleet/site/report_watchdog.h"
#include "delivery/fleet/site/uplink.h"
#include "delivery/gitops/own/chore.h"
#include "kube/client/controller.h"
#include "lib/base/log.h"
#include "lib/base/shutdown.h"
#include "lib/base/strings.h"

namespace skerry::fleet {
namespace {

// Roots of the site's store; the note of each is its order. The last is kept so that a return needs no transfer.
constexpr char kNextTree[] = "next", kTakenTree[] = "taken", kFormerTree[] = "former";
constexpr char kSettledTree[] = "settled";  // what ran before the hub's current round of commits
// The reconciler's keys. The first installs the hub's applications and then does the second, which reports.
constexpr char kInstallKey[] = "install", kReportKey[] = "report";
constexpr milliseconds kGatherChanges{200}, kGatherHealthChanges{1000};

Order order_in(const Result<tree::Store::Root>& root) {
  const auto note = json::parse_json(root ? root->note : "");
  return note ? Order::from_json(*note) : Order();
}

std::string windows_of(const Order& order) {
  return order.windows.empty() ? ""
                               : json::dump(Order{.time_zone = order.time_zone, .windows = order.windows}.to_json());
}

Json note_in(const Result<tree::Store::Root>& root) {
  return json::parse_json(root ? root->note : "").value_or(Json());
}

// Whether the hub withdraws the tree that the site runs. A site that never took it has nothing to undo.
bool withdraws(const Order& order, const Order& taken) {
  return order.returns && !taken.returns && order.round != 0 && order.round == taken.round;
}

gitops::HubLink::Target target_in(const Json& note) {
  using enum gitops::HubLink::Target;
  return json::boolean(note, "wasMissed") ? kMissed : json::boolean(note, "wasFinished") ? kFinished : kTaken;
}

// The order, with what the site has run before it and what taking it means. `finished_tree` has been healthy.
std::string note_with_history(const Order& order, const Result<tree::Store::Root>& taken, const Order& former,
                              const std::string& finished_tree) {
  constexpr size_t kMostEarlier = 64;
  const Order last = order_in(taken);
  // Trees and revisions: the tree of a revision changes with the site's CRDs.
  std::vector<std::string> earlier = json::strings(json::find(note_in(taken), "earlier"));
  if (earlier.empty() && !former.tree.empty()) earlier = {former.tree, former.revision};  // An older version took it.
  if (taken) earlier.insert(earlier.begin(), {last.tree, last.revision});
  earlier.resize(std::min(earlier.size(), kMostEarlier));
  const bool ran_tree = std::ranges::count(earlier, order.tree) > 0;
  const bool ran_revision = std::ranges::count(earlier, order.revision) > 0;
  // An older hub also sets `returns` when a changed label leads to the tree before. It then names its newest commit.
  const bool is_certain = order.round != 0 || (ran_revision && order.revision != last.revision);
  Json note = order.to_json();
  note["isRollback"] = withdraws(order, last) || (order.returns && ran_tree && is_certain);
  note["wasMissed"] = withdraws(order, last) && !ran_tree && !ran_revision;
  std::vector<std::string> finished = json::strings(json::find(note_in(taken), "finished"));
  finished.push_back(finished_tree);
  note["wasFinished"] = ran_tree && std::ranges::count(finished, order.tree) > 0;
  for (const std::string& tree : earlier)
    if (std::ranges::count(finished, tree) > 0) note["finished"].push_back(tree);
  note["earlier"] = earlier;
  return json::dump(note);
}

client::Outcome run_again_after(std::chrono::nanoseconds wait) {
  return {std::max(std::chrono::ceil<milliseconds>(wait), kGatherChanges)};
}

class RunningSite final : public client::AddOn, client::Reconciler {
 public:
  RunningSite(client::AddOnContext& context, gitops::Sources& sources, SiteOptions options)
      : client_(context.client),
        clock_(context.clock),
        hub_link_(sources.hub_link()),
        options_(std::move(options)),
        directory_(context.server_dir + "/site"),
        store_(directory_ + "/trees"),
        installer_(client_, sources),
        descendants_(client_, sources),
        pull_retries_(std::min(options_.heartbeat, kHeartbeat)),
        pacer_(options_.heartbeat),
        controller_("site", *this, context.executor),
        monitor_(context, options_.log_filter, [this] { controller_.enqueue_after(kReportKey, kGatherHealthChanges); }),
        hold_(client_, context.prompt, api::kConfigMaps,
              {gitops::kAdministratorsNamespace, "", std::string("metadata.name=") + kHoldMap}),
        uplink_(context, options_, store_,
                {.ordered = [this](const Order& order, const tree::Tree* whole) { return note_order(order, whole); },
                 .trouble_changed = [this] { note_trouble(); }}),
        watchdog_(clock_, options_.heartbeat, options_.probe_datastore, std::bind_front(&Uplink::tell, &uplink_)) {
    const auto changed = [this](const api::ObjectPtr&, const api::ObjectPtr&) {
      controller_.enqueue_after(kInstallKey, kGatherChanges);
    };
    context.caches.of(gitops::sources_gvr()).add_handler(changed);
    context.caches.of(gitops::applications_gvr()).add_handler(changed);
    hold_.add_handler(changed);
  }

  void start() override {
    *live_status_.lock() = describe_link();
    if (options_.live_status) options_.live_status->set(live_status_);
    hold_.start();
    monitor_.start();
    controller_.enqueue(kInstallKey);
    controller_.start();
    uplink_.start();
    watchdog_.start();
  }
  void stop() override {
    if (options_.live_status) options_.live_status->clear();
    watchdog_.stop();
    uplink_.stop();
    hold_.stop();
    controller_.stop();
    monitor_.stop();
  }

 private:
  Status note_order(const Order& order, const tree::Tree* whole);
  void note_trouble();
  Result<client::Outcome> reconcile(const client::Key& key) override;
  client::Outcome install();
  Result<Delay> take_next(const Delay& hold);
  Result<SiteNow> situation(const Order& order, const Order& last, const Delay& hold);
  Status take(const Order& order, const tree::Tree& whole);
  Status return_to_settled(const Order& refused, SiteNow now);
  Result<Json> run_taken();
  Status retry_on_request();
  Result<std::optional<MonoTime>> retry_failed_pulls(bool is_free_of_hold, Json& report);
  client::Outcome report();
  Json describe_link() const;
  void show_status(const Json& report);

  client::Client& client_;
  const Clock& clock_;
  gitops::HubLink& hub_link_;
  const SiteOptions options_;
  const std::string directory_;
  tree::Store store_;
  Mutex roots_;                             // held while they change
  Order withdrawal_;                        // The newest order if it has no tree. It is guarded by `roots_`.
  std::atomic<int64_t> asked_attempt_{-1};  // of the newest order; -1: there has been none
  std::atomic<bool> link_was_down_{true};   // since the reconciler last looked
  LiveStatus live_status_;
  // For kWindowsKey: those of the newest order that is no rollback, which has none. Nothing until they are known.
  Guarded<std::optional<std::string>> windows_;

  // The reconciler's.
  Installer installer_;
  Descendants descendants_;
  std::string arrived_;          // the taken tree, once it has been healthy
  std::string finished_;         // likewise, if no Application was skipped
  bool has_new_commit_ = false;  // This process has taken it, and it has not arrived yet.
  bool is_confirmed_ = false;    // by confirm_new_identity()
  std::vector<InstalledApplication> applications_;
  Delay last_hold_;  // as it was last read
  Json delivery_;    // the fields of the report that the last installation has set
  std::optional<int64_t> handled_attempt_;
  PullRetries pull_retries_;
  ReportPacer pacer_;
  Json shown_;

  client::Controller controller_;
  HealthMonitor monitor_;
  client::Cache hold_;
  Uplink uplink_;
  ReportWatchdog watchdog_;
};

Status RunningSite::note_order(const Order& order, const tree::Tree* whole) {
  const std::lock_guard lock(roots_);
  withdrawal_ = order.tree.empty() ? order : Order();
  if (!order.tree.empty()) asked_attempt_ = order.attempt;
  if (!order.tree.empty() && !order.returns) *windows_.lock() = windows_of(order);
  controller_.enqueue(kInstallKey);
  if (whole == nullptr)
    return order_in(store_.root(kNextTree)).tree == order.tree ? Status() : store_.remove_root(kNextTree);
  if (order_in(store_.root(kTakenTree)).tree != order.tree)
    return store_.set_root(kNextTree, *whole, json::dump(order.to_json()));
  TRY(store_.add(*whole));  // in case the disk has damaged its listing
  return {};
}

void RunningSite::note_trouble() {
  if (uplink_.trouble().link != "") link_was_down_ = true;
  live_status_.lock()->update(describe_link());
  controller_.enqueue(kInstallKey);
}

Result<client::Outcome> RunningSite::reconcile(const client::Key& key) {
  if (key == kInstallKey) return install();
  return delivery_.is_null() ? client::Outcome() : report();
}

client::Outcome RunningSite::install() {
  if (!is_confirmed_ && uplink_.trouble().link == "")
    is_confirmed_ = confirm_new_identity(client_, directory_).has_value();
  const auto said = client_.get(api::kConfigMaps, gitops::kAdministratorsNamespace, kHoldMap);
  const Result<Delay> read = hold_in(said, clock_.now());
  if (read) last_hold_ = *read;
  const Delay& hold = last_hold_;
  const Result<Delay> delay = read ? take_next(hold) : read.error();
  const Result<Json> running = run_taken();
  hub_link_.end_loading();

  delivery_ = running ? *running : Json::object();
  delivery_["held"] = hold.why;
  if (hold.until) delivery_["heldUntil"] = format_rfc3339(*hold.until);
  if (delay && hold.why.empty()) delivery_["waiting"] = delay->why;
  const Status requested = running ? retry_on_request() : Status();
  const auto next_retry = retry_failed_pulls(read && hold.why.empty(), delivery_);
  std::vector<InstalledApplication> reported = applications_;
  for (const auto& feature : uplink_.features()) feature->add_unfinished(reported);
  if (running && running->contains("tree")) delivery_.update(summarize_applications(reported));
  delivery_["problem"] = !running      ? running.error().message
                         : !delay      ? delay.error().message
                         : !requested  ? requested.error().message
                         : !next_retry ? next_retry.error().message
                                       : uplink_.trouble().fetching;
  controller_.enqueue(kReportKey);

  std::chrono::nanoseconds wait = ReportPacer::kBeatsPerPeriod * std::min(options_.heartbeat, kHeartbeat);
  if (!json::str(delivery_, "problem").empty() || json::str(delivery_, "health") == kSiteDegraded)
    wait = std::min<decltype(wait)>(wait, options_.heartbeat);
  if (descendants_.is_catching_up()) wait = std::min<decltype(wait)>(wait, kGatherHealthChanges);
  if (reported.size() > applications_.size()) wait = std::min<decltype(wait)>(wait, seconds(5));
  if (read && hold.until) wait = std::min(wait, *hold.until - clock_.now());
  if (delay && delay->until) wait = std::min(wait, *delay->until - clock_.now());
  if (next_retry && *next_retry) wait = std::min(wait, **next_retry - clock_.mono());
  return run_again_after(wait);
}

Result<Delay> RunningSite::take_next(const Delay& hold) {
  const std::lock_guard lock(roots_);
  const auto next = store_.root(kNextTree), taken = store_.root(kTakenTree);
  const Order order = order_in(next), last = order_in(taken);
  if (withdraws(withdrawal_, last)) TRY(return_to_settled(withdrawal_, TRY(situation(withdrawal_, last, hold))));
  if (!next) return Delay();
  if (!taken && !taken.error().is(Reason::kNotFound)) return taken.error();
  if (order.tree != last.tree) {
    const tree::Tree whole = TRY(store_.load(next->digest));
    const SiteNow now = TRY(situation(order, last, hold));
    if (Delay delay = delay_of(order, applications_in(whole), now); !delay.why.empty()) {
      if (withdraws(order, last)) TRY(return_to_settled(order, now));
      return delay;
    }
    TRY(take(order, whole));
  }
  TRY(store_.remove_root(kNextTree));
  return Delay();
}

Result<SiteNow> RunningSite::situation(const Order& order, const Order& last, const Delay& hold) {
  const std::vector<std::string> installed = TRY(installer_.installed());
  return SiteNow{.applications = installed,
                 .hold = hold,
                 .degraded = json::str(delivery_, "health") == kSiteDegraded,
                 .time = clock_.now(),
                 .last_made = last.made,
                 .former = order_in(store_.root(kFormerTree)).tree,
                 .settled = withdraws(order, last) ? order_in(store_.root(kSettledTree)) : last};
}

Status RunningSite::take(const Order& order, const tree::Tree& whole) {
  const auto taken = store_.root(kTakenTree);
  const auto former = taken ? store_.load(taken->digest) : taken.error();
  if (!former && former.error().is(Reason::kInternalError)) return former.error();  // A rollback needs it.
  const Order last = order_in(taken);
  const std::string note = note_with_history(order, taken, order_in(store_.root(kFormerTree)), finished_);
  if (former) TRY(store_.set_root(kFormerTree, *former, taken->note));
  if (last.round != order.round || last.returns)
    TRY(former ? store_.set_root(kSettledTree, *former, taken->note) : store_.remove_root(kSettledTree));
  TRY(store_.set_root(kTakenTree, whole, note));
  has_new_commit_ = !order.returns;
  LOG_INFO("site", "taking " << order.revision);
  return {};
}

// The tree to which the hub rolls back may be lost, or need a confirmation. The withdrawn one must not keep running.
Status RunningSite::return_to_settled(const Order& refused, SiteNow now) {
  const auto settled = store_.root(kSettledTree);
  if (!settled) return {};
  Order order = refused;
  now.former = order.tree = now.settled.tree;
  order.revision = now.settled.revision;
  order.first_made = now.settled.tree_offered();
  const tree::Tree whole = TRY(store_.load(settled->digest));
  if (!delay_of(order, applications_in(whole), now).why.empty()) return {};
  controller_.enqueue(kInstallKey);  // The refused order is judged again against these applications.
  return take(order, whole);
}

// A site that has lost its tree keeps its Applications as they are.
Result<Json> RunningSite::run_taken() {
  applications_.clear();
  const auto taken = store_.root(kTakenTree);
  if (!taken) return Json::object();
  const Order order = order_in(taken);
  const tree::Tree whole = TRY(store_.load(taken->digest));
  if (arrived_ != order.tree) arrived_.clear();
  const std::function<tree::Tree()> former = [&] {
    return store_.load(store_.root(kFormerTree).value_or(tree::Store::Root()).digest).value_or(tree::Tree());
  };
  const Json note = note_in(taken);
  hub_link_.set_target(target_in(note));
  hub_link_.set_told_to_return(order.returns);
  TRY(installer_.pin_remotes(whole, order.revision, arrived_.empty() ? former : nullptr,
                             json::boolean(note, "isRollback")));
  applications_ = TRY(installer_.install(whole, order.revision));
  TRY(descendants_.add_to(applications_, order.tree));
  std::stable_partition(applications_.begin(), applications_.end(),
                        [](const InstalledApplication& one) { return !one.message.empty(); });
  if (std::ranges::all_of(applications_, [](const InstalledApplication& one) { return one.state == kSiteHealthy; })) {
    // As in Argo CD, a commit syncs an Application that lacks objects.
    if (std::exchange(has_new_commit_, false)) TRY(descendants_.render_outdated(clock_.now()));
    arrived_ = order.tree;
    if (!descendants_.has_skipped()) finished_ = order.tree;
  }
  Json report;
  report["tree"] = order.tree;
  report["revision"] = order.revision;
  return report;
}

// `skerry hub retry`. The ConfigMap keeps the attempt that was handled, so a restart does not repeat it.
Status RunningSite::retry_on_request() {
  if (!handled_attempt_) {
    const auto stored = client_.get(api::kConfigMaps, gitops::kAdministratorsNamespace, kStatusMap);
    if (!stored && !stored.error().is(Reason::kNotFound)) return stored.error();
    handled_attempt_ = stored ? parse_int(json::str((*stored)->json(), {"data", "attempt"})).value_or(0) : 0;
  }
  const int64_t asked = asked_attempt_;
  if (asked < 0 || asked == *handled_attempt_) return {};
  for (InstalledApplication& application : applications_)
    if (application.has_failed()) TRY(installer_.retry(application, clock_.now()));
  TRY(descendants_.render_outdated(clock_.now()));
  handled_attempt_ = asked;
  return {};
}

// Returns when the next retry is due. A retry replaces pods, so it waits for a hold and for the maintenance window.
Result<std::optional<MonoTime>> RunningSite::retry_failed_pulls(bool is_free_of_hold, Json& report) {
  const MonoTime now = clock_.mono();
  for (const InstalledApplication& application : applications_) {
    if (application.lacks_image()) pull_retries_.failed(application.name, application.revision, now);
    else if (application.state == kSiteHealthy) pull_retries_.forget(application.name);
  }
  const bool is_connected = uplink_.trouble().link == "";
  if (link_was_down_.exchange(false) || !is_connected) pull_retries_.link_is_down();

  std::optional<MonoTime> next;
  for (InstalledApplication& application : applications_) {
    if (!application.lacks_image()) continue;
    const auto window = closed_window(order_in(store_.root(kTakenTree)), clock_.now());
    const MonoTime due = pull_retries_.failed(application.name, application.revision, now);
    const bool may_retry = is_connected && is_free_of_hold && !window;
    if (may_retry && due <= now) {
      TRY(installer_.retry(application, clock_.now()));
      pull_retries_.retried(application.name);
      continue;
    }
    if (may_retry) next = std::min(next.value_or(due), due);
    if (window && is_free_of_hold)
      report["waiting"] = "the retry of " + application.name + " waits for the maintenance window";
    if (!pull_retries_.counts_against_commit(application.name)) application.state = kSiteProgressing;
    application.message += "; it will be retried";
  }
  return next;
}

client::Outcome RunningSite::report() {
  Causes causes;
  for (const InstalledApplication& application : applications_)
    if (application.state != kSiteHealthy)
      causes.push_back(application_cause(gitops::kAdministratorsNamespace, application.name, application.state,
                                         application.phase, application.message));
  const HealthMonitor::Assessment assessment = monitor_.assess(std::move(causes));
  if (is_shutting_down()) return {};  // Requests fail now, and the hub keeps the last report for a replacement machine.
  Json report = delivery_;
  report.update(assessment.fields);
  for (const Cause& cause : assessment.causes) report["causes"].push_back(cause.to_json());
  report["excused"] = assessment.has_node_down && may_be_due_to_node(applications_);
  report["version"] = options_.version;
  report = bounded_report(report);
  show_status(report);

  if (const MonoTime now = clock_.mono(); pacer_.due(report, now) <= now) {
    pacer_.sent(report, now);
    auto facts = gather_plan_facts(client_, options_.pod_security);
    Json sent = report;
    if (!facts) sent["problem"] = facts.error().message;
    watchdog_.send(sent, facts ? std::move(*facts) : PlanFacts());
  }
  std::chrono::nanoseconds wait = pacer_.due(report, clock_.mono()) - clock_.mono();
  if (assessment.recheck) wait = std::min(wait, *assessment.recheck - clock_.now());
  return run_again_after(wait);
}

Json RunningSite::describe_link() const {
  const std::string trouble = uplink_.trouble().link.value_or("connecting");
  Json data;
  data["site"] = options_.name;
  data["hub"] = options_.hub;
  data["link"] = trouble.empty() ? "connected" : trouble;
  return data;
}

void RunningSite::show_status(const Json& report) {
  Json map;
  Json& data = map["data"] = describe_link();
  for (const char* key : {"revision", "held", "waiting", "problem"})
    if (const std::string text = json::str(report, key); !text.empty()) data[key] = text;
  if (report.contains("tree") || report.contains("causes")) data["health"] = health_of_site(report);
  if (handled_attempt_.value_or(0) != 0) data["attempt"] = std::to_string(*handled_attempt_);

  Json live = data;
  for (const Json& cause : json::list_of(report, "causes")) live["causes"].emplace_back(cause).erase("log");
  {
    auto status = live_status_.lock();
    live.update(describe_link());  // under the lock, or it could undo note_trouble()
    *status = std::move(live);
  }
  std::optional<std::string> windows = *windows_.lock();
  if (!windows) {  // A site that starts offline keeps those that it has published.
    const auto stored = client_.get(api::kConfigMaps, gitops::kAdministratorsNamespace, kStatusMap);
    if (!stored && !stored.error().is(Reason::kNotFound)) return;
    windows = stored ? json::str((*stored)->json(), {"data", kWindowsKey}) : "";
    // An earlier release published none.
    const Order taken = order_in(store_.root(kTakenTree));
    if (windows->empty()) windows = windows_of(taken.returns ? order_in(store_.root(kSettledTree)) : taken);
  }
  if (!windows->empty()) data[kWindowsKey] = *windows;
  if (map != shown_ && gitops::apply_own(client_, api::kConfigMaps, "ConfigMap", kStatusMap, map))
    shown_ = std::move(map);
}

}  // namespace

std::unique_ptr<client::AddOn> make_site(client::AddOnContext& context, gitops::Sources& sources, SiteOptions options) {
  return std::make_unique<RunningSite>(context, sources, std::move(options));
}

}  // namespace skerry::fleet
