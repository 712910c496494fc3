// Mirror is the node's persistent cache of the API. Watches update it while the server is reachable, and it stays
// readable while the server is not, also after a reboot.
//
// It holds collections (this node's Pods, Nodes, Services, EndpointSlices) and referenced objects (ConfigMaps, Secrets,
// claims, volumes). A referenced object, or "single", is watched by name, as the node authorizer requires, and is kept
// for as long as a pod refers to it directly or indirectly. Pods select ClusterTrustBundles by signer and labels, so
// these are a collection, which is watched from the first reference to any of them until the node restarts.
//
// Changes go to a MirrorStore, unless they affect only heartbeats or the resourceVersion. A server that belongs to
// another cluster or has lost its data is treated as unreachable (mirror_guard.h).
//
// Any thread may read. Handlers run one at a time per collection, on a watch thread or on the thread that caused the
// notification. They must only record what changed.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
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

// Changes what the readers of one collection see. The mirror calls it from any thread and with its locks held, so it
// must not call the mirror.
class CollectionOverlay {
 public:
  virtual ~CollectionOverlay() = default;
  // Returns the object that readers see at `key`, or null if they see the server's.
  virtual api::ObjectPtr find(const std::string& key) const = 0;
  // Turns the list of the server's objects into the list that readers see.
  virtual void apply(std::vector<api::ObjectPtr>& objects) const = 0;
};

class Mirror final : public client::NodeSources {
 public:
  // At most kRoomForSingles referenced objects are watched. A pod with more than kOrdinaryReferences waits if it would
  // take the total past half of that, which leaves enough for 110 ordinary pods.
  static constexpr size_t kRoomForSingles = 6000, kOrdinaryReferences = 25;

  using ReferencesOf = std::set<Reference> (*)(const api::Gvr& gvr, const Json& object);
  // `uplink_work` supplies the clock and may block on the server. Stop it before destroying the mirror.
  // `references_of` is called for each pod and each referenced object.
  Mirror(MirrorStore& store, NodeState& state, std::string node_name, client::Client& uplink, Executor& uplink_work,
         ReferencesOf references_of = agent::references_of);
  ~Mirror() override;

  // Register these three handlers before start().
  // Reports that the server has listed a collection for the first time in this run.
  void on_fresh(std::function<void(const api::Gvr&)> handler);
  // Reports whether the server belongs to the mirrored cluster, once that is known and whenever it changes.
  void on_estrangement(std::function<void(const Estrangement&)> handler) {
    estrangement_handlers_.push_back(std::move(handler));
  }
  bool is_ahead_of_server() const { return uplink_->likeness() == Likeness::kOlderState; }
  // Reports that an object that a pod needs has changed or is known to be missing.
  void on_reference(std::function<void(const std::string& pod_uid)> handler);

  // Delivers the stored objects to the handlers, then starts the watches. Fails like MirrorStore::check_reads().
  Status start();
  void stop();

  // client::NodeSources. A source accepts handlers at any time, and first reports its objects to them as additions.
  client::ObjectSource& source(const api::Gvr& gvr) override;
  client::ObjectSource& add_source(const api::Gvr& gvr, const std::string& charter,
                                   client::CacheOptions options) override;
  bool fresh(const api::Gvr& gvr) const override;
  void keep(const std::string& who, std::set<Reference> references, std::function<void()> changed) override;
  Result<api::ObjectPtr> lookup(const Reference& reference) const override;

  // Returns all ClusterTrustBundles, or ServiceUnavailable if they are not known yet.
  Result<std::vector<api::ObjectPtr>> trust_bundles() const EXCLUDES_LOCK(mutex_);
  // Returns all cached objects of a resource, without any overlay or filter.
  std::vector<api::ObjectPtr> copies(const api::Gvr& gvr) const;
  // Drops the referenced objects that nothing needs, and gives the capacity to waiting pods. It does nothing until the
  // server has listed the pods.
  void drop_unused() EXCLUDES_LOCK(mutex_);

