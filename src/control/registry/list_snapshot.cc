#include "control/registry/list_snapshot.h"

#include <algorithm>
#include <cassert>
#include <mutex>
#include <utility>

namespace skerry::registry {
namespace {

// Most watches begin with so little. It is sent in one step, so tracking it would only slow down writes.
constexpr size_t kUntrackedBytes = 32 << 10;

size_t memory_of(const api::Object& object) { return sizeof object + object.size(); }

}  // namespace

ListSnapshot::ListSnapshot(ListSnapshots& all, const Collection* collection, std::vector<api::ObjectPtr> items)
    : all_(all), collection_(collection), size_(items.size()), items_(std::move(items)), retained_(size_) {
  for (const api::ObjectPtr& item : items_) {
    bytes_ += item->size();
    largest_item_bytes_ = std::max(largest_item_bytes_, item->size());
  }
}

ListSnapshot::~ListSnapshot() {
  if (bytes_ <= kUntrackedBytes) return;
  std::lock_guard lock(all_.mutex_);
  drop_before(size_);
  const auto [begin, end] = all_.open_.equal_range(collection_);
  all_.open_.erase(std::find_if(begin, end, [this](const auto& entry) { return entry.second == this; }));
  all_.any_open_ = !all_.open_.empty();
}

Result<std::vector<api::ObjectPtr>> ListSnapshot::read(size_t from, size_t max_count, size_t max_bytes) const {
  std::lock_guard lock(all_.mutex_);
  if (expired_) return Error(Reason::kExpired, "too many objects of the list changed before the client had read them");
  assert(from >= first_);
  std::vector<api::ObjectPtr> out;
  for (size_t i = from, bytes = 0; i < size_ && out.size() < max_count && bytes < max_bytes; ++i) {
    out.push_back(items_[i]);
    bytes += items_[i]->size();
  }
  return out;
}

void ListSnapshot::release_before(size_t index) {
  std::lock_guard lock(all_.mutex_);
  drop_before(std::min(index, size_));
}

void ListSnapshot::on_expiry(std::function<void()> callback) {
  std::lock_guard lock(all_.mutex_);
  on_expiry_ = std::move(callback);
}

void ListSnapshot::mark_retained(size_t index) {
  if (index < first_ || retained_[index]) return;
  retained_[index] = true;
  const api::Object& object = *items_[index];
  retained_bytes_ += memory_of(object);
  if (++all_.holders_[&object] == 1) all_.retained_bytes_ += memory_of(object);
}

void ListSnapshot::drop_before(size_t index) {
  for (; first_ < index; ++first_) {
    const api::ObjectPtr object = std::move(items_[first_]);
    if (!retained_[first_]) continue;
    retained_bytes_ -= memory_of(*object);
    const auto holders = all_.holders_.find(object.get());
    if (--holders->second > 0) continue;
    all_.holders_.erase(holders);
    all_.retained_bytes_ -= memory_of(*object);
  }
}

ListSnapshots::Reservation::~Reservation() {
  if (bytes_ == 0) return;
  std::lock_guard lock(all_.mutex_);
  all_.retained_bytes_ -= bytes_;
}

bool ListSnapshots::Reservation::add(const api::Object& object) {
  const size_t more = memory_of(object);
  std::lock_guard lock(all_.mutex_);
  all_.retained_bytes_ += more;
  if (!all_.enforce_limit(bytes_ + more)) {
    all_.retained_bytes_ -= more;
    return false;
  }
  bytes_ += more;
  return true;
}

void ListSnapshots::set_limit(size_t bytes) {
  std::lock_guard lock(mutex_);
  limit_ = bytes;
}

size_t ListSnapshots::retained_bytes() const {
  std::lock_guard lock(mutex_);
  return retained_bytes_;
}

std::shared_ptr<ListSnapshot> ListSnapshots::hold(const Collection* collection, std::vector<api::ObjectPtr> items,
                                                  const std::function<bool(const api::ObjectPtr&)>& is_current) {
  const std::vector<api::ObjectPtr> to_check = is_current ? items : std::vector<api::ObjectPtr>();
  std::shared_ptr<ListSnapshot> snapshot(new ListSnapshot(*this, collection, std::move(items)));
  if (snapshot->bytes() <= kUntrackedBytes) return snapshot;
  {
    std::lock_guard lock(mutex_);
    open_.emplace(collection, snapshot.get());
    any_open_ = true;
  }
  // Checked after it is registered, so that a change is either seen here or reported to note_replaced().
  for (size_t i = 0; i < to_check.size(); ++i) {
    if (is_current(to_check[i])) continue;
    std::lock_guard lock(mutex_);
    snapshot->mark_retained(i);
    enforce_limit(0);
  }
  return snapshot;
}

void ListSnapshots::note_replaced(const Collection* collection, const api::ObjectPtr& object) {
  if (!any_open_) return;
  const std::string key = object->key();
  std::lock_guard lock(mutex_);
  for (auto [it, end] = open_.equal_range(collection); it != end; ++it) {
    ListSnapshot& snapshot = *it->second;
    const auto& items = snapshot.items_;
    const auto found = std::partition_point(items.begin() + static_cast<ptrdiff_t>(snapshot.first_), items.end(),
                                            [&](const api::ObjectPtr& item) { return item->key() < key; });
    if (found != items.end() && *found == object) snapshot.mark_retained(static_cast<size_t>(found - items.begin()));
  }
  enforce_limit(0);
}

bool ListSnapshots::enforce_limit(size_t spare_bytes) {
  while (retained_bytes_ > limit_) {
    const auto largest =
        std::ranges::max_element(open_, {}, [](const auto& entry) { return entry.second->retained_bytes_; });
    if (largest == open_.end() || largest->second->retained_bytes_ <= spare_bytes) return false;
    ListSnapshot& snapshot = *largest->second;
    snapshot.drop_before(snapshot.size_);
    snapshot.expired_ = true;
    if (snapshot.on_expiry_) snapshot.on_expiry_();
  }
  return true;
}

}  // namespace skerry::registry
