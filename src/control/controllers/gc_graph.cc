#include "control/controllers/gc_graph.h"

#include <algorithm>
#include <utility>

#include "control/controllers/object_util.h"

namespace skerry::controllers {
namespace {

bool blocks_owner(const std::vector<api::OwnerReference>& owners, const std::string& uid) {
  return std::ranges::any_of(owners, [&](auto& o) { return o.uid == uid && o.block_owner_deletion; });
}

}  // namespace

bool GcNode::is_blocked_by(const std::string& owner_uid) const { return blocks_owner(owners, owner_uid); }

GcNode gc_node_of(const api::Gvr& gvr, const api::Object& object) {
  const api::Meta& meta = object.meta();
  GcNode n{gvr, meta.ns, meta.name, meta.uid, meta.owners, meta.deleting, false, false};
  if (meta.deleting && meta.has_finalizers) {
    Json value = object.json();
    n.foreground = has_finalizer(value, kForeground);
    // GitOps learns from this finalizer that it must keep what it has applied, so it stays until GitOps is done.
    const bool awaits_gitops =
        has_finalizer(value, "skerry.io/application") || has_finalizer(value, "skerry.io/translator");
    n.orphan = has_finalizer(value, kOrphan) && !awaits_gitops;
  }
  return n;
}

void GcGraph::unlink(const Entry& entry) {
  for (const auto& owner : entry.object->meta().owners)
    if (const auto d = dependents_.find(owner.uid); d != dependents_.end()) {
      d->second.erase(&entry);
      if (!d->second.empty()) continue;
      deleted_.erase(owner.uid);
      dependents_.erase(d);
    }
}

void GcGraph::note_deleted(const api::ObjectPtr& owner) {
  if (has_dependents(owner->meta().uid)) deleted_[owner->meta().uid] = owner;
}

bool GcGraph::was_deleted(const api::OwnerReference& reference, const std::string& ns) const {
  const auto found = deleted_.find(reference.uid);
  if (found == deleted_.end()) return false;
  const api::Object& owner = *found->second;
  const Json value = owner.json();
  return json::str(value, "apiVersion") == reference.api_version && json::str(value, "kind") == reference.kind &&
         (owner.meta().ns.empty() || owner.meta().ns == ns);
}

void GcGraph::add_dependents(const std::string& uid, std::vector<std::string>& look) const {
  if (const auto d = dependents_.find(uid); d != dependents_.end())
    for (const Entry* dependent : d->second) look.push_back(dependent->object->meta().uid);
}

std::vector<std::string> GcGraph::put(const api::Gvr& gvr, const api::ObjectPtr& object) {
  const api::Meta& meta = object->meta();
  const GcNode node = meta.deleting ? gc_node_of(gvr, *object) : GcNode();
  const bool ending = node.foreground || node.orphan;
  const auto [entry, is_new] = nodes_.insert({object, &*kinds_.insert(gvr).first, false});
  std::vector<std::string> look;
  bool has_other_owners = is_new;
  if (!is_new) {
    const auto& before = entry->object->meta().owners;
    // An owner that waits for its dependents may have lost a reason to wait.
    for (const auto& o : before)
      if (o.block_owner_deletion && !blocks_owner(meta.owners, o.uid)) look.push_back(o.uid);
    has_other_owners = !std::ranges::equal(before, meta.owners, [](auto& a, auto& b) { return a.uid == b.uid; });
    if (has_other_owners) unlink(*entry);
    entry->object = object;
  }
  if (has_other_owners)
    for (const auto& owner : meta.owners) dependents_[owner.uid].insert(&*entry);
  if ((has_other_owners && !meta.owners.empty()) || ending) look.push_back(meta.uid);
  if (!std::exchange(entry->ending, ending) && node.foreground) add_dependents(meta.uid, look);
  if (meta.owners.empty() && !ending) nodes_.erase(entry);
  return look;
}

std::vector<std::string> GcGraph::erase(const std::string& uid) {
  std::vector<std::string> look;
  if (const auto it = nodes_.find(uid); it != nodes_.end()) {
    for (const auto& o : it->object->meta().owners) look.push_back(o.uid);  // may wait for this one
    unlink(*it);
    nodes_.erase(it);
  }
  add_dependents(uid, look);
  return look;
}

std::optional<GcNode> GcGraph::find(const std::string& uid) const {
  const auto it = nodes_.find(uid);
  if (it == nodes_.end()) return std::nullopt;
  return gc_node_of(*it->gvr, *it->object);
}

std::vector<GcNode> GcGraph::dependents(const std::string& uid) const {
  std::vector<GcNode> found;
  if (const auto d = dependents_.find(uid); d != dependents_.end())
    for (const Entry* dependent : d->second) found.push_back(gc_node_of(*dependent->gvr, *dependent->object));
  return found;
}

GcVerdict judge(const std::vector<OwnerState>& owners, bool has_dependents) {
  auto any = [&](OwnerState s) { return std::find(owners.begin(), owners.end(), s) != owners.end(); };
  if (owners.empty()) return GcVerdict::kKeep;
  if (any(OwnerState::kSolid))
    return any(OwnerState::kAbsent) || any(OwnerState::kWaiting) ? GcVerdict::kDropReferences : GcVerdict::kKeep;
  if (any(OwnerState::kWaiting) && has_dependents) return GcVerdict::kDeleteForeground;
  return GcVerdict::kDelete;
}

}  // namespace skerry::controllers
