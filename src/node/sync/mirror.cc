#include "node/sync/mirror.h"

#include <algorithm>
#include <atomic>
#include <cassert>

#include "kube/api/discoveryv1.h"
#include "kube/api/node_outline.h"
#include "kube/api/pod.h"
#include "kube/api/pod_certificates.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "node/common/node_resources.h"
#include "node/sync/mirror_store.h"
#include "node/sync/node_state.h"
#include "node/sync/outline_watch.h"

namespace skerry::agent {
namespace {

constexpr const char* kCharterNamespace = "kube-system";

std::string cluster_note(const Acquaintance& known) { return known.cluster + " " + std::to_string(known.revision); }

// It repeats the cluster note, so that it is ignored once an earlier version has changed that.
std::string epoch_note(const Acquaintance& known) {
  return cluster_note(known) + " " + std::to_string(known.last_write) + " " + known.epoch + " " + known.lacking_epoch;
}

std::string epoch_note_key() { return std::string(state_keys::kCluster) + "/epoch"; }

constexpr const char* kNoBundles = "none";
std::string bundles_note_key() { return std::string(state_keys::kCluster) + "/trust-bundles"; }

std::string table_of(const api::Gvr& gvr) { return gvr.group_resource(); }

// What a node needs to know of itself: who and where it is, whether the server takes it for ready, and its extended
// resources and volumes. Heartbeats, images and the like change all the time.
Json trim_own_node(Json node) {
  Json status = Json::object();
  for (auto& c : json::array_or_empty(json::find(node, {"status", "conditions"})))
    if (json::str(c, "type") == "Ready")
      status["conditions"] = Json::array({{{"type", "Ready"}, {"status", json::str(c, "status")}}});
  if (Json extended = extended_capacity(json::find(node, "status")); !extended.is_null())
    status["capacity"] = std::move(extended);
  for (const char* volumes : {"volumesAttached", "volumesInUse"})
    if (const Json& list = json::find(node, {"status", volumes}); !list.empty()) status[volumes] = list;
  status["addresses"] = json::array_or_empty(json::find(node, {"status", "addresses"}));
  node["status"] = std::move(status);
  return node;
}

// An endpoint that serves, is not ready and does not end is one whose node the server does not hear
// (control/controllers/endpoint_plan.h). That node goes on sending to it, and the others do not even as a last resort.
bool is_on_disconnected_node(const api::discoveryv1::Endpoint& endpoint) {
  const auto conditions = endpoint.conditions();
  return !conditions.ready(/*fallback=*/true) && conditions.serving() && !conditions.terminating(/*fallback=*/true);
}

api::ObjectPtr with_own_endpoints(api::ObjectPtr object, const std::string& own_node) {
  const auto endpoints = api::discoveryv1::EndpointSlice(*object).endpoints();
  if (!endpoints.find(is_on_disconnected_node)) return object;
  Json slice = object->json();
  for (size_t index = 0; const auto& endpoint : endpoints) {
    Json& changed = slice["endpoints"][index++];
    if (is_on_disconnected_node(endpoint))
      changed["conditions"]["ready"] = changed["conditions"]["serving"] = endpoint.node_name() == own_node;
  }
  return api::Object::from_json(slice);
}

api::ObjectPtr trimmed(const api::Gvr& gvr, const api::ObjectPtr& object, const std::string& own_node) {
  if (gvr == api::kEndpointSlices) return with_own_endpoints(api::without_managed(object), own_node);
  if (gvr != api::kNodes) return api::without_managed(object);
  if (object->meta().name == own_node) return api::Object::from_json(trim_own_node(object->json()));
  api::ObjectPtr outline = api::Object::from_json(api::node_outline(object->json()));
  return *outline->bytes() == *object->bytes() ? object : outline;  // mostly the server has cut it: one copy does
}

// Equal but for metadata.resourceVersion and managedFields?
bool same_content(const api::ObjectPtr& a, const api::ObjectPtr& b) {
  if (a->bytes() == b->bytes() || *a->bytes() == *b->bytes()) return true;
  if (a->meta().uid != b->meta().uid) return false;
  // Lengths that differ by more than a revision and its managed fields' times can only be a change.
  Json x = a->json(), y = b->json();
  for (Json* j : {&x, &y})
    if (j->contains("metadata")) (*j)["metadata"].erase("resourceVersion");
  return x == y;
}

}  // namespace

class Mirror::Collection final : public client::ObjectSource {
 public:
  Collection(Mirror& mirror, api::Gvr gvr, client::CacheOptions options)
      : mirror_(mirror),
        gvr_(std::move(gvr)),
        uplink_(*mirror.uplink_, *this, mirror.node_name_),
        cache_(uplink_, mirror.uplink_work_, gvr_, std::move(options)) {
    cache_.add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
      if (after) put(trimmed(gvr_, after, mirror_.node_name_));
      else if (before) drop(before->key());
    });
    cache_.on_listed([this] { listed(); });
  }

  void add_handler(Handler handler) override {
    const MutexLock turn(turn_);
    for (auto& object : all()) handler(nullptr, object);
    handlers_.push_back(std::move(handler));
  }
  bool synced() const override { return fresh_ || loaded_some_; }
  void on_synced(std::function<void()> f) override {
    {
      const MutexLock l(mutex_);
      if (!synced()) return waiting_.push_back(std::move(f));
    }
    f();
  }
  bool fresh() const { return fresh_; }
  api::ObjectPtr get(const std::string& key) const override {
    const api::ObjectPtr local = overlaid(key);
    return local ? local : find(key);
  }
  std::vector<api::ObjectPtr> all() const override {
    const MutexLock l(mutex_);
    std::vector<api::ObjectPtr> objects = list();
    if (overlay_) overlay_->apply(objects);
    return objects;
  }
  std::vector<api::ObjectPtr> copies() const {
    const MutexLock l(mutex_);
    return list();
  }
  void set_overlay(const CollectionOverlay* overlay) {
    const MutexLock l(mutex_);
    assert((!overlay || !overlay_) && "a collection has at most one overlay");
    overlay_ = overlay;
  }
  void change_overlay(const std::string& key, const std::function<void()>& change) {
    const MutexLock turn(turn_);
    const api::ObjectPtr before = get(key);
    change();
    if (const api::ObjectPtr after = get(key); before && after ? !same_content(before, after) : before != after)
      for (auto& h : handlers_) h(before, after);
  }
  void notify(const std::string& key) {
    const MutexLock turn(turn_);
    if (const api::ObjectPtr object = get(key))
      for (auto& h : handlers_) h(object, object);
  }

  Status load() {
    bool some = false;
    mirror_.store_.for_each(table_of(gvr_), [&](const std::string& key, std::string value) {
      auto object = api::Object::from_bytes(make_bytes(std::move(value)));
      if (!object) {
        LOG_WARN("mirror", "dropped unreadable " << gvr_.resource << " " << key);
        mirror_.store_.put(table_of(gvr_), key, nullptr);
        return;
      }
      some = true;
      mirror_.uplink_->saw((*object)->meta().revision);
      put(*object, false);
    });
    TRY(mirror_.store_.check_reads());  // Once it is synced, a missing pod counts as deleted.
    if (some) set_synced(loaded_some_);
    return {};
  }
  void clear() {
    for (auto& object : all()) drop(object->key());
  }
  void start() { cache_.start(); }
  void stop() { cache_.stop(); }

 private:
  api::ObjectPtr find(const std::string& key) const EXCLUDES_LOCK(mutex_) {
    const MutexLock l(mutex_);
    const auto it = objects_.find(key);
    return it == objects_.end() ? nullptr : it->second;
  }
  api::ObjectPtr overlaid(const std::string& key) const EXCLUDES_LOCK(mutex_) {
    const MutexLock l(mutex_);
    return overlay_ ? overlay_->find(key) : nullptr;
  }
  std::vector<api::ObjectPtr> list() const REQUIRES_LOCK(mutex_) {
    std::vector<api::ObjectPtr> objects;
    objects.reserve(objects_.size());
    for (const auto& [key, object] : objects_) objects.push_back(object);
    return objects;
  }
  // Handlers run even if the overlay hides the change, because the overlay's owner is among them.
  void tell(const std::string& key, const api::ObjectPtr& before, const api::ObjectPtr& after) REQUIRES_LOCK(turn_) {
    const api::ObjectPtr local = overlaid(key);
    for (auto& h : handlers_) h(local ? local : before, local ? local : after);
  }
  void set_synced(std::atomic<bool>& why) {
    std::vector<std::function<void()>> told;
    {
      const MutexLock l(mutex_);
      why = true;
      told.swap(waiting_);
    }
    for (auto& f : told) f();
  }
  void put(const api::ObjectPtr& object, bool save = true) {
    const MutexLock turn(turn_);
    std::string key = object->key();
    api::ObjectPtr before = find(key);
    if (before && same_content(before, object)) {
      // Nothing to write or to tell; but the server's own bytes take the place of a copy read from disk.
      const MutexLock l(mutex_);
      objects_[key] = object;
      return;
    }
    {
      const MutexLock l(mutex_);
      objects_[key] = object;
    }
    if (save) mirror_.store_.put(table_of(gvr_), key, object->bytes());
    tell(key, before, object);
  }
  void drop(const std::string& key) {
    const MutexLock turn(turn_);
    api::ObjectPtr before = find(key);
    if (!before) return;
    {
      const MutexLock l(mutex_);
      objects_.erase(key);
    }
    mirror_.store_.put(table_of(gvr_), key, nullptr);
    tell(key, before, nullptr);
  }
  // What was on disk and is not on the server any more goes.
  void listed() {
    if (!fresh_) {
      for (auto& object : all())
        if (!cache_.get(object->key())) drop(object->key());
      set_synced(fresh_);
      for (auto& h : mirror_.fresh_handlers_) h(gvr_);
    }
  }

  Mirror& mirror_;
  const api::Gvr gvr_;
  std::atomic<bool> fresh_{false}, loaded_some_{false};
  Mutex turn_;  // Serializes each change with its handlers. Taken before mutex_.
  std::vector<Handler> handlers_ GUARDED_BY(turn_);
  mutable Mutex mutex_;
  std::map<std::string, api::ObjectPtr> objects_ GUARDED_BY(mutex_);
  const CollectionOverlay* overlay_ GUARDED_BY(mutex_) = nullptr;
  std::vector<std::function<void()>> waiting_ GUARDED_BY(mutex_);  // for synced()
  OutlineWatch uplink_;
  client::Cache cache_;
};

