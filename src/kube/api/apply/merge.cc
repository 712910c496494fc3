#include "kube/api/apply/merge.h"

#include <algorithm>
#include <unordered_map>
#include <unordered_set>

#include "lib/json/go_format.h"

namespace skerry::api {
namespace {

using Form = MergeType::Form;

bool is_nothing(const Json& value) { return value.is_null() || value.empty(); }

std::vector<std::string> steps_of(const MergeType& type, const Json& list) {
  std::vector<std::string> out;
  if (!list.is_array()) return out;
  out.reserve(list.size());
  for (const Json& value : list) out.push_back(type.step(value).value_or(std::string()));
  return out;
}

Json merge_elements(const MergeType& type, Json live, const Json& applied) {
  const std::vector<std::string> ours = steps_of(type, live), theirs = steps_of(type, applied);
  std::unordered_map<std::string_view, size_t> place;  // in the live list
  std::unordered_set<std::string_view> repeated;       // those are replaced, not merged
  for (size_t i = 0; i < ours.size(); ++i)
    if (!place.emplace(ours[i], i).second) repeated.insert(ours[i]);
  const std::unordered_set<std::string_view> wanted(theirs.begin(), theirs.end());

  // The next element of `applied` that both lists have: until its turn comes in the live list, or it is the applied
  // list's, what only the live list has goes first.
  const MergeType element = type.element();
  size_t next_common = 0;
  auto find_common = [&] {
    while (next_common < theirs.size() && !place.contains(theirs[next_common])) ++next_common;
  };
  find_common();
  Json out = Json::array();
  size_t l = 0, a = 0;
  while (l < ours.size() || a < theirs.size()) {
    if (l < ours.size() && !wanted.contains(ours[l])) {
      out.push_back(std::move(live[l++]));
    } else if (l < ours.size() && (next_common >= theirs.size() || ours[l] != theirs[next_common])) {
      ++l;  // its place is where the applied list has it
    } else if (a < theirs.size()) {
      auto there = place.find(theirs[a]);
      const bool merges = there != place.end() && !repeated.contains(theirs[a]);
      out.push_back(merges ? merge(element, std::move(live[there->second]), applied[a]) : applied[a]);
      if (l < ours.size() && ours[l] == theirs[a]) ++l;
      if (a == next_common) {
        ++next_common;
        find_common();
      }
      ++a;
    } else {
      ++l;
    }
  }
  return out;
}

// As Go prints what Kubernetes holds a value in.
std::string go_value(const Json& value) { return "&value.valueUnstructured{Value:" + json::go_syntax(value) + "}"; }

// Where we are, as a chain on the stack; it becomes text only for a message.
struct FaultPlace {
  const FaultPlace* above = nullptr;
  std::string_view name = {};  // a field, or a step
  bool is_step = false;

  std::string text() const {
    if (above == nullptr) return "";
    return above->text() + (is_step ? step_text(name) : "." + std::string(name));
  }
};

class FaultFinder {
 public:
  void look(const MergeType& type, const Json& value, const FaultPlace& place) {
    if (value.is_null() || room_ == 0) return;
    if (const char* expected = mismatch(type.schema(), value)) {
      add(place, std::string("expected ") + expected + ", got " + go_value(value));
    } else if (value.is_object()) {
      for (const auto& [key, v] : value.items()) {
        const FaultPlace here{&place, key};
        if (auto field = type.field(key)) look(*field, v, here);
        else add(here, "field not declared in schema");
      }
    } else if (value.is_array()) {
      look_at_elements(type, value, place);
    }
  }

  std::vector<std::string> faults;

 private:
  void add(const FaultPlace& place, const std::string& what) {
    if (room_ == 0) return;
    const std::string path = place.text();
    faults.push_back((path.empty() ? "" : path + ": ") + what);
    room_ -= std::min(room_, faults.back().size());
  }

  void look_at_elements(const MergeType& type, const Json& list, const FaultPlace& place) {
    const MergeType element = type.element();
    const bool piece = type.form(list) == Form::kPiece;
    std::unordered_set<std::string> seen;
    for (size_t i = 0; i < list.size(); ++i) {
      Result<std::string> step = piece ? "i:" + std::to_string(i) : type.step(list[i]);
      if (!step) {
        add(place, "element " + std::to_string(i) + ": " + step.error().message);
        continue;
      }
      if (!piece && !seen.insert(*step).second) add(place, "duplicate entries for key " + step_text(*step));
      look(element, list[i], {&place, *step, true});
    }
  }

