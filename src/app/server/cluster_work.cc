#include "app/server/cluster_work.h"

#include <utility>

#include "control/apiserver/local_client.h"
#include "control/scheduler/scheduler.h"
#include "lib/base/log.h"

namespace skerry::app {
namespace {

constexpr seconds kTryLeadingAgain{1};
constexpr auto kAsLeader = apiserver::LocalClient::When::kWhileLeading;
constexpr size_t kMostBindings = 16;  // that wait for the store at the same time

std::string metrics_of(const std::vector<controllers::Manager::ControllerStats>& stats) {
  std::string out =
      "# HELP skerry_controller_runs_total Reconciles by controller.\n# TYPE skerry_controller_runs_total counter\n";
  for (auto& s : stats)
    out += "skerry_controller_runs_total{controller=\"" + s.name + "\"} " + std::to_string(s.runs) + "\n";
  out += "# HELP workqueue_depth Keys that wait.\n# TYPE workqueue_depth gauge\n";
  for (auto& s : stats) out += "workqueue_depth{name=\"" + s.name + "\"} " + std::to_string(s.queued) + "\n";
  out +=
      "# HELP skerry_controller_errors_total Reconciles that failed.\n# TYPE skerry_controller_errors_total counter\n";
  for (auto& s : stats)
    out += "skerry_controller_errors_total{controller=\"" + s.name + "\"} " + std::to_string(s.errors) + "\n";
  return out;
}

}  // namespace

struct ClusterWork::Work {
  explicit Work(const Parts& p)
      : executor(8, p.clock),
        scheduling(kMostBindings, p.clock, "scheduler"),
        controller_client(p.control_plane.pipeline(), executor,
                          apiserver::component_identity("system:kube-controller-manager"), kAsLeader),
        scheduler_client(p.control_plane.pipeline(), executor, apiserver::component_identity("system:kube-scheduler"),
                         kAsLeader) {}
  // What is posted to an executor may refer to any part, and a part's stop() does not wait for what another thread is
  // stopping already: nothing is destroyed before the executors have stopped.
  ~Work() {
    if (add_ons) add_ons->stop();
    if (scheduler) scheduler->stop();
    if (manager) manager->stop();
    scheduling.stop();
    executor.stop();
  }

  Executor executor, scheduling;
  apiserver::LocalClient controller_client, scheduler_client;
  std::unique_ptr<controllers::Manager> manager;
  std::unique_ptr<scheduler::Scheduler> scheduler;  // reads the manager's caches
  std::unique_ptr<AllAddOns> add_ons;
};

ClusterWork::ClusterWork(const Parts& parts, controllers::ManagerOptions options,
                         std::vector<scheduler::Profile> profiles, MakeAddOns add_ons)
    : parts_(parts),
      profiles_(std::move(profiles)),
      add_ons_(std::move(add_ons)),
      options_(std::move(options)),
      follower_(1, parts.clock) {}

ClusterWork::~ClusterWork() { stop(); }

Status ClusterWork::start() {
  if (parts_.member) parts_.member->start();
  parts_.store.on_role_change([this] {
    if (parts_.store.role() != store::Role::kLeads) interrupted_ = true;
    follower_.post([this] { follow_role(); });
  });
  if (!parts_.take_over) return agree_with_role();
  follower_.post([this] { follow_role(); });
  return {};
}

void ClusterWork::stop() {
  parts_.store.on_role_change(nullptr);
  follower_.stop();
  if (parts_.member) parts_.member->stop();
  end();
}

void ClusterWork::follow_role() {
  follower_.cancel(again_);
  const Status done = agree_with_role();
  if (done) return complaint_.clear();
  if (std::exchange(complaint_, done.error().message) != done.error().message)
    LOG_WARN("server", "this server leads, but cannot start the controllers and scheduler yet: " << complaint_);
  again_ = follower_.post_after(kTryLeadingAgain, [this] { follow_role(); });
}

Status ClusterWork::agree_with_role() {
  std::lock_guard turn(turn_);
  if (interrupted_.exchange(false) || parts_.store.role() != store::Role::kLeads) {
    if (works_) LOG_INFO("server", "this server no longer leads: stopping its controllers and scheduler");
    end();
  }
  return parts_.store.role() == store::Role::kLeads && !works_ ? begin() : Status();
}

Status ClusterWork::begin() {
  TRY(parts_.control_plane.lead());
  if (parts_.take_over) {
    TRY(parts_.take_over());
    LOG_INFO("server", "this server leads: controllers and scheduler run here");
  }
  if (parts_.member) parts_.member->set_leads(true);
  auto work = std::make_unique<Work>(parts_);
  std::lock_guard lock(mutex_);
  work->manager = TRY(
      controllers::Manager::create(options_, work->controller_client, work->executor, parts_.clock, parts_.catalog));
  client::CacheSet& caches = work->manager->caches();
  if (!profiles_.empty())
    work->scheduler = std::make_unique<scheduler::Scheduler>(work->scheduler_client, caches, work->scheduling,
                                                             parts_.random, profiles_);
  work->manager->start();
  if (work->scheduler) work->scheduler->start();
  if (add_ons_) {
    work->add_ons = add_ons_(work->executor);
    work->add_ons->start();
  }
  work_ = std::move(work);
  works_ = true;
  return {};
}

void ClusterWork::end() {
  std::unique_ptr<Work> work;
  {
    std::lock_guard lock(mutex_);
    work.swap(work_);
  }
  work.reset();  // waits for what it is doing
  if (parts_.member) parts_.member->set_leads(false);
  parts_.control_plane.follow();
  works_ = false;
}

bool ClusterWork::ready() const {
  std::lock_guard lock(mutex_);
  if (!work_) return parts_.store.role() != store::Role::kLeads;
  return work_->manager->ready() && (!work_->add_ons || work_->add_ons->ready());
}

void ClusterWork::set_api_addresses(std::vector<std::string> addresses, std::string servers) {
  std::lock_guard lock(mutex_);
  options_.api_addresses = addresses;
  options_.api_servers = servers;
  if (work_) work_->manager->set_api_addresses(std::move(addresses), std::move(servers));
}

std::string ClusterWork::metrics() const {
  std::lock_guard lock(mutex_);
  if (!work_) return "";
  return metrics_of(work_->manager->stats()) + work_->manager->volume_metrics() +
         (work_->add_ons ? work_->add_ons->metrics() : "");
}

}  // namespace skerry::app
