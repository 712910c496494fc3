#include "delivery/helm/values.h"

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/base/user_text.h"
#include "lib/json/documents.h"
#include "lib/json/extent.h"

namespace skerry::helm {
namespace {

constexpr int64_t kLargestSetIndex = 1000;

// "a.b.c"; invalid where it is missing.
Value value_at(Heap& heap, Value at, std::string_view path) {
  for (std::string_view key : split_text(heap, path, ".")) {
    const Value* found = at.is_map() ? at.find(key) : nullptr;
    if (found == nullptr) return {};
    at = *found;
  }
  return at;
}

// Adds what `values` lacks. A null in it removes a default, and is used up by that unless it is to be kept for
// defaults that come later: those of the subcharts.
void fill_in(const Value& values, const Value& defaults, bool keep_nulls, std::span<const Part* const> children = {},
             int depth = 0) {
  for (const auto& [key, value] : defaults.entries()) {
    if (!values.heap().descend(depth)) return;
    const Value* given = values.find(key);
    if (given == nullptr) values.set(key, value);
    else if (given->is_nil() && !keep_nulls) values.erase(key);
    else if (given->is_map() && value.is_map())
      fill_in(*given, value, keep_nulls || std::ranges::count(children, key, &Part::name) > 0, {}, depth + 1);
  }
}

Result<void> coalesce_part(Rendering& rendering, const Part& part, const Value& values, bool imports);

// "import-values": defaults of a subchart become defaults of its parent, where that has none.
Result<void> import_defaults(Rendering& rendering, const Part& part, const Value& defaults) {
  Heap& heap = rendering.heap;
  Value all;
  for (const Part* child : part.children) {
    if (rendering.disabled.contains(child)) continue;
    for (const Json& rule : json::list_of(child->dependency, "import-values")) {
      if (!all.valid()) TRY(coalesce_part(rendering, part, all = heap.map(), false));
      const std::string from = rule.is_string() ? "exports." + rule.get<std::string>() : json::str(rule, "child");
      const std::string to = json::str(rule, "parent");
      Value imported = value_at(heap, all, child->name + "." + from).deep_copy();
      if (!imported.is_map()) continue;
      for (auto keys = split_text(heap, to, "."); !keys.empty() && heap.work(1); keys.pop_back()) {
        if (keys.back().empty()) continue;
        const Value inner = std::exchange(imported, heap.map());
        imported.set(std::string(keys.back()), inner);
      }
      fill_in(defaults, imported, true);
    }
  }
  return {};
}

Result<void> coalesce_part(Rendering& rendering, const Part& part, const Value& values, bool imports) {
  Heap& heap = rendering.heap;
  const Value defaults = heap.view(part.values, Numbers::kAsTyped);
  if (imports) TRY(import_defaults(rendering, part, defaults));
  // At the top level, Helm lets a default that is null use up a given null.
  for (const std::string& key : part.null_defaults)
    if (const Value* given = values.find(key); heap.work(1) && given != nullptr && given->is_nil()) values.erase(key);
  fill_in(values, defaults, false, part.children);
  for (const Part* child : part.children) {
    if (rendering.disabled.contains(child)) continue;
    const Value* given = values.find(child->name);
    const Value below = given == nullptr || given->is_nil() ? heap.map() : *given;
    if (!below.is_map()) return chart_error("type mismatch on " + child->name + ": the values of a subchart are a map");
    values.set(child->name, below);
    const Value above = value_at(heap, values, "global"), own = value_at(heap, below, "global");
    const Value global = above.is_map() ? above.deep_copy() : heap.map();
    if (own.is_map()) fill_in(global, own, true);
    below.set("global", global);
    TRY(coalesce_part(rendering, *child, below, true));
  }
  if (heap.exhausted()) return over_budget();
  return {};
}

// The first condition that is a boolean decides; else it is on unless its tags that are set are all false.
// As in Helm, a space after a comma is part of the path.
bool is_enabled(Heap& heap, const Json& dependency, const Value& values, const Value& tags) {
  const std::string conditions = json::str(dependency, "condition");
  for (std::string_view path : split_text(heap, trim(conditions), ","))
    if (const Value value = value_at(heap, values, path); value.kind() == Value::Kind::kBool) return value.flag();
  bool enabled = true;
  for (const std::string& tag : json::strings(json::find(dependency, "tags"))) {
    const Value* value = tags.is_map() ? tags.find(tag) : nullptr;
    if (value == nullptr || value->kind() != Value::Kind::kBool) continue;
    if (value->flag()) return true;
    enabled = false;
  }
  return enabled;
}

// Helm looks at no condition below a chart that lists no dependencies.
void find_disabled(Rendering& rendering, const Part& part, const Value& values, const Value& tags_above) {
  Heap& heap = rendering.heap;
  const bool is_off = rendering.disabled.contains(&part);
  if (!is_off && json::find(part.metadata, "dependencies").is_null()) return;
  const Value tags = tags_above.is_map() ? tags_above.deep_copy() : heap.map();
  if (const Json& own = json::find(part.values, "tags"); own.is_object() && &part != &rendering.chart.parts[0])
    fill_in(tags, heap.view(own, Numbers::kAsTyped), false);
  for (const Part* child : part.children) {
    if (is_off || !is_enabled(heap, child->dependency, values, tags)) rendering.disabled.insert(child);
    const Value* below = values.is_map() ? values.find(child->name) : nullptr;
    find_disabled(rendering, *child, below != nullptr ? *below : Value(), tags);
  }
}

// Returns `value` with an int64 at the place of the one leaf of `path`, if it has a whole number there.
Value with_int64_at(const Value& value, const Json& path) {
  if (!path.is_structured()) return value.is_whole() ? Value::int64(value.integer()) : value;
  if (path.is_array() && value.is_list() && path.size() <= value.size()) {
    Items items = value.items();
    items[path.size() - 1] = with_int64_at(items[path.size() - 1], path.back());
    return value.heap().list(std::move(items));
  }
  if (path.is_object() && value.is_map())
    if (const Value* inner = value.find(path.begin().key()))
      value.set(path.begin().key(), with_int64_at(*inner, path.front()));
  return value;
}

Value given_values(Rendering& rendering) {
  Value values = rendering.heap.view(json::object_or_empty(rendering.release.values), Numbers::kAsTyped);
  for (const std::string& text : rendering.release.integer_values)
    if (Json path; !rendering.heap.exhausted() && set_value(path, text, true)) values = with_int64_at(values, path);
  return values;
}

Result<Value> value_of_path(const Call& c, bool table) {
  Value found = value_at(c.heap, c.receiver, c.text(0));
  if (!found.valid() || found.is_map() != table)
    return chart_error(in_quotes(c.text(0)) + (table ? " is not a table" : " is not a value"));
  return found;
}

constexpr Function kValuesMethods[] = {
    {"AsMap", "", GIVES(c.receiver)},
    {"YAML", "", GIVES(to_yaml(c.heap, c.receiver) + "\n")},
    {"Table", "s", GIVES(value_of_path(c, true))},
    {"PathValue", "s", GIVES(value_of_path(c, false))},
};

}  // namespace

constinit const NamedType kValuesType{.name = "map[string]interface {}", .method = [](std::string_view name) {
                                        return find_function(kValuesMethods, name);
                                      }};

Result<Value> release_values(Rendering& rendering) {
  const Part& top = rendering.chart.parts[0];
  Value values = given_values(rendering);
  TRY(coalesce_part(rendering, top, values, true));
  find_disabled(rendering, top, values, value_at(rendering.heap, values, "tags"));
  if (rendering.disabled.empty()) return values;
  values = given_values(rendering);
  TRY(coalesce_part(rendering, top, values, true));
  return values;
}

Result<Json> parse_values(std::string_view text) {
  Json values = Json::object();
  size_t count = 0;
  TRY(json::read_documents(text, [&](const Json& document, int line) -> Status {
    if (!document.is_object()) return error_at_line(static_cast<size_t>(line), "values must be a map");
    count += json::extent_of(document).values;
    if (count > json::kMaxBodyValues) return json::too_many_values(json::kMaxBodyValues);
    merge_values(values, document);
    return {};
  }));
  return values;
}

void merge_values(Json& values, const Json& over) {
  if (!values.is_object()) values = Json::object();
  for (const auto& [key, value] : json::object_or_empty(over).items()) {
    if (value.is_object()) merge_values(values[key], value);
    else values[key] = value;
  }
}

Result<void> set_value(Json& values, std::string_view path, Json value) {
  const Error malformed = chart_error(in_quotes(path) + " is no path like a.b[0].c");
  Json* at = &values;
  for (int depth = 0; depth == 0 || !path.empty(); ++depth) {
    if (depth > 30) return malformed;
    if (depth > 0 && path[0] == '[') {
      const size_t end = path.find(']');
      const int64_t index = parse_int(path.substr(1, end - 1)).value_or(-1);
      if (end == path.npos || index < 0 || index > kLargestSetIndex) return malformed;
      if (!at->is_array()) *at = Json::array();
      at = &(*at)[static_cast<size_t>(index)];
      path.remove_prefix(end + 1);
      continue;
    }
    if (depth > 0 && path[0] != '.') return malformed;
    std::string key;
    for (path.remove_prefix(depth > 0); !path.empty() && path[0] != '.' && path[0] != '['; path.remove_prefix(1)) {
      if (path[0] == '\\' && path.size() > 1) path.remove_prefix(1);
      key += path[0];
    }
    if (key.empty()) return malformed;
    if (!at->is_object()) *at = Json::object();
    at = &(*at)[key];
  }
  *at = std::move(value);
  return {};
}

Json parse_set_value(std::string_view text, bool as_string) {
  const bool is_list = text.starts_with('{') && text.ends_with('}');
  if (is_list) text = text.substr(1, text.size() - 2);
  std::vector<std::string> items(1);
  for (size_t i = 0; i < text.size(); ++i) {
    if (is_list && text[i] == ',') items.emplace_back();
    else items.back() += text[i] == '\\' && i + 1 < text.size() ? text[++i] : text[i];
  }
  const auto typed = [&](const std::string& item) -> Json {
    if (as_string) return item;
    const std::string word = to_lower(item);
    if (word == "null") return nullptr;
    if (word == "true" || word == "false") return word == "true";
    if (const auto number = parse_int(item); number && (item == "0" || !item.starts_with('0'))) return *number;
    return item;
  };
  if (!is_list) return typed(items[0]);
  Json list = Json::array();
  for (const std::string& item : items) list.push_back(typed(item));
  return list;
}

}  // namespace skerry::helm