  // What should stand there instead; null: it is right.
  static const char* mismatch(const Schema* schema, const Json& value) {
    if (schema == nullptr) return nullptr;
    switch (schema->kind) {
      case ValueKind::kObject:
      case ValueKind::kMap:
        return value.is_object() ? nullptr : "map";
      case ValueKind::kList:
        return value.is_array() ? nullptr : "list";
      case ValueKind::kString:
      case ValueKind::kBytes:
        return value.is_string() ? nullptr : "string";
      case ValueKind::kBool:
        return value.is_boolean() ? nullptr : "boolean";
      case ValueKind::kInt32:
      case ValueKind::kInt64:
      case ValueKind::kDouble:
        return value.is_number() ? nullptr : "numeric (int or float)";
      case ValueKind::kQuantity:
      case ValueKind::kIntOrString:
      case ValueKind::kTime:
      case ValueKind::kMicroTime:
      case ValueKind::kDuration:
        return value.is_primitive() ? nullptr : "scalar";
      default:
        return nullptr;
    }
  }

  size_t room_ = 64 * 1024;  // for texts; the last one may go beyond
};

MergeType type_at(const MergeType& type, const std::string& step) {
  return step.starts_with("f:") ? type.known_field(std::string_view(step).substr(2)) : type.element();
}

const FieldSet& set_at(const FieldSet& set, const std::string& step) {
  static const FieldSet kNone;
  const auto found = set.below.find(step);
  return found == set.below.end() ? kNone : found->second;
}

}  // namespace

Json merge(const MergeType& type, Json live, const Json& applied) {
  const Form form = type.form(applied.is_null() ? live : applied);
  if (form == Form::kPiece || (is_nothing(live) && is_nothing(applied))) return applied;
  if (form != Form::kMap) return merge_elements(type, std::move(live), applied);
  Json out = live.is_object() ? std::move(live) : Json::object();
  for (const auto& [key, value] : json::object_or_empty(applied).items()) {
    auto it = out.find(key);
    if (it == out.end()) out[key] = value;
    else *it = merge(type.known_field(key), std::move(*it), value);
  }
  return out;
}

void remove_fields(const MergeType& type, Json& value, const FieldSet& gone, const FieldSet& kept) {
  const Form form = type.form(value);
  if (form == Form::kPiece || gone.below.empty()) return;
  if (form == Form::kMap) {
    for (const auto& [step, below] : gone.below) {
      if (!step.starts_with("f:")) continue;
      auto it = value.find(std::string_view(step).substr(2));
      if (it == value.end()) continue;
      if (below.member) value.erase(it);
      else remove_fields(type.known_field(it.key()), *it, below, set_at(kept, step));
    }
  } else if (value.is_array()) {
    Json rest = Json::array();
    for (Json& v : value) {
      auto step = type.step(v);
      auto it = step ? gone.below.find(*step) : gone.below.end();
      if (it != gone.below.end()) {
        if (it->second.member) continue;
        remove_fields(type.element(), v, it->second, set_at(kept, *step));
      }
      rest.push_back(std::move(v));
    }
    value = std::move(rest);
  }
  if (value.empty() && !kept.member) value = nullptr;
}

std::vector<std::string> faults_of(const MergeType& type, const Json& applied) {
  FaultFinder finder;
  finder.look(type, applied, {});
  return std::move(finder.faults);
}

FieldSet with_named_fields(const MergeType& type, const FieldSet& set) {
  FieldSet out;
  out.member = set.member;
  for (const auto& [step, below] : set.below) {
    FieldSet child = with_named_fields(type_at(type, step), below);
    if (!below.below.empty() && step.starts_with("f:") && type.names(std::string_view(step).substr(2)))
      child.member = true;
    out.below.emplace_hint(out.below.end(), step, std::move(child));
  }
  return out;
}

// The owner of a list or map that is not atomic never gains its parts, as in Kubernetes. Its entry is the same whether
// the value once was atomic, or the manager applied it empty, or created it and then lost every part to others.
FieldSet adapted(const MergeType& type, const FieldSet& set) {
  FieldSet out;
  if (type.is_atomic() && !set.below.empty()) {  // who owned a part of it owns it
    out.member = true;
    return out;
  }
  out.member = set.member;
  for (const auto& [step, below] : set.below) out.add(step, adapted(type_at(type, step), below));
  return out;
}

}  // namespace skerry::api