  // These make the cached objects durable. See MirrorStore.
  void flush();
  void sync_soon();
  Status sync();

  // The remaining methods let ops/local_api show local changes to readers. The mirror stores none of those.
  // Attaches the only overlay of a collection, which must be empty. Null detaches it, once all readers have stopped.
  void set_overlay(const api::Gvr& gvr, const CollectionOverlay* overlay);
  // Runs `change`, which alters the overlay at `key`, between two watch events. Handlers get the visible difference.
  void change_overlay(const api::Gvr& gvr, const std::string& key, const std::function<void()>& change);
  // Passes each object that lookup() finds through `filter`, with no lock held. Call it before start().
  using LookupFilter = std::function<api::ObjectPtr(const Reference&, const api::ObjectPtr&)>;
  void set_lookup_filter(LookupFilter filter) { lookup_filter_ = std::move(filter); }
  // Calls the handlers as if the object had changed.
  void notify(const Reference& reference) EXCLUDES_LOCK(mutex_);

 private:
  class Collection;
  struct Single;
  struct Kept {
    std::set<Reference> references;
    std::function<void()> changed;
  };
  void add_collection(const api::Gvr& gvr, client::CacheOptions options);
  void load_singles() EXCLUDES_LOCK(mutex_);
  void pod_changed(const api::ObjectPtr& before, const api::ObjectPtr& after) EXCLUDES_LOCK(mutex_);
  void add_trust_bundles();
  void note_bundles_listed() EXCLUDES_LOCK(mutex_);
  void tell_users_of(const Reference& reference) EXCLUDES_LOCK(mutex_);
  void watch_chartered(const std::string& charter) EXCLUDES_LOCK(mutex_);
  void single_changed(const Reference& reference, const api::ObjectPtr& object, bool listed) EXCLUDES_LOCK(mutex_);
  void start_single(const Reference& reference) REQUIRES_LOCK(mutex_);
  void take_in(const api::ObjectPtr& pod) REQUIRES_LOCK(mutex_);
  std::set<Reference> needed_by(const std::set<Reference>& references) const REQUIRES_LOCK(mutex_);
  std::vector<Reference> ways_to(const Reference& wanted) const REQUIRES_LOCK(mutex_);
  void follow(const std::set<Reference>& references) REQUIRES_LOCK(mutex_);

  // These do not change after start().
  MirrorStore& store_;
  NodeState& state_;
  const std::string node_name_;
  Executor& uplink_work_;
  const ReferencesOf references_of_;
  std::vector<std::function<void(const Estrangement&)>> estrangement_handlers_;
  LookupFilter lookup_filter_;
  std::unique_ptr<MirrorGuard> uplink_;  // It must outlive the watches below.
  std::map<api::Gvr, std::unique_ptr<Collection>> collections_;
  std::vector<std::function<void(const api::Gvr&)>> fresh_handlers_;
  std::vector<std::function<void(const std::string&)>> reference_handlers_;

  mutable Mutex mutex_;
  bool started_ GUARDED_BY(mutex_) = false;
  bool stopped_ GUARDED_BY(mutex_) = false;
  bool watches_bundles_ GUARDED_BY(mutex_) = false;
  // Whether the cached bundles are complete, even if there are none, and have been kept current since. It is stored.
  bool knows_bundles_ GUARDED_BY(mutex_) = false;
  std::map<Reference, std::unique_ptr<Single>> singles_ GUARDED_BY(mutex_);
  // The direct references of each pod, by UID.
  std::map<std::string, std::set<Reference>> references_ GUARDED_BY(mutex_);
  // The keys of the pods that wait for capacity, by UID.
  std::map<std::string, std::string> without_room_ GUARDED_BY(mutex_);
  // What each caller of keep() needs.
  std::map<std::string, Kept> kept_ GUARDED_BY(mutex_);
  // For each collection that is not watched yet, the marker Service that turns it on.
  std::map<api::Gvr, std::string> awaited_charters_ GUARDED_BY(mutex_);
};

}  // namespace skerry::agent