// A single object, watched by name.
struct Mirror::Single {
  api::ObjectPtr object;
  std::set<Reference> references;
  bool listed = false;  // the server has answered
  std::unique_ptr<client::Cache> cache;
};

Mirror::Mirror(MirrorStore& store, NodeState& state, std::string node_name, client::Client& uplink,
               Executor& uplink_work, ReferencesOf references_of)
    : store_(store),
      state_(state),
      node_name_(std::move(node_name)),
      uplink_work_(uplink_work),
      references_of_(references_of) {
  Acquaintance known;
  if (auto note = state.get(state_keys::kCluster)) {
    const size_t space = note->find(' ');
    known = {note->substr(0, space), space == std::string::npos ? 0 : parse_int(note->substr(space + 1)).value_or(0)};
  }
  const std::string epoch = state.get(epoch_note_key()).value_or("");
  if (const auto fields = split(epoch, ' '); fields.size() >= 4 && epoch.starts_with(cluster_note(known) + " ")) {
    known.last_write = parse_int(fields[2]).value_or(0);
    known.epoch = fields[3];
    if (fields.size() > 4) known.lacking_epoch = fields[4];
  }
  uplink_ = std::make_unique<MirrorGuard>(MirrorGuard::Parts{
      .uplink = uplink,
      .clock = uplink_work.clock(),
      .node_name = node_name_,
      .known = std::move(known),
      .save =
          [&state](const Acquaintance& a) {
            state.put(state_keys::kCluster, cluster_note(a));
            state.put(epoch_note_key(), epoch_note(a));
          },
      .tell =
          [this](const Estrangement& e) {
            for (const auto& handler : estrangement_handlers_) handler(e);
          },
      .save_deferred = [&state](const Acquaintance& a) { state.put_deferred(epoch_note_key(), epoch_note(a)); }});
  add_collection(api::kPods, {.ns = "", .label_selector = "", .field_selector = "spec.nodeName=" + node_name_});
  add_collection(api::kNodes, {});
  add_collection(api::kServices, {});
  add_collection(api::kEndpointSlices, {});
  add_trust_bundles();
  source(api::kServices).add_handler([this](const api::ObjectPtr&, const api::ObjectPtr& after) {
    if (after && after->meta().ns == kCharterNamespace) watch_chartered(after->meta().name);
  });
  // The first handler: whoever else hears of a pod finds what it refers to.
  source(api::kPods).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    pod_changed(before, after);
  });
  // Pods may have ended while nobody could know.
  on_fresh([this](const api::Gvr& gvr) {
    if (gvr == api::kPods) uplink_work_.post([this] { drop_unused(); });
  });
}

