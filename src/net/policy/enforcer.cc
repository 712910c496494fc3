#include "net/policy/enforcer.h"

#include <net/if.h>

#include <set>

#include "kube/api/corev1.h"
#include "kube/client/controller.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "net/podnet/names.h"
#include "net/policy/catch_up.h"
#include "net/policy/charter.h"
#include "net/policy/firewall.h"
#include "net/policy/node_mesh.h"

namespace skerry::policy {
namespace {

// kEnforced: the mirror is complete enough to begin from without the server. kLifted: it has been told that there is
// nothing to enforce. None: it knows nothing, as in a cluster that never had a policy, or after the mirror was lost.
constexpr char kStateNote[] = "policy-state", kEnforced[] = "enforced", kLifted[] = "lifted";
// How many policies were last enforced. A mirror that starts with fewer has lost rows.
constexpr char kCountNote[] = "policy-count";
// And a uid: its identity, so that a starting skerry has all pods at once.
constexpr std::string_view kPodNote = "policy-pod/";
constexpr seconds kSilentWait{10}, kWriteAgain{2}, kMendProgram{5};
constexpr char kProgramKey[] = "program", kIdentitiesKey[] = "identities";

class NodeEnforcer final : public Enforcer, client::Reconciler {
 public:
  explicit NodeEnforcer(Parts parts)
      : parts_(std::move(parts)),
        executor_(3, parts_.clock, "policy"),
        controller_("policy", *this, executor_),
        view_(
            parts_.sources, parts_.node, parts_.pod_ranges, parts_.dns, [this] { look(); },
            [this] { controller_.enqueue(kIdentitiesKey); }),
        mesh_(parts_.sources, view_, parts_.service_ranges, parts_.dns, [this] { look(); }),
        catch_up_(view_, parts_.uplink, executor_),
        firewall_(parts_.instance, parts_.engine, parts_.pin_dir, [this] { look(); }) {
    using Changed = const api::ObjectPtr&;
    parts_.sources.source(api::kPods).add_handler([this](Changed before, Changed after) {
      if (active_ && after && (!before || before->meta().labels != after->meta().labels)) look();
    });
    for (auto& [key, value] : parts_.load_notes(kStateNote)) state_ = value;
    for (auto& [key, value] : parts_.load_notes(kCountNote)) noted_count_ = parse_int(value).value_or(0);
    for (auto& [key, value] : parts_.load_notes(std::string(kPodNote))) {
      const std::string uid = key.substr(kPodNote.size());
      if (if_nametoindex(network::veth_name(parts_.instance, uid, parts_.has_conventional_veths).c_str()) == 0)
        parts_.save_note(key, std::nullopt);
      else add_pod(uid, json::parse_json(value).value_or(Json())).noted = true;
    }
    for (auto& [uid, pod] : pods_) pod.first_version = 0;
    is_resumed_ = complete_ = active_ = state_ == kEnforced;
  }
  ~NodeEnforcer() override { stop(); }

  void start() override {
    {
      std::lock_guard lock(mutex_);
      started_ = true;
      has_lost_policies_ = state_ == kEnforced && view_.count_policies() < noted_count_;
      if (has_lost_policies_)
        LOG_ERROR("policy", "the node mirror has lost network policies: pods wait for the server");
      // Without the charter, the mirror has thrown the policies away.
      complete_ &= view_.has_charter(kCharterOn) && !has_lost_policies_;
    }
    controller_.start();
  }
  void network_is_up(uint16_t dns_port) override {
    dns_port_ = dns_port;
    if (active_) look();
  }
  void look() override { controller_.enqueue("all"); }
  void stop() override {
    controller_.stop();
    catch_up_.stop();
    std::lock_guard turn(turn_);
    firewall_.stop();
    executor_.stop();
  }

