#include "control/controllers/refused_owners.h"

#include <utility>

namespace skerry::controllers {

RefusedOwners::RefusedOwners(client::CacheSet& caches, client::Controller& queue) : queue_(queue) {
  // With the words by which a refusal names each kind.
  const std::pair<api::Gvr, std::string_view> causes[] = {{api::kResourceQuotas, " quota: "},
                                                          {api::kServiceAccounts, "service account"},
                                                          {api::kNamespaces, "PodSecurity"}};
  for (const auto& cause : causes)
    caches.of(cause.first)
        .add_handler([this, words = cause.second](const api::ObjectPtr& before, const api::ObjectPtr& after) {
          const api::Meta& meta = (after ? after : before)->meta();
          retry_in(meta.ns.empty() ? meta.name : meta.ns, words);
        });
}

void RefusedOwners::note(const client::Key& owner, const Status& created) {
  if (created || !created.error().is(Reason::kForbidden)) return forget(owner);
  MutexLock lock(mutex_);
  refusals_[owner] = created.error().message;
}

void RefusedOwners::forget(const client::Key& owner) {
  MutexLock lock(mutex_);
  refusals_.erase(owner);
}

// The owners stay remembered, so that a change during their next attempt is not missed. Those that were refused for
// another cause are left alone, because each attempt in vain doubles their back-off.
void RefusedOwners::retry_in(const std::string& ns, std::string_view words) {
  const std::string prefix = ns + "/";
  MutexLock lock(mutex_);
  for (auto one = refusals_.lower_bound(prefix); one != refusals_.end() && one->first.starts_with(prefix); ++one)
    if (one->second.find(words) != std::string::npos) queue_.enqueue(one->first);
}

}  // namespace skerry::controllers