Mirror::~Mirror() { stop(); }

void Mirror::add_collection(const api::Gvr& gvr, client::CacheOptions options) {
  collections_[gvr] = std::make_unique<Collection>(*this, gvr, std::move(options));
}

void Mirror::add_trust_bundles() {
  const api::Gvr& gvr = api::pod_certificates::kTrustBundles;
  add_collection(gvr, {});
  source(gvr).add_handler([this](const api::ObjectPtr&, const api::ObjectPtr&) {
    if (fresh(api::pod_certificates::kTrustBundles)) note_bundles_listed();
    tell_users_of(any_trust_bundle());
  });
  on_fresh([this](const api::Gvr& listed) {
    if (listed != api::pod_certificates::kTrustBundles) return;
    note_bundles_listed();
    tell_users_of(any_trust_bundle());
  });
  const MutexLock l(mutex_);
  knows_bundles_ = state_.get(bundles_note_key()).has_value();
}

void Mirror::note_bundles_listed() {
  const std::string note = copies(api::pod_certificates::kTrustBundles).empty() ? kNoBundles : "some";
  const MutexLock l(mutex_);
  knows_bundles_ = true;
  if (state_.get(bundles_note_key()) != note) state_.put(bundles_note_key(), note);
}

Result<std::vector<api::ObjectPtr>> Mirror::trust_bundles() const {
  std::vector<api::ObjectPtr> bundles = copies(api::pod_certificates::kTrustBundles);
  // A release without this kind deletes the stored bundles, but not the note.
  const bool are_lost = bundles.empty() && state_.get(bundles_note_key()) != kNoBundles;
  const MutexLock l(mutex_);
  if (!knows_bundles_ || are_lost)
    return Error(Reason::kServiceUnavailable, "the ClusterTrustBundles are not known yet: waiting for the API server");
  return bundles;
}