  Result<bool> admit(const Json& pod, const std::vector<std::string>& addresses) override {
    const std::string uid = json::str(pod, {"metadata", "uid"}), ns = json::str(pod, {"metadata", "namespace"});
    const std::string stamp = json::str(pod, {"metadata", "annotations", api::kPoliciesAnnotation});
    const bool off = view_.has_charter(kCharterOff);
    std::unique_lock lock(mutex_);
    if (!started_ && (active_ || !stamp.empty())) return false;
    if (!off && has_lost_policies_ && !complete_ && state_ == kEnforced) {
      const auto known = pods_.find(uid);  // The kernel still has the rules of a pod that has outlived the last run.
      return known != pods_.end() && known->second.first_version == 0 ? true : wait(uid);
    }
    const bool ran_here = pods_.contains(uid) || (!state_.empty() && !json::str(pod, {"status", "podIP"}).empty());
    if (!off && !stamp.empty() && !ran_here) {
      if (!catch_up_.is_done(uid, ns, stamp)) return wait(uid);
      view_.include_unreported(ns);  // before the pod is added, because any thread may then write its rules
    }
    Json identity = identity_of_pod(pod, Json());
    identity["addresses"] = addresses;
    const LocalPod& added = add_pod(uid, identity);
    const uint64_t wanted = added.version, wanted_in_proxy = added.first_version;
    if (off || (!active_ && !view_.has_policies())) {
      if (!stamp.empty() && state_.empty()) set_state(kLifted);
      waiting_.erase(uid);
      return true;
    }
    lock.unlock();

    // Pods that start together wait here, and the first writes for all of them.
    std::lock_guard turn(turn_);
    const Result<bool> written = written_version_ >= wanted && bridges_are_filtered() ? true : enforce();
    const bool unconcerned = written_version_ >= wanted
                                 ? !isolated_.contains(uid)
                                 : !firewall_.stands() && view_.policies_for(ns).digest().empty();
    lock.lock();
    if (written.value_or(false) || unconcerned) {
      const Status ready = wanted_in_proxy == 0 ? Status()
                                                : mesh_.check_ready_for(party_of_identity(identity),
                                                                        isolated_.contains(uid), wanted_in_proxy);
      if (!ready) return wait(uid, ready.error().message);
      waiting_.erase(uid);
      return true;
    }
    if (written) return wait(uid);
    return Error(Reason::kServiceUnavailable, "network policies cannot be enforced: " + written.error().message);
  }

  void release(const std::string& uid) override {
    catch_up_.forget(uid);
    std::lock_guard lock(mutex_);
    waiting_.erase(uid);
    remove_pod(uid);
    if (active_) look();
  }

  std::string fault() const override { return *fault_.lock(); }

  MeshFeed& mesh() override { return mesh_; }

  std::optional<bool> allows_relayed(const IpAddress& client, const IpAddress& server, uint16_t port,
                                     bool is_open) const override {
    auto inward = inward_.lock();
    if (!*inward) return active_ ? std::nullopt : std::optional(true);
    const Inward& known = **inward;
    const auto allows = [&](Direction direction, const IpAddress& pod, const IpAddress& peer) {
      const auto filter = known.filters[direction].find(pod);
      return filter == known.filters[direction].end() || pod == peer || filter->second->allows(peer, kTcp + port);
    };
    const bool is_node = std::ranges::count(known.node, client) > 0;
    if (known.authorizing_elsewhere.contains(server)) return is_node;
    if ((!is_node || known.mesh_pods.contains(server)) && !allows(kIn, server, client)) return false;
    if (allows(kOut, client, server)) return true;
    // The client's rules may not know a pod yet that has just started.
    return is_open ? std::optional(false) : std::nullopt;
  }

 private:
  struct Inward {
    std::vector<IpAddress> node;
    std::array<std::map<IpAddress, std::shared_ptr<const Filter>>, 2> filters;  // by Direction
    std::set<IpAddress> mesh_pods{};              // of this node; they judge their own node too
    std::set<IpAddress> authorizing_elsewhere{};  // they would take any client for the ingress
  };
  struct LocalPod {
    std::string identity;  // JSON
    Party party;
    uint64_t version = 0;
    uint64_t first_version = 0;  // with these addresses; 0 if it ran before this process
    bool noted = false;
  };

