#include "kube/api/table.h"

#include <cmath>

#include "kube/api/kinds.h"
#include "kube/api/selector.h"
#include "kube/api/table_rows.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

constexpr Column kDefaultColumns[] = {{"Name", "string", "name"}, {"Age"}};

// By a column's path in one object: whoever lists a kind pays for what its author wrote.
constexpr size_t kMaxLookedAt = 10'000;

void default_cells(const Json& object, WallTime now, Json& cells) {
  cells.push_back(name_of(object));
  cells.push_back(age_of(object, now));
}

// A value in a column of the type, as a custom kind declares it; null where it is none.
Json cell_of(std::string_view type, const Json& value, WallTime now) {
  if (value.is_null()) return nullptr;
  if (type == "string") return json::jsonpath_text(value);
  if (type == "integer" && value.is_number_integer()) return value;
  if (type == "integer" && value.is_number() && std::abs(value.get<double>()) < 9e15) return value.get<int64_t>();
  if (type == "number" && value.is_number()) return value.get<double>();
  if (type == "boolean" && value.is_boolean()) return value;
  if (type == "date" && value.is_string()) {
    auto time = parse_rfc3339(value.get_ref<const std::string&>());
    return time ? human_duration(now - *time) : "<invalid>";
  }
  return nullptr;
}

using ColumnPaths = std::vector<json::JsonPath>;

ColumnPaths paths_of_columns(const Table& table) {
  ColumnPaths paths;
  if (table.cells == nullptr)
    for (const Column& column : table.columns) paths.push_back(json::JsonPath::parse(column.path, true).value());
  return paths;
}

void path_cells(const Table& table, const ColumnPaths& paths, const Json& object, WallTime now, Json& cells) {
  for (size_t i = 0; i < paths.size(); ++i) {
    auto found = paths[i].first(object, kMaxLookedAt);
    cells.push_back(found ? cell_of(table.columns[i].type, *found, now) : Json());
  }
}

Json table_start(const Table& kind, const TableOptions& options) {
  Json table = {
      {"kind", "Table"}, {"apiVersion", "meta.k8s.io/" + std::string(options.version)}, {"metadata", Json::object()}};
  table["columnDefinitions"] = options.headers ? Json::array() : Json();
  if (options.headers)
    for (const Column& column : kind.columns)
      table["columnDefinitions"].push_back(
          {{"name", column.name},
           {"type", column.type},
           {"format", column.format},
           {"description", column.description.empty() ? "kubectl's column " + std::string(column.name)
                                                      : std::string(column.description)},
           {"priority", column.priority}});
  table["rows"] = Json::array();
  return table;
}

void add_row(Json& table, const Table& kind, const ColumnPaths& paths, const Object& object, WallTime now,
             const TableOptions& options) {
  Json value = options.include == IncludeObject::kNone ? object.json() : object.json_to_show();
  Json cells = Json::array();
  if (kind.cells != nullptr) kind.cells(value, now, cells);
  else path_cells(kind, paths, value, now, cells);
  Json row = {{"cells", std::move(cells)}};
  Json& included = row["object"];
  if (options.include == IncludeObject::kObject) {
    included = std::move(value);
  } else if (options.include == IncludeObject::kMetadata) {
    included = partial_metadata(Json(), options.version);
    // No copy: with its managedFields it may be most of the object.
    if (json::find(value, "metadata").is_object()) included["metadata"] = std::move(value["metadata"]);
  }
  table["rows"].push_back(std::move(row));
}

}  // namespace

constinit const Table plain_table = {kDefaultColumns, default_cells};

std::string name_of(const Json& object) { return json::str(object, {"metadata", "name"}); }

std::string age_since(const Json& timestamp, WallTime now) {
  auto since = timestamp.is_string() ? parse_rfc3339(timestamp.get_ref<const std::string&>()) : std::nullopt;
  return since ? human_duration(now - *since) : "<unknown>";
}