client::ObjectSource& Mirror::source(const api::Gvr& gvr) {
  auto it = collections_.find(gvr);
  assert(it != collections_.end() && "not a mirrored collection");
  return *it->second;
}

client::ObjectSource& Mirror::add_source(const api::Gvr& gvr, const std::string& charter,
                                         client::CacheOptions options) {
  const MutexLock l(mutex_);
  assert(!started_ && !collections_.contains(gvr));
  add_collection(gvr, std::move(options));
  awaited_charters_[gvr] = charter;
  return source(gvr);
}

bool Mirror::fresh(const api::Gvr& gvr) const {
  auto it = collections_.find(gvr);
  return it != collections_.end() && it->second->fresh();
}

void Mirror::on_fresh(std::function<void(const api::Gvr&)> handler) { fresh_handlers_.push_back(std::move(handler)); }
void Mirror::on_reference(std::function<void(const std::string&)> handler) {
  reference_handlers_.push_back(std::move(handler));
}

Status Mirror::start() {
  load_singles();
  TRY(store_.check_reads());
  for (auto& [gvr, collection] : collections_) TRY(collection->load());
  std::map<api::Gvr, std::string> chartered;
  {
    const MutexLock l(mutex_);
    if (started_) return {};
    started_ = true;
    for (auto& [uid, references] : references_) follow(references);
    for (auto& [who, kept] : kept_) follow(kept.references);
    chartered = awaited_charters_;
  }
  for (auto& [gvr, charter] : chartered) {
    if (source(api::kServices).get(api::make_key(kCharterNamespace, charter))) watch_chartered(charter);
    else collections_.at(gvr)->clear();
  }
  for (auto& [gvr, collection] : collections_)
    if (!chartered.contains(gvr) && gvr != api::pod_certificates::kTrustBundles) collection->start();
  return {};
}