  // These four with mutex_ held.
  LocalPod& add_pod(const std::string& uid, const Json& identity) {
    Party party = party_of_identity(identity);
    const auto before = pods_.find(uid);
    const bool is_known = before != pods_.end() && before->second.party.addresses == party.addresses;
    const uint64_t first_version = is_known ? before->second.first_version : version_ + 1;
    std::vector<std::string> former{uid};  // and who had its address, and went without a word
    for (const auto& [other, pod] : pods_)
      if (std::ranges::find_first_of(pod.party.addresses, party.addresses) != pod.party.addresses.end())
        former.push_back(other);
    for (const std::string& one : former) remove_pod(one);
    return pods_[uid] = {json::dump(identity), std::move(party), ++version_, first_version};
  }

  void remove_pod(const std::string& uid) {
    if (const auto gone = pods_.extract(uid); gone && gone.mapped().noted)
      parts_.save_note(std::string(kPodNote) + uid, std::nullopt);
  }

  void note_count() {
    if (const int64_t count = view_.count_policies(); std::exchange(noted_count_, count) != count)
      parts_.save_note(kCountNote, std::to_string(count));
  }

  void set_state(const char* state) {
    if (std::exchange(state_, state) != state) parts_.save_note(kStateNote, state);
    const bool needed = state_ == kEnforced;
    for (auto& [uid, pod] : pods_)
      if (std::exchange(pod.noted, needed) != needed)
        parts_.save_note(std::string(kPodNote) + uid, needed ? std::optional(pod.identity) : std::nullopt);
  }

  Result<bool> wait(const std::string& uid,
                    const std::string& why = "this node has not yet received the network policies from the server") {
    const MonoTime now = parts_.clock.mono();
    if (now - waiting_.try_emplace(uid, now).first->second < kSilentWait) return false;
    return Error(Reason::kServiceUnavailable, why);
  }

  Result<client::Outcome> reconcile(const client::Key& key) override {
    std::lock_guard turn(turn_);
    if (key == kProgramKey) {
      mending_ = firewall_.has_program();
      if (mending_ && !firewall_.mend_program()) look();
      return client::Outcome{mending_ ? kMendProgram : seconds(0)};
    }
    if (key == kIdentitiesKey && in_force_ && view_.is_plan_current()) {
      std::lock_guard lock(mutex_);
      note_count();
      return client::Outcome{};
    }
    const Result<bool> done = enforce();
    const std::string fault = done ? "" : "network policies are not enforced: " + done.error().message;
    if (std::exchange(*fault_.lock(), fault) != fault && !done) LOG_ERROR("policy", fault);
    return client::Outcome{done ? seconds(0) : kWriteAgain};
  }

  // False: too little is known yet. With turn_ held.
  Result<bool> enforce() {
    in_force_ = false;
    std::unique_lock lock(mutex_);
    if (!started_) return false;
    complete_ |= view_.is_fresh();
    const bool chartered = view_.has_charter(kCharterOn), any = view_.has_policies();
    const bool none = !any && (complete_ || (!chartered && parts_.sources.fresh(api::kServices)));
    if (none || view_.has_charter(kCharterOff)) {
      if (!state_.empty()) set_state(kLifted);
      active_ = false;
      lock.unlock();
      if (!lifted_) TRY(firewall_.lift());
      view_.forget();
      inward_.lock()->reset();
      mesh_.clear();
      is_resumed_ = false;
      return lifted_ = true;
    }
    if (!any) return false;
    active_ = true;
    // The charter comes when the identities are there.
    if (!complete_ || dns_port_ < 0 || (!chartered && !firewall_.stands())) return false;
    set_state(kEnforced);
    note_count();
    std::map<std::string, Party> pods;
    for (const auto& [uid, pod] : pods_) pods[uid] = pod.party;
    const uint64_t version = version_;
    lock.unlock();
    lifted_ = false;
    TRY(write(pods, version));
    return in_force_ = true;
  }