std::string age_of(const Json& object, WallTime now) {
  return age_since(json::find(object, {"metadata", "creationTimestamp"}), now);
}

std::string or_none(std::string text) { return text.empty() ? "<none>" : text; }

std::string labels_text(const Json& map) {
  std::string text;
  for (const auto& [key, value] : json::object_or_empty(map).items()) {
    if (!text.empty()) text += ",";
    text += key + "=" + (value.is_string() ? value.get<std::string>() : "");
  }
  return or_none(text);
}

std::string selector_text(const Json& label_selector) {
  auto selector = LabelSelector::from_json(label_selector);
  return selector && !selector->matches_nothing() ? or_none(selector->to_string()) : "<none>";
}

namespace {
std::string container_field(const Json& pod_spec, const char* key) {
  std::vector<std::string> values;
  for (const auto& c : json::array_or_empty(json::find(pod_spec, "containers"))) values.push_back(json::str(c, key));
  return join(values, ",");
}
}  // namespace

std::string container_names(const Json& pod_spec) { return container_field(pod_spec, "name"); }
std::string container_images(const Json& pod_spec) { return container_field(pod_spec, "image"); }

Result<IncludeObject> parse_include_object(std::string_view text) {
  if (text.empty() || text == "Metadata") return IncludeObject::kMetadata;
  if (text == "None") return IncludeObject::kNone;
  if (text == "Object") return IncludeObject::kObject;
  return Error(Reason::kBadRequest, "unrecognized includeObject value: \"" + std::string(text) + "\"");
}

Json table_of(const Resource& resource, const Object& object, WallTime now, const TableOptions& options) {
  const Table& kind = *resource.table;
  Json table = table_start(kind, options);
  if (object.meta().revision > 0) table["metadata"]["resourceVersion"] = std::to_string(object.meta().revision);
  add_row(table, kind, paths_of_columns(kind), object, now, options);
  return table;
}

Json table_of_list(const Resource& resource, const List& list, WallTime now, const TableOptions& options) {
  const Table& kind = *resource.table;
  Json table = table_start(kind, options);
  Json& meta = table["metadata"];
  meta["resourceVersion"] = std::to_string(list.revision);
  if (!list.continue_token.empty()) meta["continue"] = list.continue_token;
  if (list.remaining) meta["remainingItemCount"] = *list.remaining;
  const ColumnPaths paths = paths_of_columns(kind);
  for (const auto& object : list.items) add_row(table, kind, paths, *object, now, options);
  return table;
}

Json partial_metadata(const Json& object, std::string_view version) {
  const Json& meta = json::find(object, "metadata");
  return {{"kind", "PartialObjectMetadata"},
          {"apiVersion", "meta.k8s.io/" + std::string(version)},
          {"metadata", meta.is_object() ? meta : Json::object()}};
}

std::string human_duration(std::chrono::nanoseconds duration) {
  int64_t s = std::chrono::duration_cast<seconds>(duration).count();
  if (s < -1) return "<invalid>";
  if (s < 0) return "0s";
  auto two = [](int64_t a, const char* au, int64_t b, const char* bu) {
    std::string text = std::to_string(a) + au;
    return b == 0 ? text : text + std::to_string(b) + bu;
  };
  int64_t minutes = s / 60, hours = s / 3600, days = hours / 24;
  if (s < 120) return std::to_string(s) + "s";
  if (minutes < 10) return two(minutes, "m", s % 60, "s");
  if (minutes < 180) return std::to_string(minutes) + "m";
  if (hours < 8) return two(hours, "h", minutes % 60, "m");
  if (hours < 48) return std::to_string(hours) + "h";
  if (days < 8) return two(days, "d", hours % 24, "h");
  if (days < 365 * 2) return std::to_string(days) + "d";
  if (days < 365 * 8) return two(days / 365, "y", days % 365, "d");
  return std::to_string(days / 365) + "y";
}

}  // namespace skerry::api
