#include "delivery/render/flux_options.h"

#include <algorithm>
#include <cctype>

#include "lib/base/strings.h"

namespace skerry::render {
namespace {

bool is_flux_variable_name(const std::string& name) {
  return !name.empty() && std::isdigit(static_cast<unsigned char>(name[0])) == 0 &&
         std::ranges::all_of(name, [](unsigned char c) { return std::isalnum(c) != 0 || c == '_'; });
}

}  // namespace

void copy_text(Json& to, const char* field, const api::FieldPlace& from) {
  if (const std::string text = from.text(); !text.empty()) to[field] = text;
}

Json copy_list(const api::FieldPlace& from, std::string_view members) {
  Json list = Json::array();
  for (const api::FieldPlace& item : from.items()) {
    item.only(members);
    Json& entry = list.emplace_back(Json::object());
    for (std::string_view member : split(members, ' '))
      if (item[member]) entry[std::string(member)] = item[member].value();
  }
  return list;
}

bool has_flux_policy(const Json& object, std::string_view key, std::string_view value) {
  return to_lower(json::str(object, {"metadata", "annotations", key})) == value ||
         to_lower(json::str(object, {"metadata", "labels", key})) == value;
}

bool is_only_created(const Json& object) {
  return has_flux_policy(object, "kustomize.toolkit.fluxcd.io/ssa", "ifnotpresent") ||
         has_flux_policy(object, "kustomize.toolkit.fluxcd.io/ssa", "ignore") ||
         has_flux_policy(object, "kustomize.toolkit.fluxcd.io/reconcile", "disabled");
}

Json flux_metadata_options(const Json& object, const api::FieldPlace& spec) {
  Json options;
  spec["commonMetadata"].only("labels annotations");
  for (const char* field : {"labels", "annotations"})
    if (Json map = spec["commonMetadata"][field].value(); map.is_object()) options[field] = std::move(map);
  const std::string api_version = json::str(object, "apiVersion");
  const std::string prefix = api_version.substr(0, api_version.find('/') + 1);
  for (const char* field : {"name", "namespace"})
    options["labels"][prefix + field] = json::str(object, {"metadata", field});
  return options;
}

Json kustomize_additions(const api::FieldPlace& from) {
  Json out = Json::object();
  if (from["patches"]) out["patches"] = copy_list(from["patches"], "patch target");
  if (from["images"]) out["images"] = copy_list(from["images"], "name newName newTag digest");
  for (const api::FieldPlace& patch : from["patchesStrategicMerge"].items())
    out["patchesStrategicMerge"].push_back(json::dump(patch.value()));
  for (Json patch : copy_list(from["patchesJson6902"], "patch target")) {
    patch["patch"] = json::dump(patch["patch"]);
    out["patchesJson6902"].push_back(std::move(patch));
  }
  return out;
}

Result<Json> flux_kustomization_options(const Json& object, const api::FieldPlace& spec) {
  Json options = flux_metadata_options(object, spec);
  Json& kustomize = options["kustomize"] = kustomize_additions(spec);
  copy_text(kustomize, "namespace", spec["targetNamespace"]);
  for (const char* field : {"namePrefix", "nameSuffix"}) copy_text(kustomize, field, spec[field]);
  for (const api::FieldPlace& component : spec["components"].items())
    kustomize["components"].push_back(component.text());
  for (const char* field : {"ignoreMissingComponents", "force"})
    if (spec[field].boolean()) options[field] = true;
  const api::FieldPlace post_build = spec["postBuild"];
  post_build.only("substitute substituteFrom");
  for (const auto& item : json::object_or_empty(post_build["substitute"].value()).items()) {
    if (!item.value().is_string())
      return Error(Reason::kInvalid, "spec.postBuild.substitute." + item.key() + " is not a string: put it in quotes");
    options["substitute"][item.key()] = item.value();
  }
  for (Json reference : copy_list(post_build["substituteFrom"], "kind name optional")) {
    reference["namespace"] = json::str(object, {"metadata", "namespace"});
    options["substituteFrom"].push_back(std::move(reference));
  }
  return options;
}

Result<Json> normalize_flux_variables(Json variables) {
  for (const auto& item : variables.items()) {
    if (!is_flux_variable_name(item.key()))
      return Error(Reason::kInvalid, "postBuild: " + in_quotes(item.key()) + " is not a valid variable name");
    std::string text = json::str(variables, item.key());
    std::erase(text, '\n');
    item.value() = std::move(text);
  }
  return variables;
}

}  // namespace skerry::render