void Mirror::stop() {
  std::map<Reference, std::unique_ptr<Single>> singles;
  {
    const MutexLock l(mutex_);
    stopped_ = true;
    for (auto& [reference, single] : singles_)
      if (single->cache) {
        auto gone = std::make_unique<Single>();
        gone->cache = std::move(single->cache);
        singles[reference] = std::move(gone);
      }
  }
  singles.clear();  // stops their watches
  for (auto& [gvr, collection] : collections_) collection->stop();
  uplink_->save();
  store_.flush();
}

// What is in the file and in no collection: it was needed once, and who needs it still will be known in a moment.
void Mirror::load_singles() {
  std::set<std::string> others{NodeState::kTable};
  for (auto& [gvr, collection] : collections_) others.insert(table_of(gvr));
  const MutexLock l(mutex_);
  for (const std::string& table : store_.tables()) {
    if (others.contains(table)) continue;
    store_.for_each(table, [&](const std::string& key, std::string value) REQUIRES_LOCK(mutex_) {
      auto object = api::Object::from_bytes(make_bytes(std::move(value)));
      if (!object) {
        LOG_WARN("mirror", "unreadable: " << table << " " << key);
        return;
      }
      const Json json = (*object)->json();
      const std::string version = json::str(json, "apiVersion", "v1");
      const size_t dot = table.find('.');
      const api::Gvr gvr{dot == std::string::npos ? "" : table.substr(dot + 1), version.substr(version.rfind('/') + 1),
                         table.substr(0, dot)};
      auto& single = singles_[{gvr, (*object)->meta().ns, (*object)->meta().name}];
      single = std::make_unique<Single>();
      single->references = references_of_(gvr, json);
      single->object = std::move(*object);
    });
  }
}

// On a watch thread: begins what is new, and leaves the rest to drop_unused().
void Mirror::pod_changed(const api::ObjectPtr& before, const api::ObjectPtr& after) {
  bool ended = false;
  {
    const MutexLock l(mutex_);
    if (before) {
      ended = references_.erase(before->meta().uid) > 0;
      without_room_.erase(before->meta().uid);
    }
    if (after) take_in(after);
    ended = ended && after && !references_.contains(after->meta().uid);
  }
  // Whoever removes a pod's remains asks for this, but a pod that has ended may stay for long.
  if (ended) uplink_work_.post([this] { drop_unused(); });
}

void Mirror::watch_chartered(const std::string& charter) {
  const MutexLock l(mutex_);
  if (!started_ || stopped_) return;
  std::erase_if(awaited_charters_, [&](const auto& awaited) {
    if (awaited.second != charter) return false;
    collections_.at(awaited.first)->start();
    return true;
  });
}

void Mirror::keep(const std::string& who, std::set<Reference> references, std::function<void()> changed) {
  const MutexLock l(mutex_);
  size_t followed = singles_.size();
  std::erase_if(references, [&](const Reference& r) REQUIRES_LOCK(mutex_) {
    if (singles_.contains(r) || followed++ < kRoomForSingles / 2) return false;
    LOG_WARN("mirror", "the watch limit is reached for " << r.gvr.resource << " " << api::make_key(r.ns, r.name)
                                                         << ", for " << who);
    return true;
  });
  follow(references);
  if (!std::ranges::includes(references, kept_[who].references)) uplink_work_.post([this] { drop_unused(); });
  if (references.empty()) kept_.erase(who);
  else kept_[who] = {std::move(references), std::move(changed)};
}

