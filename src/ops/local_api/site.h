// Site: what people have changed on this node, and the pods that follow from it.
//
// A change is laid over what the node last heard, until the server says what became of it. Pods of the API that are
// not wanted any more are held, and pods of the node's own run in their place; the server is told the status of those
// as theirs. Everything is kept in NodeState. With no change it only keeps the node's endpoints true (endpoints.h).
//
// Thread-safe. Its lock is taken before those of Pods, Outbox and the network, and never held while the mirror calls
// handlers.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/pods/own/guest.h"
#include "node/pods/own/parts.h"
#include "ops/local_api/book.h"
#include "ops/local_api/old_addresses.h"
#include "ops/local_api/overlay.h"
#include "ops/local_api/roll.h"

namespace skerry::onsite {

class Site final : public agent::Guest, client::Reconciler {
 public:
  // Before the agent's start. `work` may wait for the disk; it is stopped before this is destroyed.
  // `silence`: for how long the server has been away; nothing if it is not.
  using Silence = std::function<std::optional<std::chrono::nanoseconds>()>;
  Site(agent::OwnParts parts, Executor& work, bool wants_book, Silence silence);
  void start();  // after the agent's
  void stop();
  // Before it has a pod. It lives until stop() has returned.
  void set_network(network::Forwarder& network);

  // What the server last told this node (book.h). Never null, but it may point to null.
  std::shared_ptr<const Json> known() const;
  // Workloads, their revisions, ConfigMaps and events, with the changes made here.
  std::vector<api::ObjectPtr> copies(const api::Gvr& gvr) const;
  // When the server fell silent, also before a reboot.
  std::optional<WallTime> silent_since() const;
  // How many changes are not merged; may be empty.
  std::string remark() const;

  // `change` says by whom. These two fill in the rest, or say why it cannot be done here. No fields and no pod: there
  // is nothing to take.
  Status propose(Change& change, const api::Gvr& gvr, const Json& before, const Json& after) const;
  Status propose_deletion(Change& change, const api::Meta& pod) const;
  // One at a time, after its proposal. When it returns the change outlasts a power cut, and has begun.
  Status take(Change change);
  // False if that pod was not made on site. Another takes its place.
  bool end_own(const std::string& uid);

  bool takes(const api::ObjectPtr& before, const api::ObjectPtr& after) override;
  std::string name_here(const std::string& ns, const std::string& name) const override;
  void pods_changed() override;
  void tokens_changed(const std::string& pod_uid) override;
  void keep_house() override;

 private:
  // Of which there are changes, or pods that come of such.
  struct Workload {
    Json object;                 // as it was last known
    Json model, model_template;  // a pod of the API, and what it was made from
    int64_t count = 0;           // of pods that were last wanted here
    std::string saved;
    std::optional<MonoTime> merged;  // since when the cluster has all its changes
    MonoTime next_try{};             // after a pod has failed
    std::set<std::string> fitting;
  };
  struct OwnPod {
    api::ObjectPtr pod;
    Json status;
    std::string workload, look;  // its uid; a hash of what the pod was made from
    bool ending = false;
  };
  struct Held {
    bool stopped = false;  // by a change; else it came later, and waits for its turn
    MonoTime since{};
  };
  // One look at everything.
  struct Round {
    MonoTime now;
    std::vector<api::ObjectPtr> pods;     // of the API
    std::map<std::string, Json> running;  // as they are on this node, by uid
    std::set<std::string> deleted;        // on site
    std::set<std::string> concerned;      // pods whose endpoints the server may have wrong
    std::vector<std::string> retell;      // keys of pods that are held now, or no more
    bool pods_are_known = false;          // the mirror has listed them, or has a copy on disk
    bool again = false;
  };
  struct Steering;

  // site.cc
  Result<client::Outcome> reconcile(const client::Key& key) override;
  client::Outcome send();
  void look();
  void read_book(std::vector<client::Reference>& touched);
  void save_changes();
  void keep_needs();
  void keep_old_addresses(const Round& round);
  api::ObjectPtr overlaid(const client::Reference& reference, const api::ObjectPtr& object) const;
  void correct_endpoints(Round& round);
  // site_pods.cc; with mutex_ held, as all below
  void load_pods();
  void run(const OwnPod& own);
  void save(const OwnPod& own);
  void end(OwnPod& own);
  void hold(Round& round, const api::Object& pod);
  void release(Round& round, const api::Object& pod);
  void steer_all(Round& round);
  bool steer(Round& round, const std::string& uid, Workload& workload);
  void choose_model(Workload& workload, const std::vector<api::ObjectPtr>& live) const;
  Goal goal_of(const Steering& s, int64_t wanted) const;
  void roll(Steering& s, const std::vector<api::ObjectPtr>& pods, const std::vector<OwnPod*>& own, int64_t wanted);
  void speak_for_held(Round& round);
  // site_view.cc
  const Json& known_object(const std::string& uid) const;
  Json template_of(const api::Meta& pod, const Json& workload) const;
  void add_revisions(const Json& workload, std::vector<Json>& out) const;
  Json shown_workload(const Json& base, const std::vector<Json>& pods) const;
  Status begin(Change& change, const api::Gvr& gvr, const api::Meta& object) const;
  Status check_pods(const Change& change, const Json& before, const Json& after) const;

  const agent::OwnParts parts_;
  const bool wants_book_;
  const Silence silence_;
  const client::Reference book_;
  client::Controller looks_, sends_;
  std::optional<client::OnReturn> on_return_;
  std::atomic<bool> loaded_{false}, busy_{false}, look_due_{false};  // busy: something is changed or laid over

  Mutex turn_;  // one look at a time; guards the next two
  Overlay slices_{parts_.mirror, api::kEndpointSlices};
  std::set<std::string> corrected_pods_;

  mutable Mutex mutex_;  // guards all below
  api::ObjectPtr read_;  // the book
  std::shared_ptr<const Json> known_ = std::make_shared<Json>();
  int64_t through_ = 0;
  Changes changes_;
  std::map<std::string, Workload> workloads_;  // by uid, as the next two
  std::map<std::string, OwnPod> own_;
  std::map<std::string, Held> held_;
  std::map<std::string, std::string> stand_ins_;  // key of a held pod -> name
  OldAddresses old_addresses_;
  network::Forwarder* network_ = nullptr;  // null also with CNI plugins
  std::set<client::Reference> kept_;
  uint64_t made_ = 0;
};

}  // namespace skerry::onsite
