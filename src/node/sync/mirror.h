// Mirror: what this node needs of the API, kept on the node's disk.
//
// Fed by watches while the uplink is up; readable when it is not, also after a reboot with no server. Collections
// (pods of this node, services, endpoint slices, nodes) are there from the start. Single objects come one by one as
// pods refer to them, step by step, as the node authorizer asks, and stay as long as a pod of the mirror needs them: a
// node that boots without its server needs all that its pods need: ConfigMaps, Secrets, claims, volumes. There is
// room for a bounded number of them (kRoomForSingles); pods that name many wait while there is none.
//
// On disk: one SQLite file (0600). A change is written once, in a transaction, some 200 ms after it came; what differs
// only in heartbeats or resourceVersion is not written. A kill -9 loses at most those 200 ms, a power cut what the
// system has not written out (sync_soon()). The server still has it.
//
// It hears only the cluster it is a mirror of (node/sync/mirror_guard.h): a server that does not know this node's pods
// any more is like one that is away.
//
// Threads: readers from anywhere. Handlers run on the client's watch threads, one at a time per collection, or on the
// thread of whoever starts the mirror; they must only note what changed.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "kube/api/gvr.h"
#include "kube/api/object.h"
#include "kube/client/cache.h"
#include "kube/client/client.h"
#include "kube/client/node_sources.h"
#include "lib/base/executor.h"
#include "lib/base/thread.h"
#include "node/sync/mirror_guard.h"
#include "node/sync/references.h"

namespace skerry::agent {

class MirrorStore;
class NodeState;

class Mirror final : public client::NodeSources {
 public:
  // Single objects that are followed at once. Pods that name many have half of it, so that however many of those
  // somebody makes, a node full of ordinary pods (110 of them) has what it needs.
  static constexpr size_t kRoomForSingles = 6000, kOrdinaryReferences = 25;

  using ReferencesOf = std::set<Reference> (*)(const api::Gvr& gvr, const Json& object);
  // What is given outlives the mirror. `uplink_work` may block on the uplink and is
  // stopped before the mirror is destroyed. `references_of` is asked for every pod and every single object.
  Mirror(MirrorStore& store, NodeState& state, std::string node_name, client::Client& uplink, Executor& uplink_work,
         ReferencesOf references_of = agent::references_of);
  ~Mirror() override;

  // Handlers may be added at any time: a late one gets what is there as additions first.
  client::ObjectSource& source(const api::Gvr& gvr) override;
  client::ObjectSource& add_source(const api::Gvr& gvr, const std::string& charter,
                                   client::CacheOptions options) override;
  bool fresh(const api::Gvr& gvr) const override;
  // Called when a collection becomes fresh. Before start().
  void on_fresh(std::function<void(const api::Gvr&)> handler);

  // Called when it is known whether the server is the one that is mirrored, and when that changes. Before start().
  void on_estrangement(std::function<void(const Estrangement&)> handler) { estrangement_handler_ = std::move(handler); }

  // Delivers what is on disk, then begins to watch.
  void start();
  void stop();

  // Single objects that no pod of the mirror needs any more go, once the server has said which pods there are. Pods
  // that waited for room have what there is now.
  void drop_unused();
  // Called with a pod's uid when something it needs has changed, or is known to be missing. Before start().
  void on_reference(std::function<void(const std::string& pod_uid)> handler);
  void keep(const std::string& who, std::set<Reference> references, std::function<void()> changed) override;
  Result<api::ObjectPtr> lookup(const Reference& reference) const override;
  // Everything there is of a resource: of a collection, or what pods need.
  std::vector<api::ObjectPtr> copies(const api::Gvr& gvr) const;

  // What the node knows better (src/ops/local_api). None of it is kept, and copies() does not show it.
  // Readers of that collection see `object` in place of the server's; null: no more.
  void lay_over(const api::Gvr& gvr, const std::string& key, const api::ObjectPtr& object);
  // What lookup() makes of an object. Before start().
  using ShowSingle = std::function<api::ObjectPtr(const Reference&, const api::ObjectPtr&)>;
  void show_singles(ShowSingle show) { show_single_ = std::move(show); }
  // Handlers hear of it as if it had changed.
  void retell(const Reference& reference);

  // Commits what waits: a kill -9 does not lose it. Some 0.1 ms; only when the log is full, the disk is waited for.
  void flush();
  // A power cut does not lose it either, from a second or so on. Returns at once.
  void sync_soon();
  Status sync();  // waits for the disk

 private:
  class Collection;
  struct Single;
  struct Kept {
    std::set<Reference> references;
    std::function<void()> changed;
  };
  void add_collection(const api::Gvr& gvr, client::CacheOptions options);
  void load_singles();
  void pod_changed(const api::ObjectPtr& before, const api::ObjectPtr& after);
  void watch_chartered(const std::string& charter);
  void single_changed(const Reference& reference, const api::ObjectPtr& object, bool listed);
  void start_single(const Reference& reference);
  void take_in(const api::ObjectPtr& pod);
  std::set<Reference> needed_by(const std::set<Reference>& references) const;
  std::vector<Reference> ways_to(const Reference& wanted) const;
  void follow(const std::set<Reference>& references);

  MirrorStore& store_;
  const std::string node_name_;
  Executor& uplink_work_;
  const ReferencesOf references_of_;
  std::function<void(const Estrangement&)> estrangement_handler_;
  ShowSingle show_single_;
  std::unique_ptr<MirrorGuard> uplink_;                          // outlives all that watch
  std::map<api::Gvr, std::unique_ptr<Collection>> collections_;  // fixed from start() on
  std::vector<std::function<void(const api::Gvr&)>> fresh_handlers_;
  std::vector<std::function<void(const std::string&)>> reference_handlers_;

  mutable Mutex mutex_;  // guards all below
  bool started_ = false, stopped_ = false;
  std::map<Reference, std::unique_ptr<Single>> singles_;
  std::map<std::string, std::set<Reference>> references_;  // of the pods in the mirror, by uid: the first step
  std::map<std::string, std::string> without_room_;        // other pods, uid -> key: they wait for others to end
  std::map<std::string, Kept> kept_;                       // for others than pods
  std::map<api::Gvr, std::string> awaited_charters_;       // of the collections that are not watched yet
};

}  // namespace skerry::agent
