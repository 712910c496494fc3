#include "delivery/gitops/applications/flux_inputs.h"

#include "delivery/helm/chart.h"
#include "delivery/render/flux_options.h"
#include "delivery/render/objects.h"
#include "lib/base/strings.h"
#include "lib/json/extent.h"

namespace skerry::gitops {
namespace {

// Decoded. Null if it is optional and missing.
Result<Json> data_of_reference(const ReadObject& read, const ObjectId& id, bool optional) {
  if (id.kind != "ConfigMap" && id.kind != "Secret")
    return Error(Reason::kInvalid, in_quotes(id.kind) + " is neither ConfigMap nor Secret");
  const Json holder = TRY(read(id));
  if (holder.is_null()) return optional ? Result<Json>(Json()) : Error(Reason::kNotFound, "there is no " + id.text());
  Json data = json::object_or_empty(json::find(holder, "data"));
  if (id.kind == "Secret")
    for (Json& value : data) value = base64_decode(value.is_string() ? value.get<std::string>() : "").value_or("");
  return data;
}

ObjectId id_of_reference(const Json& reference, const std::string& ns) {
  return {"v1", json::str(reference, "kind"), json::str(reference, "namespace", ns), json::str(reference, "name")};
}

// Flux passes it to --set, or without its quotes to --set-string.
Json value_at_path(std::string_view text) {
  const bool quoted = text.size() >= 2 && text.front() == text.back() && (text.front() == '"' || text.front() == '\'');
  return helm::parse_set_value(quoted ? text.substr(1, text.size() - 2) : text, quoted);
}

Status add_values_at_paths(const ReadObject& read, const std::string& ns, Inputs& in) {
  for (const Json& reference : json::list_of(in.recipe.flux, "valuesAt")) {
    const ObjectId id = id_of_reference(reference, ns);
    const bool optional = json::boolean(reference, "optional");
    const std::string key = json::str(reference, "key"), path = json::str(reference, "targetPath");
    const Json data = TRY(data_of_reference(read, id, optional));
    if (!data.contains(key)) {
      if (optional) continue;
      return Error(Reason::kNotFound, id.text() + " has no key " + key);
    }
    const std::string text = json::str(data, key);
    if (id.kind == "Secret") in.secret_values.push_back(text);
    const Json value = json::boolean(reference, "literal") ? Json(text) : value_at_path(text);
    if (id.kind == "Secret" && value.is_string() && value != text) in.secret_values.push_back(value.get<std::string>());
    if (value.is_number_integer()) in.recipe.integer_values.push_back(path);
    TRY(helm::set_value(in.recipe.values, path, value));
    if (render::weight_of(in.recipe.values) > render::kMaxValuesWeight)
      return Error(Reason::kInvalid, "valuesFrom: the combined values are too large");
  }
  return {};
}

Status add_substitutions(const ReadObject& read, const std::string& ns, Inputs& in) {
  Json variables = Json::object();
  for (const Json& reference : json::list_of(in.recipe.flux, "substituteFrom")) {
    const ObjectId id = id_of_reference(reference, ns);
    const Json data = json::object_or_empty(TRY(data_of_reference(read, id, json::boolean(reference, "optional"))));
    variables.update(data);
    if (id.kind == "Secret")
      for (const auto& item : data.items()) in.secret_values.emplace_back(trim(json::str(data, item.key())));
    if (render::weight_of(variables) > render::kMaxValuesWeight)
      return Error(Reason::kInvalid, "postBuild.substituteFrom: the combined variables are too large");
  }
  variables.update(json::object_or_empty(json::find(in.recipe.flux, "substitute")));
  in.recipe.flux["substitute"] = TRY(render::normalize_flux_variables(std::move(variables)));
  return {};
}

}  // namespace

Status add_flux_inputs(const ReadObject& read, const std::string& ns, Inputs& inputs) {
  constexpr size_t kMostReferences = 64;
  const Json& options = inputs.recipe.flux;
  if (!options.is_object()) return {};
  if (json::list_of(options, "valuesAt").size() + json::list_of(options, "substituteFrom").size() > kMostReferences)
    return Error(Reason::kInvalid, "at most 64 ConfigMaps and Secrets can be named");
  TRY(add_values_at_paths(read, ns, inputs));
  return add_substitutions(read, ns, inputs);
}

}  // namespace skerry::gitops
