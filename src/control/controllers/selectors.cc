#include "control/controllers/selectors.h"

namespace skerry::controllers {

void Selectors::on_object(const api::ObjectPtr& before, const api::ObjectPtr& after) {
  const api::Meta& meta = (after ? after : before)->meta();
  // What has the same generation has the same spec.
  if (before && after && before->meta().uid == meta.uid && before->meta().generation == meta.generation &&
      meta.generation > 0)
    return;
  auto selector = after ? read_(after->json()) : api::LabelSelector::from_map(nullptr);
  std::lock_guard l(mutex_);
  auto& objects = by_namespace_[meta.ns];
  if (selector.matches_nothing()) objects.erase(meta.name);
  else objects[meta.name] = std::move(selector);
  if (objects.empty()) by_namespace_.erase(meta.ns);
}

std::vector<std::string> Selectors::matching(const std::string& ns, const api::Labels& labels) const {
  std::vector<std::string> keys;
  std::lock_guard l(mutex_);
  auto it = by_namespace_.find(ns);
  if (it == by_namespace_.end()) return keys;
  for (auto& [name, selector] : it->second)
    if (selector.matches(labels)) keys.push_back(api::make_key(ns, name));
  return keys;
}

std::vector<std::string> Selectors::matching(const api::ObjectPtr& before, const api::ObjectPtr& after) const {
  std::vector<std::string> keys;
  if (after) keys = matching(after->meta().ns, after->meta().labels);
  if (before && (!after || before->meta().labels != after->meta().labels))
    for (auto& key : matching(before->meta().ns, before->meta().labels)) keys.push_back(std::move(key));
  return keys;
}

}  // namespace skerry::controllers
