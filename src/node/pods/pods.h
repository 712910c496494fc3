// Pods: makes the pods of this node run as the mirror says. One reconciler, keyed by pod uid.
//
// A pass observes (runtime, probes), plans (pod_plan.h) and acts; what takes long (pulls, hooks, probes) runs elsewhere
// and comes back as another pass. It never waits for the server: what is not known yet wakes the pod when it is. The
// grace period of a container that is being stopped is a time to wake up at, not a thread.
//
// Threads: passes run on the executor given, one per pod at a time. Everything a pass shares with hooks, handlers and
// readers is behind mutex_.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "kube/client/controller.h"
#include "kube/client/events.h"
#include "lib/base/backoff.h"
#include "lib/base/executor.h"
#include "lib/base/fair_shares.h"
#include "lib/base/thread.h"
#include "net/podnet/pod_network.h"
#include "node/common/options.h"
#include "node/devices/devices.h"
#include "node/images/image_mender.h"
#include "node/images/images.h"
#include "node/plugins/plugins.h"
#include "node/pods/admit.h"
#include "node/pods/env.h"
#include "node/pods/fence/permits.h"
#include "node/pods/pod_plan.h"
#include "node/pods/pod_status.h"
#include "node/pods/probes.h"
#include "node/pods/resources/eviction_plan.h"
#include "node/pods/resources/resize_plan.h"
#include "node/runtime/runtime.h"
#include "node/sync/mirror.h"
#include "node/sync/outbox.h"
#include "node/volumes/volumes.h"

namespace skerry::agent {

class Pods final : public client::Reconciler {
 public:
  struct Parts {  // all outlive Pods
    const AgentOptions& options;
    runtime::Runtime& runtime;
    Mirror& mirror;
    Outbox& outbox;
    client::EventRecorder& events;
    Plugins& plugins;
    Devices& devices;
    Volumes& volumes;
    Executor& tasks;  // hooks and probes, with their timers; it must not queue work
    Executor& pulls;
    Executor& workers;  // passes
    const Clock& clock;
    client::Client& uplink;  // no pass uses these two
    Executor& uplink_work;
    std::function<bool(const std::string& pod_uid)> is_frozen{};  // by a backup
    // Null if it is frozen; else it will not be for as long as the result lives.
    std::function<std::shared_ptr<void>(const std::string& pod_uid)> keep_thawed{};
  };
  Pods(Parts parts, NodeRoom room);
  ~Pods() override;

  // Registers with mirror and runtime; passes begin with start().
  void start();
  void stop();

  // Before start(): `takes` hears each change of the mirror's pods first; where it says true, the pod is not run.
  using Takes = std::function<bool(const api::ObjectPtr& before, const api::ObjectPtr& after)>;
  void divert(Takes takes) { takes_ = std::move(takes); }
  // A pod that the API does not have. Its passes give `report` each status, and null when nothing is left of it.
  using Report = std::function<void(Bytes status)>;
  void run_own(const api::ObjectPtr& pod, Report report);
  void end_own(const api::ObjectPtr& pod) { pod_changed(pod, nullptr); }
  // For a pod of the API that is not run, at the start: ends what an earlier life of the agent has left of it.
  void end_remains(const api::ObjectPtr& pod);
  bool knows(const std::string& uid) const { return find_state(uid) != nullptr; }  // something is left of it
  // Before start(): called after each status, and when nothing is left of a pod.
  void on_news(std::function<void()> handler) { news_ = std::move(handler); }
  bool is_active(const std::string& uid) const;  // it is here and has not ended

  // The pod network is there (from now on); pods that wait for it go on.
  void set_network(network::PodNetwork* network);
  // Names and Services can be asked for on this network: containers that are ready for it start.
  void set_services_up();
  // The mirror's pods are what the server has: what runs for no pod ends, and its directories go.
  void remove_orphans();
  void enqueue(const std::string& uid);
  void enqueue_all();
  // Something that the pod's volumes show is not what it was.
  void refresh_volumes(const std::string& uid);

  // For the kubelet's endpoint: pods as this node sees them, status included.
  std::vector<Json> list() const;
  std::optional<Json> find(const std::string& ns, const std::string& name) const;
  std::string log_directory(const Json& pod) const;
  size_t count() const;
  std::set<std::string> images_in_use() const;

