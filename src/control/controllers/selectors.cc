#include "control/controllers/selectors.h"
#include <algorithm>
#include "control/controllers/indexes.h"

namespace skerry::controllers {
namespace {

std::vector<std::string> required_labels(const std::string& ns, const api::LabelSelector& selector) {
  std::vector<std::string> keys;
  for (const auto& wanted : selector.requirements())
    if (wanted.op == api::LabelSelector::Op::kIn && wanted.values.size() == 1)
      keys.push_back(label_key(ns, wanted.key, wanted.values[0]));
  return keys;
}

}  // namespace

std::string Selectors::choose_place(const std::string& ns, const api::LabelSelector& selector) const {
  const std::vector<std::string> places = required_labels(ns, selector);
  const auto crowd = [this](const std::string& place) {
    const auto it = by_place_.find(place);
    return it == by_place_.end() ? 0 : it->second.size();
  };
  return places.empty() ? ns : *std::ranges::min_element(places, {}, crowd);
}

void Selectors::on_object(const api::ObjectPtr& before, const api::ObjectPtr& after) {
  const api::Meta& meta = (after ? after : before)->meta();
  // What has the same generation has the same spec.
  if (before && after && before->meta().uid == meta.uid && before->meta().generation == meta.generation &&
      meta.generation > 0)
    return;
  auto selector = after ? read_(after->json()) : api::LabelSelector::from_map(nullptr);
  std::lock_guard l(mutex_);
  const std::string key = api::make_key(meta.ns, meta.name);
  if (const auto old = places_.extract(key)) {
    const auto place = by_place_.find(old.mapped());
    place->second.erase(key);
    if (place->second.empty()) by_place_.erase(place);
  }
  if (selector.matches_nothing()) return;
  const std::string& place = places_[key] = choose_place(meta.ns, selector);
  by_place_[place][key] = std::move(selector);
}

std::vector<std::string> Selectors::matching(const std::string& ns, const api::Labels& labels) const {
  std::vector<std::string> keys;
  std::lock_guard l(mutex_);
  if (by_place_.empty()) return keys;
  const auto look_at = [&](const std::string& place) {
    if (const auto it = by_place_.find(place); it != by_place_.end())
      for (const auto& [key, selector] : it->second)
        if (selector.matches(labels)) keys.push_back(key);
  };
  look_at(ns);
  for (const auto& [label, value] : labels) look_at(label_key(ns, label, value));
  return keys;
}

std::vector<std::string> Selectors::matching(const api::ObjectPtr& before, const api::ObjectPtr& after) const {
  std::vector<std::string> keys;
  if (after) keys = matching(after->meta().ns, after->meta().labels);
  if (before && (!after || before->meta().labels != after->meta().labels))
    for (auto& key : matching(before->meta().ns, before->meta().labels)) keys.push_back(std::move(key));
  return keys;
}

std::vector<api::ObjectPtr> Selectors::selected(const client::Cache& pods, const std::string& key,
                                                const api::LabelSelector& selector) const {
  if (selector.matches_nothing()) return {};
  const std::string ns = api::split_key(key).first;
  std::vector<std::string> labels = required_labels(ns, selector);
  {
    // The selector may be newer than the one that was filed.
    std::lock_guard l(mutex_);
    if (const auto it = places_.find(key); it != places_.end() && std::ranges::count(labels, it->second) > 0)
      labels = {it->second};
  }
  auto found = labels.empty() ? pods.in_namespace(ns) : with_label(pods, labels[0]);
  std::erase_if(found, [&](const api::ObjectPtr& pod) { return !selector.matches(pod->meta().labels); });
  return found;
}

}  // namespace skerry::controllers
