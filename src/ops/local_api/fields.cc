#include "ops/local_api/fields.h"

#include <algorithm>

#include "kube/api/apply/managed_fields.h"

namespace skerry::onsite {
namespace {

using Form = api::MergeType::Form;

// Null where it is not there.
const Json& child_of(const api::MergeType& type, const Json& value, const std::string& step) {
  static const Json none;
  if (step.starts_with("f:")) return json::find(value, std::string_view(step).substr(2));
  for (const Json& element : json::array_or_empty(value))
    if (type.element().form(element) != Form::kSet && type.step(element).value_or("") == step) return element;
  return none;
}

api::MergeType type_of_child(const api::MergeType& type, const std::string& step) {
  return step.starts_with("f:") ? type.known_field(std::string_view(step).substr(2)) : type.element();
}

bool put_below(const api::MergeType& type, Json& value, const Field& field, size_t depth) {
  if (depth == field.path.size()) return value = field.to, true;
  const std::string& step = field.path[depth];
  const bool last = depth + 1 == field.path.size(), named = step.starts_with("f:");
  if (!value.is_null() && (named ? !value.is_object() : !value.is_array() || type.form(value) != Form::kKeyed))
    return false;
  const Json& there = child_of(type, value, step);
  Json child = there;
  if ((child.is_null() && !named && !last) || !put_below(type_of_child(type, step), child, field, depth + 1))
    return false;
  if (named) {
    if (!child.is_null()) value[step.substr(2)] = std::move(child);
    else if (value.is_object()) value.erase(step.substr(2));
  } else if (there.is_null()) {
    if (!child.is_null()) value.push_back(std::move(child));
  } else {
    const auto place = static_cast<size_t>(&there - &value[0]);
    if (child.is_null()) value.erase(place);
    else value[place] = std::move(child);
  }
  // An empty list or map is not written; `emptyDir: {}` is.
  if (value.empty() && !(named && type.names(step.substr(2)))) value = nullptr;
  return true;
}

void compare_below(const api::MergeType& type, const Json& before, const Json& after, Path& path, Fields& out) {
  if (before == after) return;
  const Form form = type.form(before.is_null() ? after : before);
  const bool both = !before.is_null() && !after.is_null();
  bool whole = (form != Form::kMap && form != Form::kKeyed) || (both && before.type() != after.type());
  Path steps;
  for (const Json* side : {&before, &after}) {
    if (whole || side->is_null()) continue;
    for (auto it = side->begin(); it != side->end(); ++it) {
      // What has named fields comes and goes as one.
      if (side->is_object() && !both && type.names(it.key())) whole = true;
      std::string step = side->is_object() ? api::field_step(it.key()) : type.step(*it).value_or("");
      if (std::ranges::count(steps, step) == 0) steps.push_back(std::move(step));
    }
  }
  const size_t first = out.size();
  for (const std::string& step : whole ? Path() : steps) {
    path.push_back(step);
    compare_below(type_of_child(type, step), child_of(type, before, step), child_of(type, after, step), path, out);
    path.pop_back();
  }
  if (!whole && form == Form::kKeyed) {  // elements say nothing of their order, which matters
    Json rebuilt = before;
    for (size_t i = first; i < out.size(); ++i) put_below(type, rebuilt, out[i], path.size());
    whole = rebuilt != after;
  }
  if (!whole && out.size() > first) return;
  out.resize(first);
  out.push_back({path, before, after});
}

// What kubectl notes beside a change is no reason to refuse one.
bool is_remark(const Path& path) {
  return path.size() == 3 && path[0] == "f:metadata" &&
         (path[2] == "f:kubectl.kubernetes.io/last-applied-configuration" || path[2] == "f:kubernetes.io/change-cause");
}

std::string short_text(const Json& value) {
  const std::string text = value.is_null() ? "none" : value.dump(-1, ' ', true, Json::error_handler_t::replace);
  return text.size() > 80 ? text.substr(0, 77) + "..." : text;
}

}  // namespace

Fields fields_between(const api::MergeType& type, const Json& before, const Json& after) {
  Fields out;
  Path path;
  compare_below(type, before, after, path, out);
  return out;
}

bool put_field(const api::MergeType& type, Json& object, const Field& field) {
  return put_below(type, object, field, 0);
}

Fields merge_fields(const api::MergeType& type, Json& object, const Fields& fields) {
  Fields conflicts;
  Json merged = object;
  for (const Field& field : fields) {
    const Json* now = &object;
    api::MergeType inner = type;
    for (const std::string& step : field.path) {
      now = &child_of(inner, *now, step);
      inner = type_of_child(inner, step);
    }
    if (*now == field.to || (*now == field.from && put_field(type, merged, field))) continue;
    if (!is_remark(field.path)) conflicts.push_back(field);
  }
  if (conflicts.empty()) object = std::move(merged);
  return conflicts;
}

bool leads_to(const Path& above, const Path& below) {
  return above.size() <= below.size() && std::equal(above.begin(), above.end(), below.begin());
}

std::string path_text(const Path& path) {
  std::string text;
  for (const std::string& step : path) text += api::step_text(step);
  return text;
}

std::string fields_text(const Fields& fields) {
  std::string text;
  for (const Field& field : fields)
    text += (text.empty() ? "" : ", ") + path_text(field.path) + ": " + short_text(field.from) + " -> " +
            short_text(field.to);
  return text;
}

std::string conflict_text(const Fields& fields, const api::Object& object) {
  std::string owners;
  for (const api::ManagedEntry& entry : api::read_managed(object.managed_fields())) {
    const Json owned = json::parse_json(entry.fields).value_or(Json());
    const Json* below = &owned;
    for (const std::string& step : fields[0].path) below = &json::find(*below, step);
    if (!below->is_null()) owners += (owners.empty() ? " by \"" : ", \"") + entry.manager.name + "\"";
  }
  return path_text(fields[0].path) + " was changed meanwhile" + owners +
         (fields.size() > 1 ? ", and " + std::to_string(fields.size() - 1) + " more" : "");
}

bool is_harmless(const Path& path) {
  // Annotations of a domain may mean something to the node: profiles of AppArmor, bandwidth, networks.
  if (path.size() == 3 && path[0] == "f:metadata" && path[1] == "f:annotations")
    return path[2] == "f:kubectl.kubernetes.io/restartedAt" || path[2].find(".io/") == std::string::npos;
  if (path.size() < 4 || path[0] != "f:spec" || (path[1] != "f:containers" && path[1] != "f:initContainers"))
    return false;
  for (const char* step : {"f:image", "f:command", "f:args", "f:env", "f:envFrom", "f:workingDir"})
    if (path[3] == step) return true;
  return false;
}

}  // namespace skerry::onsite
