#include "delivery/gitops/applications/interests.h"

#include <utility>

namespace skerry::gitops {

void Interests::note(const std::string& application, const api::Gvr& gvr, const std::string& key) {
  std::lock_guard lock(mutex_);
  Collection& collection = collections_[gvr];
  collection.noted.emplace(key, application);
  by_application_[application][{gvr, key}] = true;
  if (collection.cache) return;
  collection.cache = std::make_unique<client::Cache>(context_.client, context_.prompt, gvr);
  collection.cache->add_handler([this, gvr](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    changed(gvr, (after ? after : before)->key());
  });
  collection.cache->on_listed([this, gvr] { changed(gvr, ""); });  // for what went before the watch began
  collection.cache->start();
}

void Interests::changed(const api::Gvr& gvr, const std::string& key) {
  std::lock_guard lock(mutex_);
  const auto collection = collections_.find(gvr);
  if (collection == collections_.end()) return;
  const auto& noted = collection->second.noted;
  for (auto it = noted.lower_bound({key, ""}); it != noted.end() && (key.empty() || it->first == key); ++it)
    wake_(it->second);
  for (auto it = noted.lower_bound({kAny, ""}); it != noted.end() && it->first == kAny; ++it) wake_(it->second);
}

void Interests::settle(const std::string& application) {
  std::map<api::Gvr, Collection> unused;
  std::lock_guard lock(mutex_);
  auto& own = by_application_[application];
  for (auto next = own.begin(); next != own.end();) {
    const auto interest = next++;
    if (std::exchange(interest->second, false)) continue;
    const auto collection = collections_.find(interest->first.first);
    collection->second.noted.erase({interest->first.second, application});
    if (collection->second.noted.empty()) unused.insert(collections_.extract(collection));
    own.erase(interest);
  }
  if (own.empty()) by_application_.erase(application);
}

void Interests::stop() {
  std::map<api::Gvr, Collection> unused;
  std::lock_guard lock(mutex_);
  unused.swap(collections_);
  by_application_.clear();
}

}  // namespace skerry::gitops
