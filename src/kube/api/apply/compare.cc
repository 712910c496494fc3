#include "kube/api/apply/compare.h"

#include <set>

namespace skerry::api {
namespace {

using Form = MergeType::Form;

// Equal parts are passed over as a whole. Only near the root: each level looks at all that is below it, and somebody
// else chooses how deep values are.
constexpr int kLevelsPassedOver = 8;

Changes compare_at(const MergeType& type, const Json* before, const Json* after, int level);

bool same(const Json* a, const Json* b, int level) {
  return level < kLevelsPassedOver && a != nullptr && b != nullptr && *a == *b;
}

bool holds_nothing(const Json* value) { return value == nullptr || value->is_null() || value->empty(); }

void add_changes(Changes& all, std::string step, Changes&& below) {
  if (!below.removed.empty()) all.removed.add(step, std::move(below.removed));
  all.set.add(std::move(step), std::move(below.set));
}

void compare_keys(const MergeType& type, const Json& before, const Json& after, int level, Changes& out) {
  auto a = before.begin(), b = after.begin();
  while (a != before.end() || b != after.end()) {  // both in order
    const int order = a == before.end() ? 1 : b == after.end() ? -1 : a.key().compare(b.key());
    const Json* old = order <= 0 ? &*a : nullptr;
    const Json* now = order >= 0 ? &*b : nullptr;
    if (!same(old, now, level)) {
      const std::string& key = order <= 0 ? a.key() : b.key();
      add_changes(out, field_step(key), compare_at(type.known_field(key), old, now, level + 1));
    }
    if (order <= 0) ++a;
    if (order >= 0) ++b;
  }
}

void compare_elements(const MergeType& type, const Json& before, const Json& after, int level, Changes& out) {
  const MergeType element = type.element();
  // Most elements are as they were, where they were: to say which ones they are takes longer than to see that.
  const size_t both =
      level < kLevelsPassedOver && before.is_array() && after.is_array() && before.size() == after.size()
          ? before.size()
          : 0;
  std::map<std::string, const Json*, std::less<>> old, now;
  if (both == 0) {
    old = elements_by_step(type, before);
    now = elements_by_step(type, after);
  }
  for (size_t i = 0; i < both; ++i) {
    if (before[i] == after[i]) continue;
    if (auto step = type.step(before[i])) old.try_emplace(std::move(*step), &before[i]);
    if (auto step = type.step(after[i])) now.try_emplace(std::move(*step), &after[i]);
  }
  for (const auto& [step, value] : old) {
    auto it = now.find(step);
    const Json* there = it != now.end() ? it->second : nullptr;
    if (!same(value, there, level)) add_changes(out, step, compare_at(element, value, there, level + 1));
  }
  for (const auto& [step, value] : now)
    if (!old.contains(step)) add_changes(out, step, compare_at(element, nullptr, value, level + 1));
}

Changes compare_at(const MergeType& type, const Json* before, const Json* after, int level) {
  static const Json kNone;
  const Json& old = before != nullptr ? *before : kNone;
  const Json& now = after != nullptr ? *after : kNone;
  Changes out;
  Form form = type.form(old.is_null() ? now : old);
  if (!old.is_null() && !now.is_null() && type.form(now) != form) {  // another kind of value took its place
    out.removed.below = compare_at(type, before, nullptr, level).removed.below;
    out.set.below = compare_at(type, nullptr, after, level).set.below;
    out.set.member = true;
    return out;
  }
  // "Nothing" and "empty" are values, too.
  if (holds_nothing(before) && holds_nothing(after)) form = Form::kPiece;
  if (form == Form::kMap) {
    static const Json none = Json::object();
    compare_keys(type, old.is_object() ? old : none, now.is_object() ? now : none, level, out);
  } else if (form != Form::kPiece) {
    compare_elements(type, old, now, level, out);
  } else if (before != nullptr && after != nullptr) {
    out.set.member = old != now;
  }
  if (before == nullptr) out.set.member = true;
  if (after == nullptr) out.removed.member = true;
  return out;
}

}  // namespace

std::map<std::string, const Json*, std::less<>> elements_by_step(const MergeType& type, const Json& list) {
  std::map<std::string, const Json*, std::less<>> out;
  if (!list.is_array() || type.form(list) == Form::kPiece) return out;
  for (const Json& value : list)
    if (auto step = type.step(value)) out.try_emplace(std::move(*step), &value);
  return out;
}

Changes compare(const MergeType& type, const Json* before, const Json* after) {
  return compare_at(type, before, after, 0);
}

FieldSet fields_of(const MergeType& type, const Json& value) {
  FieldSet out;
  switch (type.form(value)) {
    case Form::kPiece:
      out.member = true;
      break;
    case Form::kMap:
      if (!value.is_object()) break;
      for (const auto& [key, v] : value.items()) {
        FieldSet below = fields_of(type.known_field(key), v);
        below.member = below.member || v.is_null() || (v.is_object() && v.empty()) || !type.names(key);
        out.add(field_step(key), std::move(below));
      }
      break;
    case Form::kSet:
    case Form::kKeyed:
      if (!value.is_array()) break;
      std::set<std::string> repeated;
      for (const Json& v : value) {
        auto step = type.step(v);
        if (!step) continue;
        if (out.below.contains(*step)) repeated.insert(*step);
        FieldSet below;
        if (!repeated.contains(*step)) below = fields_of(type.element(), v);
        below.member = true;
        out.add(*step, std::move(below));
      }
      break;
  }
  return out;
}

}  // namespace skerry::api
