#include "control/registry/bells.h"

#include <algorithm>

namespace skerry::registry {
namespace {

// The places: "" everything, "namespace/", "namespace/name", "name", and a field's value behind a control character.
std::string place_of_value(int column, std::string_view value) {
  std::string place = {'\x01', static_cast<char>(column + 1)};
  return place.append(value);
}

}  // namespace

Bell::Bell(const WatchFilter& filter, std::function<void()> wake) : wake_(std::move(wake)) {
  if (!filter.name.empty()) {
    place_ = api::make_key(filter.ns, filter.name);
    is_narrow_ = true;
    return;
  }
  for (const auto& wanted : filter.fields.requirements())
    if (wanted.equal && wanted.column >= 0) {
      column_ = wanted.column;
      is_narrow_ = true;
      place_ = place_of_value(wanted.column, wanted.value);
      return;
    }
  if (!filter.ns.empty()) place_ = filter.ns + "/";
}

void Bell::ring(const Event& event) {
  const bool armed = armed_.load();
  if ((!armed && !is_noting_) || (passes_over_ && passes_over_(event))) return;
  if (is_narrow_) {
    if (armed) noted_.clear();
    is_noting_ = noted_.size() < Bells::kMostNoted;
    if (is_noting_) noted_.push_back(event.revision);
  }
  if (armed) ring(event.revision);
}

void Bell::ring(int64_t revision) {
  if (!armed_.load()) return;
  quiet_until_.store(revision - 1);
  armed_.store(false);
  wake_();
}

void Bells::add(Bell* bell) {
  std::lock_guard lock(mutex_);
  places_[bell->place_].push_back(bell);
  if (bell->place_.empty()) ++broad_count_;
  if (bell->column_ < 0) return;
  const auto column = static_cast<size_t>(bell->column_);
  if (by_column_.size() <= column) by_column_.resize(column + 1);
  ++by_column_[column];
}

void Bells::remove(Bell* bell) {
  std::lock_guard lock(mutex_);
  auto place = places_.find(bell->place_);
  if (place == places_.end() || std::erase(place->second, bell) == 0) return;
  if (bell->place_.empty()) --broad_count_;
  if (place->second.empty()) places_.erase(place);
  if (bell->column_ >= 0) --by_column_[static_cast<size_t>(bell->column_)];
}

void Bells::ring_at(std::string_view place, const Event& event) {
  if (auto found = places_.find(place); found != places_.end())
    for (Bell* bell : found->second) bell->ring(event);
}

void Bells::ring_all(int64_t applied) {
  std::lock_guard lock(mutex_);
  for (auto& [place, bells] : places_)
    for (Bell* bell : bells) {
      bell->is_noting_ = false;
      bell->noted_.clear();
      bell->ring(applied + 1);
    }
}

int64_t Bells::quiet_until(Bell& bell, int64_t cursor, int64_t applied) {
  if (!bell.is_narrow_) return bell.quiet_until(applied);
  std::lock_guard lock(mutex_);
  if (bell.armed_.load()) return applied;
  std::vector<int64_t>& noted = bell.noted_;
  noted.erase(noted.begin(), std::ranges::upper_bound(noted, cursor));
  if (!noted.empty()) return noted.front() - 1;
  noted.shrink_to_fit();
  return bell.is_noting_ ? applied : bell.quiet_until_.load();
}

void Bells::ring(const Event& event) {
  const api::Meta& meta = event.object().meta();
  std::lock_guard lock(mutex_);
  if (places_.empty()) return;
  ring_at("", event);
  ring_at(meta.name, event);
  if (!meta.ns.empty()) {
    ring_at(meta.ns + "/", event);
    ring_at(api::make_key(meta.ns, meta.name), event);
  }
  for (size_t column = 0; column < by_column_.size(); ++column) {
    if (by_column_[column] == 0) continue;
    const int c = static_cast<int>(column);
    auto value = [&](const api::ObjectPtr& object) {
      return object ? api::selectable_column(object->meta().selectable, c) : std::string_view();
    };
    // Both: for who wanted it before it is gone now.
    ring_at(place_of_value(c, value(event.before)), event);
    if (value(event.after) != value(event.before)) ring_at(place_of_value(c, value(event.after)), event);
  }
}

}  // namespace skerry::registry