void Mirror::take_in(const api::ObjectPtr& pod) {
  const Json json = pod->json();
  if (api::is_pod_terminal(json)) return;  // nothing of it will start again
  std::set<Reference> references = references_of_(api::kPods, json);
  if (references.size() > kMostReferencesOfPod) return;
  const size_t more = static_cast<size_t>(std::ranges::count_if(
      references, [this](const Reference& r) REQUIRES_LOCK(mutex_) { return !singles_.contains(r); }));
  const size_t room = references.size() > kOrdinaryReferences ? kRoomForSingles / 2 : kRoomForSingles;
  if (more > 0 && singles_.size() + more > room) {
    LOG_WARN("mirror", "the watch limit is reached for the objects that pod "
                           << pod->key() << " refers to: " << singles_.size() << " ConfigMaps and Secrets are watched");
    without_room_[pod->meta().uid] = pod->key();
    return;
  }
  follow(references_[pod->meta().uid] = std::move(references));
}

// All that can be reached from there.
std::set<Reference> Mirror::needed_by(const std::set<Reference>& references) const {
  std::set<Reference> needed;
  std::vector<Reference> ahead(references.begin(), references.end());
  while (!ahead.empty()) {
    const Reference next = std::move(ahead.back());
    ahead.pop_back();
    if (!needed.insert(next).second) continue;
    if (auto it = singles_.find(next); it != singles_.end())
      ahead.insert(ahead.end(), it->second->references.begin(), it->second->references.end());
  }
  return needed;
}

// All whose references reach `wanted`, itself included. Asked at each change: few objects refer to others, and no kind
// to one that leads to it.
std::vector<Reference> Mirror::ways_to(const Reference& wanted) const {
  std::vector<Reference> ways{wanted};
  for (size_t i = 0; i < ways.size(); ++i)
    for (auto& [reference, single] : singles_)
      if (!single->references.empty() && single->references.contains(ways[i])) ways.push_back(reference);
  return ways;
}

void Mirror::follow(const std::set<Reference>& references) {
  for (auto& reference : needed_by(references)) {
    if (reference == any_trust_bundle()) {
      if (started_ && !stopped_ && !std::exchange(watches_bundles_, true)) collections_.at(reference.gvr)->start();
      continue;
    }
    auto& single = singles_[reference];
    if (!single) single = std::make_unique<Single>();
    if (started_ && !stopped_) start_single(reference);
  }
}

void Mirror::drop_unused() {
  if (!fresh(api::kPods)) return;
  auto ended = std::make_shared<std::vector<std::unique_ptr<client::Cache>>>();
  {
    const MutexLock l(mutex_);
    // Without a watch the stored bundles become stale, so the next pod that needs them must wait for a list.
    if (!watches_bundles_ && std::exchange(knows_bundles_, false)) state_.erase(bundles_note_key());
    std::set<Reference> used;
    for (auto& [uid, references] : references_) used.merge(needed_by(references));
    for (auto& [who, kept] : kept_) used.merge(needed_by(kept.references));
    std::erase_if(singles_, [&](auto& entry) {
      auto& [reference, single] = entry;
      if (used.contains(reference)) return false;
      ended->push_back(std::move(single->cache));
      store_.put(table_of(reference.gvr), api::make_key(reference.ns, reference.name), nullptr);
      return true;
    });
    if (!ended->empty())
      for (auto& [uid, key] : std::exchange(without_room_, {}))
        if (const api::ObjectPtr pod = collections_.at(api::kPods)->get(key); pod && pod->meta().uid == uid)
          take_in(pod);
  }
  // To end a watch is to wait for its handlers, and for the server if it is just beginning.
  if (!ended->empty()) uplink_work_.post([ended = std::move(ended)]() mutable { ended.reset(); });
}

void Mirror::start_single(const Reference& reference) {
  assert(started_ && !stopped_ && singles_.contains(reference));
  auto& single = *singles_[reference];
  if (single.cache) return;
  single.cache = std::make_unique<client::Cache>(
      *uplink_, uplink_work_, reference.gvr,
      client::CacheOptions{
          .ns = reference.ns, .label_selector = "", .field_selector = "metadata.name=" + reference.name});
  single.cache->add_handler([this, reference](const api::ObjectPtr&, const api::ObjectPtr& after) {
    single_changed(reference, after, false);
  });
  client::Cache* cache = single.cache.get();
  single.cache->on_listed([this, reference, cache] {
    single_changed(reference, cache->get(api::make_key(reference.ns, reference.name)), true);
  });
  single.cache->start();
}

