#include "delivery/gitops/applications/tolerance.h"

#include <map>

namespace skerry::gitops {
namespace {

// Of each entry; none if the list is atomic or an entry has no key.
std::vector<std::string> keys_of_entries(const api::MergeType& type, const Json& list) {
  std::vector<std::string> keys;
  if (!list.is_array() || type.form(list) == api::MergeType::Form::kPiece) return keys;
  for (const Json& entry : list) {
    Result<std::string> key = type.step(entry);
    if (!key) return {};
    keys.push_back(std::move(*key));
  }
  return keys;
}

// The index of the last entry with each key.
std::map<std::string, size_t> last_entries(const std::vector<std::string>& keys) {
  std::map<std::string, size_t> last;
  for (size_t i = 0; i < keys.size(); ++i) last[keys[i]] = i;
  return last;
}

}  // namespace

void remove_unknown_fields(const api::MergeType& type, Json& value, std::set<std::string>& paths,
                           const std::string& path) {
  if (type.schema() == nullptr || !value.is_structured()) return;
  size_t index = 0;
  for (auto it = value.begin(); it != value.end(); ++index) {
    const auto inner = value.is_array() ? type.element() : type.field(it.key());
    const auto place = [&] { return path + (value.is_array() ? "[" + std::to_string(index) + "]" : "." + it.key()); };
    if (!inner) paths.insert(place());
    else if (it->is_structured()) remove_unknown_fields(*inner, *it, paths, place());
    it = inner ? std::next(it) : value.erase(it);
  }
}

bool remove_repeated_entries(const api::MergeType& type, Json& value) {
  if (type.schema() == nullptr || !value.is_structured()) return false;
  const std::vector<std::string> keys = keys_of_entries(type, value);
  const auto last = last_entries(keys);
  bool removed = last.size() < keys.size();
  for (size_t i = keys.size(); removed && i-- > 0;)
    if (last.at(keys[i]) != i) value.erase(i);
  for (auto it = value.begin(); it != value.end(); ++it)
    removed |= remove_repeated_entries(value.is_array() ? type.element() : type.known_field(it.key()), *it);
  return removed;
}

void restore_repeated_entries(const api::MergeType& type, Json& merged, const Json& wanted) {
  if (type.schema() == nullptr || !wanted.is_structured() || merged.type() != wanted.type()) return;
  if (wanted.is_object()) {
    for (auto it = merged.begin(); it != merged.end(); ++it)
      restore_repeated_entries(type.known_field(it.key()), *it, json::find(wanted, it.key()));
    return;
  }
  if (type.form(wanted) == api::MergeType::Form::kPiece) {
    if (Json copy = wanted; remove_repeated_entries(type, copy)) merged = wanted;
    return;
  }
  const std::vector<std::string> wanted_keys = keys_of_entries(type, wanted), keys = keys_of_entries(type, merged);
  const auto last = last_entries(wanted_keys);
  const bool repeats = last.size() < wanted_keys.size();
  Json whole = repeats ? wanted : Json();
  for (size_t i = 0; i < keys.size(); ++i) {
    const auto own = last.find(keys[i]);
    if (repeats && own == last.end()) whole.push_back(std::move(merged[i]));  // another manager's
    if (!repeats && own != last.end()) restore_repeated_entries(type.element(), merged[i], wanted[own->second]);
  }
  if (repeats) merged = std::move(whole);
}

}  // namespace skerry::gitops
