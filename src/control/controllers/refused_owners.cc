#include "control/controllers/refused_owners.h"

namespace skerry::controllers {

RefusedOwners::RefusedOwners(client::CacheSet& caches, client::Controller& queue) : queue_(queue) {
  for (const api::Gvr& gvr : {api::kResourceQuotas, api::kServiceAccounts, api::kNamespaces})
    caches.of(gvr).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
      const api::Meta& meta = (after ? after : before)->meta();
      retry_in(meta.ns.empty() ? meta.name : meta.ns);
    });
}

void RefusedOwners::note(const client::Key& owner, const Status& created) {
  if (created || !created.error().is(Reason::kForbidden)) return forget(owner);
  MutexLock lock(mutex_);
  owners_.insert(owner);
}

void RefusedOwners::forget(const client::Key& owner) {
  MutexLock lock(mutex_);
  owners_.erase(owner);
}

// The owners stay remembered, so that a change during their next attempt is not missed.
void RefusedOwners::retry_in(const std::string& ns) {
  const std::string prefix = ns + "/";
  MutexLock lock(mutex_);
  for (auto owner = owners_.lower_bound(prefix); owner != owners_.end() && owner->starts_with(prefix); ++owner)
    queue_.enqueue(*owner);
}

}  // namespace skerry::controllers
