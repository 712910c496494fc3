#include "kube/api/custom_kind.h"

#include <algorithm>

#include "kube/api/catalog.h"
#include "kube/api/decode.h"
#include "kube/api/schema_builder.h"
#include "kube/api/schema_defaults.h"
#include "kube/api/table_rows.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

constexpr VerbMask kAll = 0xff;
constexpr VerbMask kStateVerbs = verb_bit(Verb::kGet) | verb_bit(Verb::kUpdate) | verb_bit(Verb::kPatch);

// A row with all it refers to.
struct CustomRow {
  Resource row{};
  CustomKind kind;
  Table table{};
  SchemaMemory memory;
};

// All that a definition makes: rows refer to one another.
struct CustomRows {
  std::vector<std::unique_ptr<CustomRow>> rows;
  std::vector<const Resource*> versions;
  Json webhook;
};

std::span<const std::string_view> texts(Arena& arena, const Json& list) {
  std::vector<std::string_view> out;
  for (const Json& v : json::array_or_empty(list))
    if (v.is_string()) out.push_back(arena.copy(std::string_view(v.get_ref<const std::string&>())));
  return arena.copy(out);
}

Status add_columns(CustomRow& made, const Json& version) {
  Arena& arena = made.memory.arena;
  static const Json kAge = Json::array({{{"name", "Age"},
                                         {"type", "date"},
                                         {"jsonPath", ".metadata.creationTimestamp"},
                                         {"description", "how long ago the object was made"}}});
  const Json& given = json::array_or_empty(json::find(version, "additionalPrinterColumns"));
  const Json& columns = given.empty() ? kAge : given;
  std::vector<Column> out;
  auto add = [&](Column column, const std::string& path) -> Status {
    column.path = arena.copy("{" + path + "}");
    TRY(json::JsonPath::parse(column.path));
    out.push_back(column);
    return {};
  };
  TRY(add(kName, ".metadata.name"));
  for (const Json& c : columns) {
    const std::string path = json::str(c, "jsonPath"), description = json::str(c, "description");
    Column column;
    column.name = arena.copy(json::str(c, "name"));
    column.type = arena.copy(json::str(c, "type"));
    column.format = arena.copy(json::str(c, "format"));
    column.priority = static_cast<int>(json::integer(c, "priority"));
    column.description = arena.copy(
        description.empty() ? "Custom resource definition column (in JSONPath format): " + path : description);
    // Kubernetes accepts a path that it cannot parse, and shows the columns before it.
    if (!add(column, path)) break;
  }
  made.table = {arena.copy(out), nullptr};
  return {};
}

void add_subresources(CustomRow& made, const Json& version) {
  Arena& arena = made.memory.arena;
  Resource& row = made.row;
  const Json& given = json::find(version, "subresources");
  std::vector<Subresource> out;
  if (const Json& scale = json::find(given, "scale"); scale.is_object()) {
    made.kind.spec_replicas = arena.copy(json::str(scale, "specReplicasPath"));
    made.kind.status_replicas = arena.copy(json::str(scale, "statusReplicasPath"));
    made.kind.selector = arena.copy(json::str(scale, "labelSelectorPath"));
    out.push_back({"scale", "autoscaling", "v1", "Scale", find_schema("autoscaling/v1.Scale"), kStateVerbs, ""});
  }
  row.has_status = json::find(given, "status").is_object();
  if (row.has_status) out.push_back({"status", row.group, row.version, row.kind, row.schema, kStateVerbs, ""});
  row.subresources = arena.copy(out);
}

// In Kubernetes' words, where the definition has none of its own.
std::string deprecation_of(const Resource& row, const Json& version, const Json& versions) {
  if (!json::boolean(version, "deprecated")) return "";
  if (std::string own = json::str(version, "deprecationWarning"); !own.empty()) return own;
  std::string better;
  for (const Json& v : json::array_or_empty(versions))
    if (std::string name = json::str(v, "name"); json::boolean(v, "served") && !json::boolean(v, "deprecated") &&
                                                 is_preferred_version(name, better.empty() ? row.version : better))
      better = std::move(name);
  const std::string group(row.group), kind(row.kind);
  std::string text = group + "/" + std::string(row.version) + " " + kind + " is deprecated";
  return better.empty() ? text : text + "; use " + group + "/" + better + " " + kind;
}

