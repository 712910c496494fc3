#include "control/registry/field_index.h"

#include <algorithm>

#include "kube/api/selector.h"

namespace skerry::registry {
namespace {

constexpr std::string_view kIndexed = "spec.nodeName";

}  // namespace

FieldIndex::FieldIndex(Selectable selectable) {
  auto it = std::find(selectable.begin(), selectable.end(), kIndexed);
  if (it != selectable.end()) column_ = static_cast<int>(it - selectable.begin());
}

std::string_view FieldIndex::value(const api::ObjectPtr& object) const {
  return object ? api::selectable_column(object->meta().selectable, column_) : std::string_view();
}

FieldIndex::Entries::iterator FieldIndex::place(Entries& entries, const ObjectMap::value_type& entry) const {
  return std::lower_bound(entries.begin(), entries.end(), &entry,
                          [](const auto* a, const auto* b) { return a->first < b->first; });
}

void FieldIndex::put(const ObjectMap::value_type& entry, const api::ObjectPtr& before) {
  if (column_ < 0) return;
  const std::string_view was = value(before), is = value(entry.second);
  if (was == is) return;
  take_out(was, entry);
  if (is.empty()) return;
  Entries& entries = found_[std::string(is)];
  entries.insert(place(entries, entry), &entry);
}

void FieldIndex::remove(const ObjectMap::value_type& entry) {
  if (column_ >= 0) take_out(value(entry.second), entry);
}

void FieldIndex::take_out(std::string_view value, const ObjectMap::value_type& entry) {
  auto found = found_.find(std::string(value));
  if (found == found_.end()) return;
  Entries& entries = found->second;
  if (auto it = place(entries, entry); it != entries.end() && *it == &entry) entries.erase(it);
  if (entries.empty()) found_.erase(found);
}

const FieldIndex::Entries* FieldIndex::find(const WatchFilter& filter) const {
  static const Entries kNone;
  if (column_ < 0) return nullptr;
  for (const auto& wanted : filter.fields.requirements()) {
    if (!wanted.equal || wanted.column != column_ || wanted.value.empty()) continue;
    auto found = found_.find(wanted.value);
    return found == found_.end() ? &kNone : &found->second;
  }
  return nullptr;
}

}  // namespace skerry::registry
