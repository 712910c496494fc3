#include "control/registry/collection.h"

#include <algorithm>
#include <utility>

#include "control/registry/stored_form.h"

namespace skerry::registry {
namespace {

// What the keys begin with that `filter` may want.
std::string keys_begin_with(const WatchFilter& filter) {
  return filter.ns.empty() ? std::string() : filter.ns + "/" + filter.name;
}

// Whether there is a use for more. `filter` null: all are wanted.
bool add_wanted(Collection::Slice& slice, const api::ObjectPtr& object, const WatchFilter* filter, size_t limit) {
  if (filter && !filter->matches(*object)) return true;
  if (limit == 0 || slice.items.size() < limit) {
    slice.items.push_back(object);
    return true;
  }
  slice.more = true;
  if (filter) return false;  // nobody is told how many more a selection has
  ++slice.remaining;
  return true;
}

}  // namespace

Collection::Collection(std::string name, Selectable selectable, const HubOptions& hub, bool has_volatile)
    : name_(std::move(name)),
      selectable_(selectable),
      strategy_(strategy_of(name_)),
      has_volatile_(has_volatile),
      index_(selectable),
      ring_(hub) {}

api::ObjectPtr Collection::pack(api::Meta meta, std::string text) {
  // A base would keep the values of a Secret in memory after it was changed or deleted.
  if (name_ == "secrets") return std::make_shared<const api::Object>(std::move(meta), make_bytes(std::move(text)));
  return packer_.pack(std::move(meta), std::move(text));
}

api::ObjectPtr Collection::make(const Encoded& encoded, int64_t revision) {
  api::Meta meta = encoded.meta;
  meta.revision = revision;
  return pack(std::move(meta), with_revision(*encoded.bytes, encoded.offset, revision));
}

api::ObjectPtr Collection::decode(const Bytes& stored, int64_t revision) const {
  return load_object(from_stored_form(name_, stored), revision, selectable_);
}

void Collection::load(std::string key, const api::Object& object) {
  const WriterLock lock(mutex_);
  last_revision_ = std::max(last_revision_, object.meta().revision);
  index_.put(*objects_.insert_or_assign(std::move(key), pack(object.meta(), *object.bytes())).first, nullptr);
}

void Collection::start_at(int64_t revision) {
  const WriterLock lock(mutex_);
  ring_.start_at(revision, has_volatile_);
}

Event Collection::change(int64_t revision, const std::string& key, api::ObjectPtr after, bool is_volatile,
                         MonoTime now) const {
  Event event;
  event.revision = revision;
  event.is_volatile = is_volatile;
  event.at = now;
  event.before = find(key);
  if (!after && event.before) event.last = with_revision(*event.before, revision);
  event.after = std::move(after);
  return event;
}

void Collection::put(const Event& event) {
  if (event.after) {
    index_.put(*objects_.insert_or_assign(event.after->key(), event.after).first, event.before);
  } else if (auto it = objects_.find(event.last->key()); it != objects_.end()) {
    index_.remove(*it);
    objects_.erase(it);
  }
}

void Collection::leap(int64_t before, int64_t revision, std::span<const Event> events) {
  {
    const WriterLock lock(mutex_);
    last_revision_ = revision;
    for (const Event& event : events) put(event);
    ring_.clear();
    ring_.start_at(revision, has_volatile_);
  }
  bells_.ring_all(before);
}

void Collection::apply(int64_t revision, std::span<const Event> events) {
  {
    const WriterLock lock(mutex_);
    last_revision_ = revision;
    for (const Event& event : events) {
      put(event);
      ring_.append(event, bells_.broad_count());
    }
  }
  for (const Event& event : events) bells_.ring(event);
}

void Collection::expire_events(MonoTime now) {
  const WriterLock lock(mutex_);
  ring_.expire(now);
}

api::ObjectPtr Collection::find(std::string_view key) const {
  const ReaderLock lock(mutex_);
  auto it = objects_.find(key);
  return it == objects_.end() ? nullptr : it->second;
}

size_t Collection::size() const {
  const ReaderLock lock(mutex_);
  return objects_.size();
}

int64_t Collection::last_revision() const {
  const ReaderLock lock(mutex_);
  return last_revision_;
}

Collection::Slice Collection::collect(const WatchFilter& filter, std::string_view after, size_t limit,
                                      const ObjectMap& then) const {
  Slice out;
  const bool later = filter.takes_time();
  const WatchFilter* const selecting = filter.selects() && !later ? &filter : nullptr;
  auto add = [&](const api::ObjectPtr& object) {
    return !object || add_wanted(out, object, selecting, later ? 0 : limit);
  };
  const std::string start = keys_begin_with(filter);
  if (const auto* few = then.empty() ? index_.find(filter) : nullptr) {
    for (const auto* entry : *few)
      if (entry->first > after && entry->first.starts_with(start) && !add(entry->second)) break;
    return out;
  }
  auto it = after < std::string_view(start) ? objects_.lower_bound(start) : objects_.upper_bound(after);
  auto was = then.begin();
  for (; it != objects_.end() && it->first.starts_with(start); ++it) {
    for (; was != then.end() && was->first < it->first; ++was)
      if (!add(was->second)) return out;
    const bool changed = was != then.end() && was->first == it->first;
    if (!add(changed ? (was++)->second : it->second)) return out;
  }
  for (; was != then.end(); ++was)
    if (!add(was->second)) return out;
  return out;
}

void Collection::select(Slice& slice, const WatchFilter& filter, size_t limit) {
  if (!filter.takes_time()) return;
  const std::vector<api::ObjectPtr> all = std::exchange(slice.items, {});
  for (const api::ObjectPtr& object : all)
    if (!add_wanted(slice, object, &filter, limit)) return;
}

Collection::Slice Collection::slice(const WatchFilter& filter, std::string_view after, size_t limit,
                                    int64_t applied) const {
  Slice out;
  {
    const ReaderLock lock(mutex_);
    out = collect(filter, after, limit, {});
    out.revision = std::max(applied, last_revision_);
  }
  select(out, filter, limit);
  return out;
}

std::optional<Collection::Slice> Collection::slice_at(int64_t at, const WatchFilter& filter, std::string_view after,
                                                      size_t limit) const {
  Slice out;
  {
    const ReaderLock lock(mutex_);
    if (last_revision_ > at && !ring_.covers(at)) return std::nullopt;
    // What has changed since, as it was: latest first, so that the oldest counts.
    ObjectMap then;
    const std::string start = keys_begin_with(filter);
    const auto& events = ring_.events();
    for (auto it = events.rbegin(); it != events.rend() && it->revision > at; ++it) {
      std::string key = it->object().key();
      if (key.starts_with(start) && key > after) then.insert_or_assign(std::move(key), it->before);
    }
    out = collect(filter, after, limit, then);
    out.revision = at;
  }
  select(out, filter, limit);
  return out;
}

Collection::ReadResult Collection::read_events(int64_t cursor, size_t max, std::vector<Event>& out, int64_t& dropped,
                                               Bell& arm) const {
  const ReaderLock lock(mutex_);
  dropped = ring_.dropped();
  if (!ring_.covers(cursor)) return cursor < ring_.dropped_volatile() ? ReadResult::kLost : ReadResult::kBehind;
  ring_.read(cursor, max, out);
  if (!out.empty()) return ReadResult::kOk;
  // Still under the lock: whatever is appended from now on rings.
  arm.arm();
  return ReadResult::kNothing;
}

}  // namespace skerry::registry
