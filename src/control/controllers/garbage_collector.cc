#include "control/controllers/garbage_collector.h"

#include <algorithm>
#include <set>

#include "control/controllers/object_util.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"

namespace skerry::controllers {
namespace {

// How long until the owner of an unknown kind is looked for again.
constexpr auto kUnknownKindWait = std::chrono::minutes(5);
// A kind whose conversion webhook is down is never listed.
constexpr seconds kLongestWaitForKinds{30}, kOrphanRetry{5};
constexpr const char* kCustomKinds = "custom kinds";  // a key that is no uid

bool is_watched(const api::Resource& row) {
  // Events are many, short-lived and own nothing.
  return row.allows(api::Verb::kWatch) && row.allows(api::Verb::kDelete) && row.gvr() != api::kEvents;
}

// As in Kubernetes, a reference may also name the kind in lower case.
api::ResourcePtr kind_of_owner(const api::Catalog& catalog, const api::OwnerReference& owner) {
  if (api::ResourcePtr exact = catalog.find_kind(owner.api_version, owner.kind)) return exact;
  const auto [group, version] = api::split_api_version(owner.api_version);
  for (api::ResourcePtr& row : catalog.of(group, version))
    if (to_lower(row->kind) == owner.kind) return std::move(row);
  return nullptr;
}

// The merge patch that replaces a list of the metadata, only if the object is still as `live` shows it.
Json metadata_patch(const api::Meta& live, const char* field, Json list) {
  return {
      {"metadata", {{"uid", live.uid}, {"resourceVersion", std::to_string(live.revision)}, {field, std::move(list)}}}};
}

}  // namespace

GarbageCollector::GarbageCollector(Context& context)
    : Part(context, "garbage-collector", 3), events_(context.client, context.executor, "garbage-collector") {
  for (auto& row : context.catalog.collections()) {
    if (row->custom || !is_watched(*row)) continue;
    const api::Gvr gvr = row->gvr();
    client::Cache& c = cache(gvr);
    caches_[gvr] = &c;
    c.add_handler([this, gvr](auto& before, auto& after) { on_change(gvr, before, after); });
  }
}

void GarbageCollector::start() {
  started_ = context_.executor.clock().mono();
  queue_.enqueue(kCustomKinds);
  Part::start();
}

void GarbageCollector::on_custom_kind(const Key&) { queue_.enqueue(kCustomKinds); }

void GarbageCollector::stop() {
  Part::stop();
  events_.stop();
  std::map<api::Gvr, std::shared_ptr<client::Cache>> all;
  {
    std::lock_guard l(mutex_);
    stopped_ = true;
    all.swap(custom_caches_);
  }
  // Not under the lock: it waits for handlers.
  for (auto& [gvr, c] : all) c->stop();
}

void GarbageCollector::follow_custom_kinds() {
  std::map<api::Gvr, std::shared_ptr<client::Cache>> now, before, begun;
  for (auto& row : context_.catalog.collections())
    if (row->custom && is_watched(*row)) now[row->gvr()] = nullptr;
  {
    std::lock_guard l(mutex_);
    if (stopped_) return;
    before = custom_caches_;
    for (auto& [gvr, c] : now) {
      if (auto it = before.find(gvr); it != before.end()) {
        c = std::move(it->second);
        before.erase(it);
        continue;
      }
      begun[gvr] = c = std::make_shared<client::Cache>(client(), context_.executor, gvr);
      c->add_handler([this, gvr = gvr](auto& was, auto& is) { on_change(gvr, was, is); });
    }
    custom_caches_ = std::move(now);
  }
  // First, because the cache of another version brings objects with the same UIDs.
  for (auto& [gvr, c] : before) {
    c->stop();
    forget(c->all());
  }
  for (auto& [gvr, c] : begun) c->start();
}

// Unlike deleted objects, these may still exist.
void GarbageCollector::forget(const std::vector<api::ObjectPtr>& objects) {
  for (const api::ObjectPtr& object : objects) {
    std::unique_lock l(mutex_);
    const std::vector<std::string> look = graph_.erase(object->meta().uid);
    l.unlock();
    enqueue_all(look);
  }
}

// After a start, an owner may seem to have no dependents because their custom kind has not been listed yet.
bool GarbageCollector::awaits_custom_kinds() const {
  const auto definitions = caches_.find(api::kCustomResourceDefinitions);
  if (definitions == caches_.end() || context_.executor.clock().mono() - started_ > kLongestWaitForKinds) return false;
  std::set<std::string> listed;
  {
    std::lock_guard l(mutex_);
    for (const auto& [gvr, one] : custom_caches_)
      if (one->synced()) listed.insert(gvr.group_resource());
  }
  return std::ranges::any_of(definitions->second->all(),
                             [&](const api::ObjectPtr& crd) { return !listed.contains(crd->meta().name); });
}

std::shared_ptr<client::Cache> GarbageCollector::custom_cache(const api::Gvr& gvr) const {
  std::lock_guard l(mutex_);
  auto it = custom_caches_.find(gvr);
  return it == custom_caches_.end() ? nullptr : it->second;
}

api::ObjectPtr GarbageCollector::cached(const api::Gvr& gvr, const std::string& key) const {
  if (auto it = caches_.find(gvr); it != caches_.end()) return it->second->get(key);
  auto custom = custom_cache(gvr);
  return custom ? custom->get(key) : nullptr;
}

void GarbageCollector::on_change(const api::Gvr& gvr, const api::ObjectPtr& before, const api::ObjectPtr& after) {
  // Most changes are of objects that own nothing, belong to nobody and stay.
  auto plain = [](const api::ObjectPtr& o) { return !o || (o->meta().owners.empty() && !o->meta().deleting); };
  if (after && plain(before) && plain(after)) {
    if (!before || before->meta().uid == after->meta().uid) return;
  }
  std::vector<std::string> look;
  {
    std::lock_guard l(mutex_);
    if (before && (!after || after->meta().uid != before->meta().uid)) {
      look = graph_.erase(before->meta().uid);
      graph_.note_deleted(before);
    }
    if (after) {
      auto more = graph_.put(gvr, after);
      look.insert(look.end(), more.begin(), more.end());
    }
  }
  // Most new objects have a living owner. Should it go from now on, the graph leads to this one.
  if (!before && !after->meta().deleting && has_only_living_owners(gvr, *after)) return;
  enqueue_all(look);
}

bool GarbageCollector::has_only_living_owners(const api::Gvr& gvr, const api::Object& object) {
  const auto seen = look_at_owners(gc_node_of(gvr, object), false);
  return seen && !seen->unknown_kind && judge(seen->states, false) == GcVerdict::kKeep;
}

void GarbageCollector::enqueue_all(const std::vector<std::string>& uids) {
  for (auto& uid : uids) queue_.enqueue(uid);
}

Result<Outcome> GarbageCollector::reconcile(const Key& uid) {
  if (uid == kCustomKinds) {
    follow_custom_kinds();
    return Outcome{};
  }
  std::optional<GcNode> node;
  bool has_dependents;
  {
    std::lock_guard l(mutex_);
    node = graph_.find(uid);
    has_dependents = graph_.has_dependents(uid);
  }
  if (!node) return Outcome{};
  if ((node->orphan || node->foreground) && awaits_custom_kinds()) return Outcome{milliseconds(100)};
  if (node->orphan) return orphan_dependents(*node);
  if (node->foreground) TRY(finish_foreground(*node));
  if (node->deleting || node->owners.empty()) return Outcome{};

  // As the caches show it: usually all owners live, and nobody need be asked.
  Judged seen = TRY(look_at_owners(*node, false));
  const Outcome later{seen.unknown_kind ? milliseconds(kUnknownKindWait) : milliseconds(0)};
  if (judge(seen.states, has_dependents) == GcVerdict::kKeep) return later;

  auto live = client().get(node->gvr, node->ns, node->name);
  if (!live) {
    if (live.error().is(Reason::kNotFound)) return Outcome{};
    return live.error();
  }
  if ((*live)->meta().uid != uid || (*live)->meta().deleting) return Outcome{};
  GcNode now = gc_node_of(node->gvr, **live);
  seen = TRY(look_at_owners(now, true));
  switch (judge(seen.states, has_dependents)) {
    case GcVerdict::kKeep:
      return later;
    case GcVerdict::kDropReferences: {
      std::vector<std::string> gone;
      for (size_t i = 0; i < now.owners.size(); ++i)
        if (seen.states[i] != OwnerState::kSolid) gone.push_back(now.owners[i].uid);
      TRY(drop_references(now, gone));
      return later;
    }
    case GcVerdict::kDeleteForeground: {
      std::vector<GcNode> dependents;
      {
        std::lock_guard l(mutex_);
        dependents = graph_.dependents(uid);
      }
      // Owners that wait for each other in a circle would wait for ever.
      if (std::any_of(dependents.begin(), dependents.end(), [](auto& d) { return d.foreground; }))
        TRY(unblock_owners(now));
      TRY(remove(now, *live, true));
      return Outcome{};
    }
    case GcVerdict::kDelete:
      TRY(remove(now, *live, false));
      return Outcome{};
  }
  return Outcome{};
}

Result<GarbageCollector::Judged> GarbageCollector::look_at_owners(const GcNode& node, bool ask_server) {
  Judged judged;
  for (auto& owner : node.owners)
    judged.states.push_back(TRY(owner_state(node, owner, ask_server, judged.unknown_kind)));
  return judged;
}

Result<OwnerState> GarbageCollector::owner_state(const GcNode& node, const api::OwnerReference& owner, bool ask_server,
                                                 bool& unknown) {
  auto row = kind_of_owner(context_.catalog, owner);
  if (!row) {
    // Its CRD may have been deleted right after it.
    const std::lock_guard l(mutex_);
    if (graph_.was_deleted(owner, node.ns)) return OwnerState::kAbsent;
    unknown = true;
    return OwnerState::kSolid;
  }
  if (row->namespaced && node.ns.empty()) {
    // A cluster-scoped object cannot belong to a namespaced one: the reference says nothing.
    LOG_DEBUG("garbage-collector", node.gvr.group_resource() << " " << node.name << " refers to a namespaced owner");
    return OwnerState::kSolid;
  }
  const std::string ns = row->namespaced ? node.ns : "";
  if (row->custom)  // in the version that is followed, which need not be converted
    if (auto known = context_.catalog.find_custom(row->group, row->plural)) row = known;
  const api::Gvr gvr = row->stored_as ? row->stored_as->gvr() : row->gvr();
  if (api::ObjectPtr known = cached(gvr, api::make_key(ns, owner.name)); known && known->meta().uid == owner.uid) {
    if (!known->meta().deleting) return OwnerState::kSolid;
    std::lock_guard l(mutex_);
    auto in_graph = graph_.find(owner.uid);
    return in_graph && in_graph->foreground ? OwnerState::kWaiting : OwnerState::kSolid;
  }
  if (!ask_server) return OwnerState::kAbsent;
  auto live = client().get(gvr, ns, owner.name);
  if (!live) {
    if (live.error().is(Reason::kNotFound)) return OwnerState::kAbsent;
    return live.error();
  }
  if ((*live)->meta().uid != owner.uid) return OwnerState::kAbsent;
  return (*live)->meta().deleting && has_finalizer((*live)->json(), kForeground) ? OwnerState::kWaiting
                                                                                 : OwnerState::kSolid;
}

Status GarbageCollector::finish_foreground(const GcNode& node) {
  std::vector<GcNode> dependents;
  {
    std::lock_guard l(mutex_);
    dependents = graph_.dependents(node.uid);
  }
  bool blocked = false;
  for (auto& d : dependents) {
    if (!d.is_blocked_by(node.uid)) continue;
    blocked = true;
    if (!d.foreground) queue_.enqueue(d.uid);
  }
  return blocked ? Status() : drop_finalizer(node, kForeground);
}

// The graph lacks the objects of custom kinds whose caches are not filled.
Result<std::vector<GcNode>> GarbageCollector::uncached_dependents(const GcNode& node) {
  std::vector<api::Gvr> uncached;
  {
    std::lock_guard l(mutex_);
    for (const auto& [gvr, one] : custom_caches_)
      if (!one->synced()) uncached.push_back(gvr);
  }
  std::vector<GcNode> dependents;
  for (const api::Gvr& gvr : uncached) {
    const auto row = context_.catalog.find(gvr);
    if (!row || (!row->namespaced && !node.ns.empty())) continue;
    const Result<api::List> objects = client().list(gvr, node.ns);
    if (!objects) return internal_error(gvr.group_resource() + " cannot be listed: " + objects.error().message);
    for (const api::ObjectPtr& object : objects->items)
      if (std::ranges::any_of(object->meta().owners, [&](const auto& owner) { return owner.uid == node.uid; }))
        dependents.push_back(gc_node_of(gvr, *object));
  }
  return dependents;
}

// It waits until all dependents are known, because one that kept its reference would be deleted later.
Result<Outcome> GarbageCollector::orphan_dependents(const GcNode& node) {
  Result<std::vector<GcNode>> dependents = uncached_dependents(node);
  if (!dependents) {
    const auto row = context_.catalog.find(node.gvr);
    if (const api::ObjectPtr owner = cached(node.gvr, api::make_key(node.ns, node.name)); owner && row)
      events_.record(client::reference_to(node.gvr, row->kind, *owner), "Warning", "OrphaningDelayed",
                     "The deletion waits, because " + dependents.error().message);
    return Outcome{kOrphanRetry};
  }
  {
    std::lock_guard l(mutex_);
    for (GcNode& dependent : graph_.dependents(node.uid)) dependents->push_back(std::move(dependent));
  }
  for (auto& d : *dependents) TRY(drop_references(d, {node.uid}));
  TRY(drop_finalizer(node, kOrphan));
  return Outcome{};
}

Status GarbageCollector::drop_references(const GcNode& node, const std::vector<std::string>& owner_uids) {
  auto live = client().get(node.gvr, node.ns, node.name);
  if (!live) return live.error().is(Reason::kNotFound) ? Status() : Status(live.error());
  if ((*live)->meta().uid != node.uid) return {};
  Json value = (*live)->json(), rest = Json::array();
  const Json& owners = json::array_or_empty(json::find(value, {"metadata", "ownerReferences"}));
  for (auto& o : owners)
    if (std::find(owner_uids.begin(), owner_uids.end(), json::str(o, "uid")) == owner_uids.end()) rest.push_back(o);
  if (rest.size() == owners.size()) return {};
  Json list = rest.empty() ? Json() : std::move(rest);
  auto patched = client().patch(node.gvr, node.ns, node.name, api::PatchType::kMerge,
                                metadata_patch((*live)->meta(), "ownerReferences", std::move(list)));
  if (!patched && !patched.error().is(Reason::kNotFound)) return patched.error();
  return {};
}

Status GarbageCollector::unblock_owners(const GcNode& node) {
  api::ObjectPtr live = TRY(client().get(node.gvr, node.ns, node.name));
  if (live->meta().uid != node.uid) return {};
  Json value = live->json();
  Json owners = json::array_or_empty(json::find(value, {"metadata", "ownerReferences"}));
  for (Json& o : owners) o["blockOwnerDeletion"] = false;
  auto patched = client().patch(node.gvr, node.ns, node.name, api::PatchType::kMerge,
                                metadata_patch(live->meta(), "ownerReferences", std::move(owners)));
  if (!patched) return patched.error();
  return {};
}

Status GarbageCollector::drop_finalizer(const GcNode& node, std::string_view finalizer) {
  auto live = client().get(node.gvr, node.ns, node.name);
  if (!live) return live.error().is(Reason::kNotFound) ? Status() : Status(live.error());
  if ((*live)->meta().uid != node.uid) return {};
  Json value = (*live)->json(), rest = Json::array();
  if (!has_finalizer(value, finalizer)) return {};
  for (auto& f : json::array_or_empty(json::find(value, {"metadata", "finalizers"})))
    if (f != finalizer) rest.push_back(f);
  Json list = rest.empty() ? Json() : std::move(rest);
  auto patched = client().patch(node.gvr, node.ns, node.name, api::PatchType::kMerge,
                                metadata_patch((*live)->meta(), "finalizers", std::move(list)));
  if (!patched && !patched.error().is(Reason::kNotFound)) return patched.error();
  return {};
}

Status GarbageCollector::remove(const GcNode& node, const api::ObjectPtr& live, bool foreground) {
  api::Options options;
  options.precondition_uid = node.uid;
  options.propagation_policy = foreground ? "Foreground" : "Background";
  if (!foreground && live->meta().has_finalizers) {
    Json value = live->json();
    if (has_finalizer(value, kOrphan)) options.propagation_policy = "Orphan";
    else if (has_finalizer(value, kForeground)) options.propagation_policy = "Foreground";
  }
  // Should it have got other owners meanwhile, its revision has changed.
  if (!foreground) options.precondition_revision = std::to_string(live->meta().revision);
  LOG_DEBUG("garbage-collector",
            "deleting " << node.gvr.group_resource() << " " << live->key() << ": its owners are gone");
  return ignore_not_found(client().remove(node.gvr, node.ns, node.name, std::move(options)));
}

}  // namespace skerry::controllers