Result<std::unique_ptr<CustomRow>> row_of_version(const ObjectPtr& definition, int64_t since, const Json& crd,
                                                  const Json& version) {
  auto made = std::make_unique<CustomRow>();
  Arena& arena = made->memory.arena;
  Resource& row = made->row;
  const Json& spec = json::find(crd, "spec");
  const Json& accepted = json::find(crd, {"status", "acceptedNames"});
  const Json& names = json::str(accepted, "plural").empty() ? json::find(spec, "names") : accepted;
  *made->kind.definition.lock() = definition;
  made->kind.since = since;
  row.group = arena.copy(json::str(spec, "group"));
  row.version = arena.copy(json::str(version, "name"));
  row.plural = arena.copy(json::str(names, "plural"));
  row.singular = arena.copy(json::str(names, "singular"));
  row.kind = arena.copy(json::str(names, "kind"));
  row.list_kind = arena.copy(json::str(names, "listKind"));
  row.namespaced = json::str(spec, "scope") == "Namespaced";
  row.stored = row.acted_on = true;
  row.custom = &made->kind;
  row.verbs = definition->meta().deleting ? kAll & ~verb_bit(Verb::kCreate) : kAll;
  row.short_names = texts(arena, json::find(names, "shortNames"));
  row.categories = texts(arena, json::find(names, "categories"));
  std::vector<std::string_view> fields;
  for (const Json& f : json::array_or_empty(json::find(version, "selectableFields")))
    if (std::string path = json::str(f, "jsonPath"); path.starts_with('.'))
      fields.push_back(arena.copy(path.substr(1)));
  row.selectable_fields = arena.copy(fields);
  const Json& schema = json::find(version, {"schema", "openAPIV3Schema"});
  row.schema = TRY(build_schema(schema, made->memory));
  for (const Json& v : json::array_or_empty(json::find(spec, "versions")))
    if (json::boolean(v, "storage")) row.storage_version = arena.copy(json::str(v, "name"));
  row.traits = kCountsGeneration | kNeedsRevision;
  made->kind.deprecation = arena.copy(deprecation_of(row, version, json::find(spec, "versions")));
  add_subresources(*made, version);
  TRY(add_columns(*made, version));
  row.table = &made->table;
  return made;
}

}  // namespace

Result<std::vector<ResourcePtr>> rows_of_definition(const ObjectPtr& definition, int64_t since) {
  const Json crd = definition->json();
  const Json& has_stored = json::array_or_empty(json::find(crd, {"status", "storedVersions"}));
  const auto all = std::make_shared<CustomRows>();
  std::vector<ResourcePtr> served;
  const Resource* stored = nullptr;
  for (const Json& version : json::array_or_empty(json::find(crd, {"spec", "versions"}))) {
    const bool is_served = json::boolean(version, "served"), is_stored = json::boolean(version, "storage");
    const bool was_stored = std::ranges::find(has_stored, json::find(version, "name")) != has_stored.end();
    // Any other version matters only to the field managers that have written in it.
    auto made = row_of_version(definition, since, crd, version);
    if (!made && !is_served && !is_stored && !was_stored) continue;
    all->rows.push_back(TRY(std::move(made)));
    const Resource* row = &all->rows.back()->row;
    all->versions.push_back(row);
    if (is_stored) stored = row;
    if (is_served) served.emplace_back(all, row);
  }
  // The objects of a definition that is being deleted can only be deleted through a version that is served.
  if (served.empty() && stored != nullptr && definition->meta().deleting) served.emplace_back(all, stored);
  if (json::str(crd, {"spec", "conversion", "strategy"}) == "Webhook")
    all->webhook = json::find(crd, {"spec", "conversion", "webhook"});
  for (const auto& made : all->rows) {
    made->kind.versions = all->versions;
    if (&made->row != stored) made->kind.stored = stored;
    if (all->webhook.is_object()) made->kind.webhook = &all->webhook;
  }
  return served;
}

const SchemaRules& rules_of(const Resource& row) {
  std::call_once(row.custom->rules_compiled, [&] {
    std::vector<ErrorCause> faults;  // of rules that an older server took: those are left out
    row.custom->rules = SchemaRules::compile(*row.schema, "", faults);
  });
  return row.custom->rules;
}

const Resource* row_in_version(const Resource& row, std::string_view api_version) {
  for (const Resource* version : row.custom->versions)
    if (version->api_version() == api_version) return version;
  return nullptr;
}

void bring_into_form(const Resource& row, Json& object, bool defaults) {
  std::vector<std::string> nobody_reads;
  // Of a custom kind decoding refuses nothing but metadata that is none, and what is stored has been decoded.
  (void)decode(*row.schema, row.version, row.kind, object, FieldValidation::kIgnore, nobody_reads).has_value();
  if (defaults) (void)set_schema_defaults(*row.schema, object).has_value();  // what there is no room for is left out
}

const Json& at_path(const Json& object, std::string_view path) {
  const Json* at = &object;
  for (std::string_view step : split(path.starts_with('.') ? path.substr(1) : path, '.')) at = &json::find(*at, step);
  return *at;
}

void set_at_path(Json& object, std::string_view path, Json value) {
  Json* at = &object;
  for (std::string_view step : split(path.starts_with('.') ? path.substr(1) : path, '.')) {
    if (!at->is_object()) *at = Json::object();
    at = &(*at)[std::string(step)];
  }
  *at = std::move(value);
}

}  // namespace skerry::api
