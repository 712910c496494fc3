#include "gitops/applications/interests.h"

#include <utility>

namespace skerry::gitops {

void Interests::note(const std::string& application, const api::Gvr& gvr, const std::string& key) {
  std::lock_guard lock(mutex_);
  Collection& collection = collections_[gvr];
  collection.noted[{key, application}] = true;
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
  for (auto it = noted.lower_bound({key, ""}); it != noted.end() && (key.empty() || it->first.first == key); ++it)
    wake_(it->first.second);
}

void Interests::settle(const std::string& application) {
  std::map<api::Gvr, Collection> unused;
  std::lock_guard lock(mutex_);
  for (auto next = collections_.begin(); next != collections_.end();) {
    const auto collection = next++;
    auto& noted = collection->second.noted;
    for (auto it = noted.begin(); it != noted.end();)
      it = it->first.second == application && !std::exchange(it->second, false) ? noted.erase(it) : std::next(it);
    if (noted.empty()) unused.insert(collections_.extract(collection));
  }
}

void Interests::stop() {
  std::map<api::Gvr, Collection> unused;
  std::lock_guard lock(mutex_);
  unused.swap(collections_);
}

}  // namespace skerry::gitops
