#include "control/controllers/owned_pods.h"

#include <algorithm>

#include "control/controllers/claim.h"
#include "control/controllers/indexes.h"
#include "control/controllers/object_util.h"

namespace skerry::controllers {
namespace {

// A creation that the cache has not shown by now never will (the watch was lost together with the pod).
constexpr auto kGiveUpWaiting = std::chrono::minutes(5);

}  // namespace

OwnedPods::OwnedPods(Context& context, Kind kind, client::EventRecorder& events, client::Controller& queue)
    : context_(context),
      kind_(std::move(kind)),
      control_(context.client, events, kind_.tell),
      selectors_(kind_.selector),
      refused_(context.caches, queue) {
  index_by_owner(context.caches.of(api::kPods));
  context.caches.of(kind_.gvr).add_handler([this](auto& before, auto& after) { selectors_.on_object(before, after); });
}

std::vector<Key> OwnedPods::concerned(const api::ObjectPtr& before, const api::ObjectPtr& after) const {
  std::vector<Key> keys;
  for (auto* pod : {&before, &after}) {
    const api::OwnerReference* owner = *pod ? (*pod)->meta().controller() : nullptr;
    if (owner && owner->kind == kind_.kind && owner->api_version == kind_.gvr.api_version())
      keys.push_back(api::make_key((*pod)->meta().ns, owner->name));
  }
  if (!after || after->meta().deleting || after->meta().controller()) return keys;
  // An orphan; nothing new if it was one before and has the same labels.
  if (before && !before->meta().controller() && before->meta().labels == after->meta().labels) return keys;
  for (auto& key : selectors_.matching(after->meta().ns, after->meta().labels)) keys.push_back(std::move(key));
  return keys;
}

bool OwnedPods::shows_created(const Key& owner) const {
  const int64_t shown = context_.caches.of(api::kPods).revision();
  std::lock_guard l(mutex_);
  auto it = memory_.find(owner);
  if (it == memory_.end() || it->second.created_revision <= shown) return true;
  return context_.clock.mono() - it->second.created_at > kGiveUpWaiting;
}

Result<OwnedPods::Found> OwnedPods::find(const api::Object& owner, const api::LabelSelector& selector) {
  const Key key = owner.key();
  Found found;
  found.current = shows_created(key);  // asked before the pods are read: what it promises is then in what is read
  const client::Cache& pods = context_.caches.of(api::kPods);
  auto candidates = owned_or_orphaned(pods, owner.meta());
  if (kind_.fits)
    std::erase_if(candidates, [&](const api::ObjectPtr& pod) {
      return pod->meta().controller() == nullptr && !kind_.fits(owner.meta(), pod->meta());
    });
  found.pods =
      TRY(claim(context_.client, {kind_.gvr, kind_.kind, owner, selector, kind_.finalizer}, api::kPods, candidates));
  std::lock_guard l(mutex_);
  auto it = memory_.find(key);
  if (it == memory_.end()) return found;
  std::set<std::string> removed, all;
  std::erase_if(found.pods, [&](auto& pod) {
    const api::Meta& meta = pod->meta();
    all.insert(meta.uid);
    if (meta.deleting || !it->second.removed.contains(meta.uid)) return false;
    removed.insert(meta.uid);
    found.leaving.push_back(pod);
    return true;
  });
  it->second.removed = std::move(removed);
  it->second.ready.retain([&](auto& uid) { return all.contains(uid); });
  return found;
}

int64_t OwnedPods::now_beside_ready(const Key& owner, const api::corev1::Pod& pod) {
  std::lock_guard l(mutex_);
  return memory_[owner].ready.now_beside(pod.metadata().uid(), api::condition_in(pod, "Ready").last_transition_time(),
                                         context_.clock);
}

BatchResult OwnedPods::create(const api::Object& owner, size_t count, const std::function<NewPod(size_t)>& pod) {
  const auto about = client::reference_to(kind_.gvr, kind_.kind, owner);
  const Json reference = controller_reference(about.api_version, kind_.kind, owner.meta());
  // Their events wake the owner's key again, also those that come while this runs.
  BatchResult result = slow_start(context_.executor, count, [&](size_t i) -> Status {
    auto created = control_.create(owner.meta().ns, make_pod(pod(i), owner.meta(), reference), about);
    if (!created) return is_namespace_terminating(created.error()) ? Status() : Status(created.error());
    std::lock_guard l(mutex_);
    Memory& memory = memory_[owner.key()];
    memory.created_revision = std::max(memory.created_revision, (*created)->meta().revision);
    memory.created_at = context_.clock.mono();
    return {};
  });
  refused_.note(owner.key(), result.status);
  return result;
}

Status OwnedPods::remove(const api::Object& owner, const std::vector<Name>& pods) {
  return try_all(context_.executor, pods.size(), [&](size_t i) { return remove_one(owner, pods[i]); }).status;
}

Status OwnedPods::remove_one(const api::Object& owner, const Name& pod) {
  {
    std::lock_guard l(mutex_);
    memory_[owner.key()].removed.insert(pod.uid);
  }
  Status done = control_.remove(owner.meta().ns, pod.name, pod.uid, client::reference_to(kind_.gvr, kind_.kind, owner));
  if (done) return done;
  std::lock_guard l(mutex_);
  memory_[owner.key()].removed.erase(pod.uid);
  return done;
}

void OwnedPods::forget(const Key& owner) {
  refused_.forget(owner);
  std::lock_guard l(mutex_);
  memory_.erase(owner);
}

}  // namespace skerry::controllers