void Mirror::single_changed(const Reference& reference, const api::ObjectPtr& object, bool listed) {
  std::vector<std::string> tell;
  std::vector<std::function<void()>> keepers;
  {
    const MutexLock l(mutex_);
    auto it = singles_.find(reference);
    if (it == singles_.end() || stopped_) return;
    Single& single = *it->second;
    bool news = listed && !single.listed;
    if (listed) single.listed = true;
    const bool same = object ? single.object && same_content(single.object, object) : !single.object;
    single.object = object;
    if (!same) {
      store_.put(table_of(reference.gvr), api::make_key(reference.ns, reference.name),
                 object ? object->bytes() : nullptr);
      single.references = object ? references_of_(reference.gvr, object->json()) : std::set<Reference>();
      follow(single.references);
    }
    if (same && !news) return;
    const std::vector<Reference> ways = ways_to(reference);
    for (auto& [uid, references] : references_)
      if (std::ranges::any_of(ways, [&named = references](const Reference& way) { return named.contains(way); }))
        tell.push_back(uid);
    for (auto& [who, kept] : kept_)
      if (kept.references.contains(reference)) keepers.push_back(kept.changed);
  }
  for (auto& changed : keepers) changed();
  for (auto& uid : tell)
    for (auto& h : reference_handlers_) h(uid);
}

void Mirror::set_overlay(const api::Gvr& gvr, const CollectionOverlay* overlay) {
  collections_.at(gvr)->set_overlay(overlay);
}

void Mirror::change_overlay(const api::Gvr& gvr, const std::string& key, const std::function<void()>& change) {
  collections_.at(gvr)->change_overlay(key, change);
}

void Mirror::notify(const Reference& reference) {
  if (auto it = collections_.find(reference.gvr); it != collections_.end())
    return it->second->notify(api::make_key(reference.ns, reference.name));
  tell_users_of(reference);
}

void Mirror::tell_users_of(const Reference& reference) {
  std::vector<std::string> uids;
  std::vector<std::function<void()>> keepers;
  {
    const MutexLock l(mutex_);
    for (auto& [uid, references] : references_)
      if (references.contains(reference)) uids.push_back(uid);
    // The caller of notify() is itself the keeper of what it changes.
    for (auto& [who, kept] : kept_)
      if (reference == any_trust_bundle() && kept.references.contains(reference)) keepers.push_back(kept.changed);
  }
  for (auto& changed : keepers) changed();
  for (auto& uid : uids)
    for (auto& h : reference_handlers_) h(uid);
}

Result<api::ObjectPtr> Mirror::lookup(const Reference& reference) const {
  MutexLock l(mutex_);
  auto it = singles_.find(reference);
  if (const api::ObjectPtr object = it != singles_.end() ? it->second->object : nullptr) {
    l.unlock();
    return lookup_filter_ ? lookup_filter_(reference, object) : object;
  }
  // A placeholder of the collection's singular: messages name it as Kubernetes does.
  const std::string what = reference.gvr.resource.substr(0, reference.gvr.resource.size() - 1);
  if (it != singles_.end() && it->second->listed)
    return Error(Reason::kNotFound, what + " \"" + reference.name + "\" not found");
  if (it == singles_.end() && !without_room_.empty())
    return Error(
        Reason::kServiceUnavailable,
        what + " \"" + reference.ns + "/" + reference.name + "\" is not fetched: this node already watches " +
            std::to_string(singles_.size()) +
            " ConfigMaps and Secrets, and a pod that references so many must wait until other pods are removed");
  return Error(Reason::kServiceUnavailable,
               what + " \"" + reference.ns + "/" + reference.name + "\" is not known yet: waiting for the API server");
}

std::vector<api::ObjectPtr> Mirror::copies(const api::Gvr& gvr) const {
  if (auto it = collections_.find(gvr); it != collections_.end()) return it->second->copies();
  std::vector<api::ObjectPtr> out;
  const MutexLock l(mutex_);
  for (auto& [reference, single] : singles_)
    if (reference.gvr == gvr && single->object) out.push_back(single->object);
  return out;
}

void Mirror::flush() { store_.flush(); }
void Mirror::sync_soon() { store_.sync_soon(); }
Status Mirror::sync() { return store_.sync(); }

}  // namespace skerry::agent