  // For who stops pods for the node's sake (resources/pod_orders.cc).
  struct Present {
    api::ObjectPtr pod;
    bool limits_storage = false, ended = false, stopping = false;
  };
  std::vector<Present> present() const;
  void order_stop(const std::string& uid, StopOrder order);
  void lift_orders();  // those for now
  void set_pressure(const NodePressure& pressure);
  // Stops the critical pods, or the others, and waits for that. No new one starts any more.
  void shut_down(bool critical, milliseconds patience);

  Result<client::Outcome> reconcile(const client::Key& uid) override;

 private:
  struct Kill {
    std::string name;
    MonoTime began{}, deadline{};
    std::chrono::nanoseconds grace{};
    bool hook_running = false, signalled = false;
    bool waits_for_others = false;  // a sidecar whose turn has not come
  };
  struct Fence {
    std::optional<MonoTime> inherited;       // the sandbox' deadline when this life of the agent first saw it
    std::pair<std::string, MonoTime> armed;  // a sandbox, and the deadline that it has been given
    std::shared_ptr<const StopOrder> order;  // while the pod may not run
  };
  struct State {
    Report report;  // of a pod of the node's own; constant

    api::ObjectPtr pod;                                                 // mutex_: the newest known
    bool gone = false;                                                  // mutex_: the API has it no more
    std::set<std::string> hook_running, hook_failed, pre_stop_running;  // mutex_: container ids
    bool begun = false;                                                 // mutex_: it has had a pass
    bool volumes_dirty = true;                                          // mutex_
    Bytes status;                                                       // mutex_: as last put into the outbox
    bool told_end = false;                                              // mutex_: it says Succeeded or Failed
    std::shared_ptr<const StopOrder> order;                             // mutex_
    bool at_rest = false;                                               // mutex_: it is carried out

    // Owned by the pass:
    bool admitted = false, rejected = false, finished = false, cleaned = false;
    std::optional<PodFailure> failure;
    std::shared_ptr<const StopOrder> taken;  // the order of the last pass
    std::optional<Fence> fence;
    ResizeState resize;
    std::map<std::string, std::string> replaced;    // name -> id: containers that were stopped as the spec changed
    std::optional<MonoTime> images_due;             // when containers whose image was changed are stopped
    std::map<std::string, Kill> kills;              // by container id
    std::map<std::string, std::stop_source> hooks;  // by container id: cancels its hooks
    std::optional<MountedVolumes> mounted;
    MonoTime volumes_unknown_since{};  // {}: all that volumes refer to is known
    std::optional<MonoTime> waits_for_network_since;
    std::vector<std::string> ips;
    bool attached = false;  // to the pod network, in this life of the agent
    Backoffs restarts{seconds(10), seconds(300)};
    Backoffs setup{milliseconds(500), seconds(60)};  // of sandbox and volumes
    std::set<std::string> backoff_told;
    std::map<std::string, MonoTime> ends;  // by container id: when it was first seen to have exited
    std::optional<MonoTime> began;         // what status.startTime is on the steady clock
  };
  using StatePtr = std::shared_ptr<State>;

  // One pass over one pod.
  struct Pass {
    StatePtr state;
    const Json& pod;
    Json old_status;
    PodModel model;
    bool deleting = false, gone = false, ending = false;
    PodFacts facts;
    Observed seen;
    std::map<std::string, Waiting> waiting;
    std::optional<std::chrono::milliseconds> wake;
    bool expecting = false;  // something that is on its way: there will be more to tell in a moment
    std::shared_ptr<const StopOrder> order{};
    std::optional<MonoTime> deadline{};        // of a fenced pod
    std::optional<seconds> promise{};          // that its status is to have
    std::optional<milliseconds> wake_later{};  // whatever the rounds of the pass come to
    void wake_after(std::chrono::milliseconds t) {
      if (t.count() < 1) t = milliseconds(1);
      if (!wake || t < *wake) wake = t;
    }
  };

