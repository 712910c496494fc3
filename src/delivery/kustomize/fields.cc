#include "delivery/kustomize/fields.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <span>

#include "delivery/kustomize/bad.h"
#include "lib/base/strings.h"

namespace skerry::kustomize {
namespace {

enum class FieldType : uint8_t { kString, kBool, kInt, kStrings, kStringMap, kObject, kObjects, kAny };

struct Shape;
struct Member {
  std::string_view name;
  FieldType type = FieldType::kString;
  const Shape* shape = nullptr;  // of kObject and kObjects
};
struct Shape {
  std::string_view go_name;  // for messages
  std::span<const Member> members;
};

constexpr Member kFieldSpecMembers[] = {{"group"}, {"version"}, {"kind"}, {"path"}, {"create", FieldType::kBool}};
constexpr Shape kFieldSpec{"types.FieldSpec", kFieldSpecMembers};
constexpr Member kMetadataMembers[] = {
    {"name"}, {"namespace"}, {"labels", FieldType::kStringMap}, {"annotations", FieldType::kStringMap}};
constexpr Shape kMetadata{"types.ObjectMeta", kMetadataMembers};
constexpr Member kLabelMembers[] = {{"pairs", FieldType::kStringMap},
                                    {"includeSelectors", FieldType::kBool},
                                    {"includeTemplates", FieldType::kBool},
                                    {"fields", FieldType::kObjects, &kFieldSpec}};
constexpr Shape kLabel{"types.Label", kLabelMembers};
constexpr Member kSelectorMembers[] = {
    {"group"}, {"version"}, {"kind"}, {"name"}, {"namespace"}, {"annotationSelector"}, {"labelSelector"}};
constexpr Shape kSelector{"types.Selector", kSelectorMembers};
constexpr Member kPatchOptionMembers[] = {{"allowNameChange", FieldType::kBool}, {"allowKindChange", FieldType::kBool}};
constexpr Shape kPatchOptions{"types.PatchArgs", kPatchOptionMembers};
constexpr Member kPatchMembers[] = {
    {"path"}, {"patch"}, {"target", FieldType::kObject, &kSelector}, {"options", FieldType::kObject, &kPatchOptions}};
constexpr Shape kPatch{"types.Patch", kPatchMembers};
constexpr Member kImageMembers[] = {{"name"}, {"newName"}, {"tagSuffix"}, {"newTag"}, {"digest"}};
constexpr Shape kImage{"types.Image", kImageMembers};
constexpr Member kFieldOptionMembers[] = {
    {"delimiter"}, {"index", FieldType::kInt}, {"encoding"}, {"create", FieldType::kBool}};
constexpr Shape kFieldOptions{"types.FieldOptions", kFieldOptionMembers};
constexpr Member kSourceMembers[] = {{"group"},
                                     {"version"},
                                     {"kind"},
                                     {"name"},
                                     {"namespace"},
                                     {"fieldPath"},
                                     {"options", FieldType::kObject, &kFieldOptions}};
constexpr Shape kSource{"types.SourceSelector", kSourceMembers};
constexpr Member kTargetMembers[] = {{"select", FieldType::kObject, &kSelector},
                                     {"reject", FieldType::kObjects, &kSelector},
                                     {"fieldPaths", FieldType::kStrings},
                                     {"options", FieldType::kObject, &kFieldOptions}};
constexpr Shape kTarget{"types.TargetSelector", kTargetMembers};
constexpr Member kReplacementMembers[] = {
    {"path"}, {"source", FieldType::kObject, &kSource}, {"sourceValue"}, {"targets", FieldType::kObjects, &kTarget}};
constexpr Shape kReplacement{"types.ReplacementField", kReplacementMembers};
constexpr Member kReplicaMembers[] = {{"name"}, {"count", FieldType::kInt}};
constexpr Shape kReplica{"types.Replica", kReplicaMembers};
constexpr Member kObjRefMembers[] = {{"apiVersion"}, {"group"}, {"version"}, {"kind"}, {"name"}, {"namespace"}};
constexpr Shape kObjRef{"types.Target", kObjRefMembers};
constexpr Member kFieldRefMembers[] = {{"fieldPath"}};
constexpr Shape kFieldRef{"types.FieldSelector", kFieldRefMembers};
constexpr Member kVarMembers[] = {
    {"name"}, {"objref", FieldType::kObject, &kObjRef}, {"fieldref", FieldType::kObject, &kFieldRef}};
constexpr Shape kVar{"types.Var", kVarMembers};
constexpr Member kLegacySortMembers[] = {{"orderFirst", FieldType::kStrings}, {"orderLast", FieldType::kStrings}};
constexpr Shape kLegacySort{"types.LegacySortOptions", kLegacySortMembers};
constexpr Member kSortMembers[] = {{"order"}, {"legacySortOptions", FieldType::kObject, &kLegacySort}};
constexpr Shape kSort{"types.SortOptions", kSortMembers};
constexpr Member kOptionMembers[] = {{"labels", FieldType::kStringMap},
                                     {"annotations", FieldType::kStringMap},
                                     {"disableNameSuffixHash", FieldType::kBool},
                                     {"immutable", FieldType::kBool}};
constexpr Shape kGeneratorOptions{"types.GeneratorOptions", kOptionMembers};
constexpr Member kConfigMapMembers[] = {{"namespace"},
                                        {"name"},
                                        {"behavior"},
                                        {"literals", FieldType::kStrings},
                                        {"files", FieldType::kStrings},
                                        {"envs", FieldType::kStrings},
                                        {"env"},
                                        {"options", FieldType::kObject, &kGeneratorOptions}};
constexpr Shape kConfigMap{"types.ConfigMapArgs", kConfigMapMembers};
constexpr Member kSecretMembers[] = {{"namespace"},
                                     {"name"},
                                     {"behavior"},
                                     {"literals", FieldType::kStrings},
                                     {"files", FieldType::kStrings},
                                     {"envs", FieldType::kStrings},
                                     {"env"},
                                     {"options", FieldType::kObject, &kGeneratorOptions},
                                     {"type"}};
constexpr Shape kSecret{"types.SecretArgs", kSecretMembers};

// The last two are those of `helmGlobals`. The plugin HelmChartInflationGenerator has all.
constexpr Member kChartMembers[] = {{"name"},
                                    {"version"},
                                    {"repo"},
                                    {"releaseName"},
                                    {"namespace"},
                                    {"additionalValuesFiles", FieldType::kStrings},
                                    {"valuesFile"},
                                    {"valuesInline", FieldType::kAny},
                                    {"valuesMerge"},
                                    {"includeCRDs", FieldType::kBool},
                                    {"skipHooks", FieldType::kBool},
                                    {"apiVersions", FieldType::kStrings},
                                    {"kubeVersion"},
                                    {"nameTemplate"},
                                    {"skipTests", FieldType::kBool},
                                    {"debug", FieldType::kBool},
                                    {"devel", FieldType::kBool},
                                    {"chartHome"},
                                    {"configHome"}};
constexpr Shape kChart{"types.HelmChart", std::span(kChartMembers).first(std::size(kChartMembers) - 2)};
constexpr Shape kChartGlobals{"types.HelmGlobals", std::span(kChartMembers).last(2)};
constexpr Shape kChartPlugin{"", kChartMembers};
constexpr Member kLegacyChartMembers[] = {{"chartName"},
                                          {"chartVersion"},
                                          {"chartRepoUrl"},
                                          {"chartHome"},
                                          {"chartRepoName"},
                                          {"helmBin"},
                                          {"helmHome"},
                                          {"values"},
                                          {"valuesLocal", FieldType::kAny},
                                          {"valuesMerge"},
                                          {"releaseName"},
                                          {"releaseNamespace"},
                                          {"extraArgs", FieldType::kStrings}};
constexpr Shape kLegacyChart{"types.HelmChartArgs", kLegacyChartMembers};

constexpr Member kKustomizationMembers[] = {{"apiVersion"},
                                            {"kind"},
                                            {"metadata", FieldType::kObject, &kMetadata},
                                            {"openapi", FieldType::kStringMap},
                                            {"namePrefix"},
                                            {"nameSuffix"},
                                            {"namespace"},
                                            {"commonLabels", FieldType::kStringMap},
                                            {"labels", FieldType::kObjects, &kLabel},
                                            {"commonAnnotations", FieldType::kStringMap},
                                            {"patchesStrategicMerge", FieldType::kStrings},
                                            {"patchesJson6902", FieldType::kObjects, &kPatch},
                                            {"patches", FieldType::kObjects, &kPatch},
                                            {"images", FieldType::kObjects, &kImage},
                                            {"imageTags", FieldType::kObjects, &kImage},
                                            {"replacements", FieldType::kObjects, &kReplacement},
                                            {"replicas", FieldType::kObjects, &kReplica},
                                            {"vars", FieldType::kObjects, &kVar},
                                            {"sortOptions", FieldType::kObject, &kSort},
                                            {"resources", FieldType::kStrings},
                                            {"components", FieldType::kStrings},
                                            {"crds", FieldType::kStrings},
                                            {"bases", FieldType::kStrings},
                                            {"configMapGenerator", FieldType::kObjects, &kConfigMap},
                                            {"secretGenerator", FieldType::kObjects, &kSecret},
                                            {"helmGlobals", FieldType::kObject, &kChartGlobals},
                                            {"helmCharts", FieldType::kObjects, &kChart},
                                            {"helmChartInflationGenerator", FieldType::kObjects, &kLegacyChart},
                                            {"generatorOptions", FieldType::kObject, &kGeneratorOptions},
                                            {"configurations", FieldType::kStrings},
                                            {"generators", FieldType::kStrings},
                                            {"transformers", FieldType::kStrings},
                                            {"validators", FieldType::kStrings},
                                            {"buildMetadata", FieldType::kStrings}};
constexpr Shape kKustomization{"types.Kustomization", kKustomizationMembers};

constexpr Member kValueTargetMembers[] = {
    {"selector", FieldType::kObject, &kSelector}, {"fieldPath"}, {"filePathPosition", FieldType::kInt}};
constexpr Shape kValueTarget{"builtins.Target", kValueTargetMembers};
constexpr Member kAccountMembers[] = {{"name"}, {"namespace"}, {"projectId"}};
constexpr Shape kAccount{"types.ServiceAccount", kAccountMembers};
constexpr Member kPluginOptionMembers[] = {
    {"labels", FieldType::kStringMap},           {"annotations", FieldType::kStringMap},
    {"disableNameSuffixHash", FieldType::kBool}, {"immutable", FieldType::kBool},
    {"allowNameChange", FieldType::kBool},       {"allowKindChange", FieldType::kBool}};
constexpr Shape kPluginOptions{"", kPluginOptionMembers};
// Those of all built-in plugins together.
constexpr Member kPluginMembers[] = {{"fieldSpecs", FieldType::kObjects, &kFieldSpec},
                                     {"labels", FieldType::kStringMap},
                                     {"annotations", FieldType::kStringMap},
                                     {"unsetOnly", FieldType::kBool},
                                     {"setRoleBindingSubjects"},
                                     {"prefix"},
                                     {"suffix"},
                                     {"imageTag", FieldType::kObject, &kImage},
                                     {"replica", FieldType::kObject, &kReplica},
                                     {"path"},
                                     {"patch"},
                                     {"jsonOp"},
                                     {"target", FieldType::kObject, &kSelector},
                                     {"options", FieldType::kObject, &kPluginOptions},
                                     {"paths", FieldType::kStrings},
                                     {"patches"},
                                     {"replacements", FieldType::kObjects, &kReplacement},
                                     {"sortOptions", FieldType::kObject, &kSort},
                                     {"value"},
                                     {"targets", FieldType::kObjects, &kValueTarget},
                                     {"targetFilePath"},
                                     {"name"},
                                     {"namespace"},
                                     {"behavior"},
                                     {"type"},
                                     {"literals", FieldType::kStrings},
                                     {"files", FieldType::kStrings},
                                     {"envs", FieldType::kStrings},
                                     {"cloud"},
                                     {"kubernetesService", FieldType::kObject, &kAccount},
                                     {"serviceAccount", FieldType::kObject, &kAccount}};
constexpr Shape kPlugin{"", kPluginMembers};

constexpr Member kNameReferenceMembers[] = {
    {"group"}, {"version"}, {"kind"}, {"fieldSpecs", FieldType::kObjects, &kFieldSpec}};
constexpr Shape kNameReference{"", kNameReferenceMembers};
constexpr Member kTransformerConfigMembers[] = {{"namePrefix", FieldType::kObjects, &kFieldSpec},
                                                {"nameSuffix", FieldType::kObjects, &kFieldSpec},
                                                {"namespace", FieldType::kObjects, &kFieldSpec},
                                                {"commonLabels", FieldType::kObjects, &kFieldSpec},
                                                {"labels", FieldType::kObjects, &kFieldSpec},
                                                {"templateLabels", FieldType::kObjects, &kFieldSpec},
                                                {"commonAnnotations", FieldType::kObjects, &kFieldSpec},
                                                {"varReference", FieldType::kObjects, &kFieldSpec},
                                                {"images", FieldType::kObjects, &kFieldSpec},
                                                {"replicas", FieldType::kObjects, &kFieldSpec},
                                                {"nameReference", FieldType::kObjects, &kNameReference}};
constexpr Shape kTransformerConfig{"", kTransformerConfigMembers};

std::string_view json_kind(const Json& j) {
  if (j.is_string()) return "string";
  if (j.is_boolean()) return "bool";
  if (j.is_number()) return "number";
  return j.is_array() ? "array" : "object";
}

std::string go_type(const Member& m) {
  switch (m.type) {
    case FieldType::kString:
      return "string";
    case FieldType::kBool:
      return "bool";
    case FieldType::kInt:
      return "int";
    case FieldType::kStrings:
      return "[]string";
    case FieldType::kStringMap:
      return "map[string]string";
    case FieldType::kObject:
      return std::string(m.shape->go_name);
    case FieldType::kObjects:
      return "[]" + std::string(m.shape->go_name);
    case FieldType::kAny:
      return "";
  }
  return "";
}

Error mismatch(const Json& value, const std::string& path, const std::string& type) {
  bool item = path.find_first_not_of("0123456789", path.rfind('.') + 1) == std::string::npos;
  return bad("json: cannot unmarshal " + std::string(json_kind(value)) + " into " + (item ? "" : "Go struct field ") +
             "Kustomization." + path + " of type " + type);
}

Status check(const Json& object, const Shape& shape, const std::string& prefix);

Status check_member(const Json& value, const Member& m, const std::string& path) {
  if (value.is_null() || m.type == FieldType::kAny) return {};
  auto all = [&](bool right_kind, bool (*right)(const Json&), const std::string& of) -> Status {
    if (!right_kind) return mismatch(value, path, go_type(m));
    for (const auto& [key, item] : value.items())
      if (!item.is_null() && !right(item)) return mismatch(item, path + "." + key, of);
    return {};
  };
  auto is_string = [](const Json& j) { return j.is_string(); };
  auto is_object = [](const Json& j) { return j.is_object(); };
  switch (m.type) {
    case FieldType::kString:
      return value.is_string() ? Status() : mismatch(value, path, "string");
    case FieldType::kBool:
      return value.is_boolean() ? Status() : mismatch(value, path, "bool");
    case FieldType::kInt:
      return value.is_number_integer() ? Status() : mismatch(value, path, path.ends_with(".count") ? "int64" : "int");
    case FieldType::kStrings:
      return all(value.is_array(), is_string, "string");
    case FieldType::kStringMap:
      return all(value.is_object(), is_string, "string");
    case FieldType::kObject:
      return value.is_object() ? check(value, *m.shape, path + ".") : mismatch(value, path, go_type(m));
    case FieldType::kObjects:
      TRY(all(value.is_array(), is_object, std::string(m.shape->go_name)));
      for (size_t i = 0; i < value.size(); ++i)
        if (value[i].is_object()) TRY(check(value[i], *m.shape, path + "." + std::to_string(i) + "."));
      return {};
    case FieldType::kAny:
      return {};
  }
  return {};
}

Status check(const Json& object, const Shape& shape, const std::string& prefix) {
  for (const auto& [name, value] : object.items()) {
    const Member* member = nullptr;
    for (const auto& m : shape.members)
      if (m.name == name) member = &m;
    if (member == nullptr) return bad("json: unknown field \"" + name + "\"");
    TRY(check_member(value, *member, prefix + name));
  }
  return {};
}

// sigs.k8s.io/yaml prints a fraction with single precision.
void coerce_to_string(Json& value, bool single_precision) {
  if (value.is_number_float() && single_precision) {
    std::array<char, 32> text{};
    const auto number = static_cast<float>(value.get<double>());
    value = std::string(text.data(), std::to_chars(text.begin(), text.end(), number, std::chars_format::general).ptr);
  } else if (value.is_number() || value.is_boolean()) {
    value = json::dump(value);
  }
}

// Renames the fields of `object` and of the objects in it. `convert` also turns other scalars into strings. With
// `unknown`, it reads the object as Flux does: it converts the values of maps too, and moves unknown names there.
void respell(Json& object, const Shape& shape, bool convert, std::vector<std::string>* unknown = nullptr) {
  if (!object.is_object()) return;
  const bool as_flux = unknown != nullptr;
  Json out = Json::object();
  for (auto& [name, value] : object.items()) {
    const std::string lower = to_lower(name);
    const auto member = std::ranges::find_if(shape.members, [&](const Member& m) { return to_lower(m.name) == lower; });
    if (member == shape.members.end()) {
      if (as_flux) unknown->push_back(name);
      else out[name] = std::move(value);
      continue;
    }
    if (member->type == FieldType::kObject) respell(value, *member->shape, convert, unknown);
    if (member->type == FieldType::kString && convert) coerce_to_string(value, as_flux);
    if (member->type == FieldType::kObjects && value.is_array())
      for (Json& item : value) respell(item, *member->shape, convert, unknown);
    if ((member->type == FieldType::kStrings && value.is_array() && convert) ||
        (member->type == FieldType::kStringMap && value.is_object() && as_flux))
      for (Json& item : value) coerce_to_string(item, as_flux);
    out[std::string(member->name)] = std::move(value);
  }
  object = std::move(out);
}

}  // namespace

Status normalize_kustomization(Json& fields) {
  if (!fields.is_object())
    return bad("json: cannot unmarshal " + std::string(json_kind(fields)) +
               " into Go value of type types.Kustomization");
  respell(fields, kKustomization, false);
  return check(fields, kKustomization, "");
}

std::vector<std::string> coerce_kustomization(Json& fields) {
  std::vector<std::string> unknown;
  respell(fields, kKustomization, true, &unknown);
  return unknown;
}

void normalize_plugin(Json& config) { respell(config, kPlugin, true); }
void normalize_chart_plugin(Json& config) { respell(config, kChartPlugin, true); }
void normalize_replacement(Json& replacement) { respell(replacement, kReplacement, true); }
void normalize_transformer_config(Json& file) { respell(file, kTransformerConfig, true); }

}  // namespace skerry::kustomize