  Status write(std::map<std::string, Party>& pods, uint64_t version) {
    NodeWiring wiring{parts_.instance, {}, static_cast<uint16_t>(dns_port_)};
    wiring.has_conventional_veths = parts_.has_conventional_veths;
    std::vector<const Party*> parties;
    std::map<const Party*, std::string> uids;
    for (auto& [uid, party] : pods) {
      const api::ObjectPtr now = parts_.sources.source(api::kPods).get(api::make_key(party.ns, party.name));
      if (now && now->meta().uid == uid) {
        party.labels = now->meta().labels;
        party.service_account = api::corev1::Pod(*now).spec().service_account_name();
      }
      parties.push_back(&party);
      wiring.veths[&party] = network::veth_name(parts_.instance, uid, parts_.has_conventional_veths);
      uids[&party] = uid;
    }
    const std::vector<PodPlan> plan = view_.plan(parties);
    wiring.ranges = view_.own_ranges();  // after the first plan, from which on the view reports changes of nodes
    const std::set<std::string> told = std::exchange(too_much_, {});
    isolated_.clear();
    Inward inward{view_.own_addresses(), {}};
    for (const PodPlan& entry : plan) {
      const std::string& uid = uids[entry.pod];
      if (entry.filters[kIn] || entry.filters[kOut]) isolated_.insert(uid);
      for (const IpAddress& address : entry.pod->addresses)
        for (const Direction direction : {kIn, kOut})
          if (entry.filters[direction]) inward.filters[direction][address] = entry.filters[direction];
      if (entry.too_much) too_much_.insert(uid);
      if (entry.too_much && !told.contains(uid)) tell_too_much(*entry.pod, uid);
    }
    wiring.mesh = mesh_.update(plan, version, std::exchange(is_resumed_, false));
    if (wiring.mesh != nullptr) add_mesh_pods(wiring.mesh->state, inward);
    *inward_.lock() = std::move(inward);
    TRY(firewall_.write(plan, std::move(wiring)));
    if (firewall_.has_program() && !std::exchange(mending_, true)) controller_.enqueue(kProgramKey);
    written_version_ = version;
    return bridges_are_filtered();
  }

  void add_mesh_pods(const MeshState& mesh, Inward& inward) const {
    for (const auto& [address, pod] : mesh.local_pods)
      if (pod.is_in_mesh_namespace) inward.mesh_pods.insert(address);
    inward.authorizing_elsewhere = view_.remote_authorizing_pods();
  }

  void tell_too_much(const Party& pod, const std::string& uid) {
    parts_.events.record("skerry-policy", {"v1", "Pod", pod.ns, pod.name, uid, "", ""}, "Warning",
                         "NetworkPoliciesTooLarge",
                         "The network policies of this namespace exceed the node's limit: all traffic of this pod that "
                         "they apply to is denied");
  }

  const Parts parts_;
  Executor executor_;  // writing, and two that may wait for the server
  client::Controller controller_;
  View view_;
  NodeMesh mesh_;  // with turn_ held, but for its MeshFeed
  CatchUp catch_up_;
  std::atomic<bool> active_{false};  // there are policies to enforce
  std::atomic<int> dns_port_{-1};
  Guarded<std::optional<Inward>> inward_;  // as last written

  Mutex mutex_;  // guards the next six lines
  bool started_ = false, complete_ = false, has_lost_policies_ = false;
  int64_t noted_count_ = 0;
  std::string state_;
  std::map<std::string, LocalPod> pods_;  // by uid
  uint64_t version_ = 0;                  // counts them
  std::map<std::string, MonoTime> waiting_;

  Guarded<std::string> fault_;

  Mutex turn_;  // one writes at a time; taken before mutex_, guards all below
  Firewall firewall_;
  bool lifted_ = false, mending_ = false;
  bool is_resumed_ = false;  // an earlier run has enforced, and this one has not planned yet
  bool in_force_ = false;    // the kernel has the view's last plan
  uint64_t written_version_ = 0;
  std::set<std::string> isolated_, too_much_;
};

}  // namespace

std::unique_ptr<Enforcer> Enforcer::make(Parts parts) { return std::make_unique<NodeEnforcer>(std::move(parts)); }

}  // namespace skerry::policy