  // pods.cc
  void pod_changed(const api::ObjectPtr& before, const api::ObjectPtr& after);
  StatePtr find_state(const std::string& uid) const;
  bool admit(Pass& p);
  void observe(Pass& p);
  void check_deadline(Pass& p);
  void watch_probes(Pass& p);
  void publish(Pass& p, const Plan& plan);
  std::string termination_message(const Json& pod, const runtime::ContainerInfo& c, const Json& container) const;
  void tell(const Json& pod, std::string_view type, std::string_view reason, const std::string& message,
            const std::string& container = "");
  // pod_start.cc: true if something was done that is worth another look at once.
  bool prepare_volumes(Pass& p);
  bool make_sandbox(Pass& p, const Plan& plan);
  Status attach_network(Pass& p);
  static void claim_addresses(network::PodNetwork& network, const Json& pod);
  Status write_network_files(Pass& p);
  bool start_container(Pass& p, const std::string& name);
  Status create_and_start(Pass& p, const Json& container, uint32_t attempt, const runtime::ImageInfo& image,
                          const Environment& environment, const DeviceGrant& devices);
  // The image of a volume or container, pulled once in the pod's life. If not, `container` waits.
  bool have_image(Pass& p, const Json& user, const std::string& container);
  void wait_for_services();
  void setup_failed(Pass& p, const std::string& reason, const std::string& message);
  std::vector<Json> services_for(const Json& pod) const;
  Lookup lookup() const;
  // pod_hooks.cc
  enum class Hook { kPostStart, kPreStop };
  // False if the container has no such hook. Otherwise its end wakes the pod.
  bool start_hook(Pass& p, Hook hook, const std::string& name, const std::string& id, milliseconds timeout);
  static void cancel_hooks(State& state, const std::string& id);
  // pod_mend.cc
  ImageMender::Parts mender_parts();
  std::vector<Plan::Kill> from_damaged_images(Pass& p);
  // pod_own.cc
  void say(Pass& p, Bytes status);
  client::Outcome stand_by(Pass& p);
  // pod_stop.cc
  void advance_kills(Pass& p, const std::vector<Plan::Kill>& kills, const std::vector<Plan::Kill>& later = {});
  void begin_kill(Pass& p, const Plan::Kill& wanted);
  void advance_kill(Pass& p, const std::string& id, Kill& kill);
  void collect_dead(Pass& p);
  void finish(Pass& p);
  void remove_everything(const std::string& uid, const std::string& log_directory);
  int64_t grace_of(const Pass& p) const;
  // fence/pod_fence.cc
  void follow_nodes();
  std::optional<seconds> promise_wanted(const Pass& p, const api::Object& pod);
  bool fence(Pass& p, const api::Object& pod);  // false: the pass ends here
  bool arm_fence(Pass& p);                      // false: its sandbox does not have the deadline
  // resources/pod_resize.cc
  std::optional<Waiting> take_room(const Pass& p);
  void grant_sizes(Pass& p, Json& pod);
  std::vector<Plan::Kill> resize(Pass& p);
  void follow_spec(Pass& p);
  // resources/pod_orders.cc
  void take_order(Pass& p);
  void explain_stops(Pass& p);
  void clear_for_new_start(Pass& p);
  void complete_order(Pass& p);

  Parts parts_;
  const NodeRoom room_;
  const runtime::Abilities abilities_ = parts_.runtime.abilities();
  Takes takes_;
  std::function<void()> news_;
  Images images_;
  ImageMender mender_{mender_parts()};
  Probes probes_;
  Permits permits_{parts_.uplink, parts_.mirror, parts_.uplink_work, [this](const std::string& uid) { enqueue(uid); }};
  std::atomic<bool> some_may_be_evicted_{false};  // by skerry.io/autonomy
  // A start hangs for as long as the server of a volume does: two of a namespace at once, and half of the workers in
  // all.
  FairShares starts_on_servers_{6, 2};
  client::Controller controller_;
  mutable Mutex mutex_;                     // guards all below, and what State says
  std::map<std::string, StatePtr> states_;  // by uid
  network::PodNetwork* network_ = nullptr;
  ConditionVariable services_changed_;
  bool services_up_ = false;
  int sweeps_ = 0;  // that remove the volumes and addresses of all pods which they do not know
  NodePressure pressure_;
  bool shutting_down_ = false;
  ConditionVariable came_to_rest_;
  std::map<std::string, PodShare> admitted_;               // by uid
  std::map<std::string, ResizeRequest> deferred_resizes_;  // by uid
  bool stopped_ = false;
};

}  // namespace skerry::agent
