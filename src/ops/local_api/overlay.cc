#include "ops/local_api/overlay.h"

#include <cassert>
#include <utility>

namespace skerry::onsite {

Overlay::Overlay(agent::Mirror& mirror, api::Gvr gvr) : mirror_(mirror), gvr_(std::move(gvr)) {
  mirror_.set_overlay(gvr_, this);
}

Overlay::~Overlay() { mirror_.set_overlay(gvr_, nullptr); }

void Overlay::put(const std::string& key, const api::ObjectPtr& object) {
  assert(object);
  mirror_.change_overlay(gvr_, key, [&] {
    const MutexLock lock(mutex_);
    objects_[key] = object;
  });
}

void Overlay::erase(const std::string& key) {
  mirror_.change_overlay(gvr_, key, [&] {
    const MutexLock lock(mutex_);
    objects_.erase(key);
  });
}

std::vector<std::string> Overlay::keys() const {
  const MutexLock lock(mutex_);
  std::vector<std::string> keys;
  keys.reserve(objects_.size());
  for (const auto& [key, object] : objects_) keys.push_back(key);
  return keys;
}

bool Overlay::empty() const {
  const MutexLock lock(mutex_);
  return objects_.empty();
}

api::ObjectPtr Overlay::find(const std::string& key) const {
  const MutexLock lock(mutex_);
  const auto it = objects_.find(key);
  return it == objects_.end() ? nullptr : it->second;
}

void Overlay::apply(std::vector<api::ObjectPtr>& objects) const {
  const MutexLock lock(mutex_);
  if (objects_.empty()) return;
  std::erase_if(
      objects, [this](const api::ObjectPtr& object) REQUIRES_LOCK(mutex_) { return objects_.contains(object->key()); });
  for (const auto& [key, object] : objects_) objects.push_back(object);
}

}  // namespace skerry::onsite
