#include "control/admission/policy_change.h"

#include "kube/api/apply/merge.h"
#include "lib/base/strings.h"
#include "lib/json/patch.h"

namespace skerry::admission {
namespace {

using cel::Kind;
using cel::Value;

Error bad_change(std::string what) { return Error(Reason::kInvalid, std::move(what)); }

// An Object.spec.selector{...} may stand in the field spec.selector and nowhere else, nor in a list or map but of that
// field. Adds what is wrong to `faults`.
void check_type_names(cel::Evaluation& e, const Value& value, const std::string& path,
                      std::vector<std::string>& faults) {
  if (faults.size() == 10 || value.is_json()) return;
  if (value.is(Kind::kList)) {
    for (size_t i = 0; i < value.size(); ++i) check_type_names(e, value.at(e, i), path, faults);
    return;
  }
  if (!value.is(Kind::kMap)) return;
  const bool object = value.declared() != nullptr && value.declared()->kind == Kind::kObject;
  if (object && value.declared()->name != path)
    faults.push_back("unexpected type name \"" + value.declared()->name + "\", expected \"" + path +
                     "\", which matches field name path from root Object type");
  const Value keys = value.keys(e);
  for (size_t i = 0; i < keys.size(); ++i) {
    const Value key = keys.at(e, i);
    check_type_names(e, *value.find(e, key), object ? path + "." + std::string(key.text()) : path, faults);
  }
}

Status check_type_names(cel::Evaluation& e, const Value& value) {
  if (!value.is(Kind::kMap) || value.declared() == nullptr || value.declared()->kind != Kind::kObject) return {};
  std::vector<std::string> faults;
  check_type_names(e, value, value.declared()->name, faults);
  if (faults.empty()) return {};
  return bad_change("type mismatch: " + join(faults, "\n"));
}

// ".spec.template.spec.containers[0].args", wherever `patch` sets something that is one piece.
void find_pieces(const api::MergeType& type, const Json& patch, const std::string& path,
                 std::vector<std::string>& found) {
  if (!patch.is_structured()) return;
  if (type.is_atomic()) found.push_back(path);
  if (patch.is_array()) {
    for (size_t i = 0; i < patch.size(); ++i)
      find_pieces(type.element(), patch[i], path + "[" + std::to_string(i) + "]", found);
    return;
  }
  for (const auto& [key, value] : patch.items())
    if (type.names(key)) find_pieces(type.known_field(key), value, path + "." + key, found);
}

Result<Json> merged(const api::Schema& schema, const Json& object, Json patch) {
  const std::string words = "error applying patch: ";
  for (const char* key : {"apiVersion", "kind"})
    if (object.contains(key)) patch[key] = object.at(key);
  const api::MergeType type(schema);
  if (auto faults = api::faults_of(type, patch); !faults.empty())
    return bad_change(words + "failed to convert patch object to typed object: " +
                      (faults.size() == 1 ? faults[0] : "errors:\n  " + join(faults, "\n  ")));
  std::vector<std::string> pieces;
  find_pieces(type, patch, "", pieces);
  if (!pieces.empty())
    return bad_change(
        words + "invalid ApplyConfiguration: may not mutate atomic arrays, maps or structs: " + join(pieces, ", "));
  return api::merge(type, object, patch);
}

Result<Json> operation_of(cel::Evaluation& e, const Value& operation) {
  Json out = Json::object();
  for (const char* key : {"op", "path", "from"})
    if (auto text = operation.find(e, Value::string(key)); text && text->is(Kind::kString) && text->size() > 0)
      out[key] = std::string(text->text());
  if (!out.contains("path")) out["path"] = "";
  if (auto value = operation.find(e, Value::string("value"))) {
    TRY(check_type_names(e, *value));
    auto json = cel::to_json(e, *value);
    if (!json) return bad_change("JSONPath valueExpression evaluated to a type that could not marshal to JSON");
    out["value"] = std::move(*json);
  }
  return out;
}

}  // namespace

Result<Json> with_configuration(const api::Schema& schema, const Json& object, cel::Evaluation& e,
                                const Value& configuration) {
  try {
    TRY(check_type_names(e, configuration));
    auto patch = cel::to_json(e, configuration);
    if (!patch || !patch->is_object()) return bad_change("unsupported return type from ApplyConfiguration expression");
    return merged(schema, object, std::move(*patch));
  } catch (const cel::Abandoned& abandoned) {
    return bad_change(abandoned.why);
  }
}

Result<Json> with_operations(const Json& object, cel::Evaluation& e, const Value& operations) {
  try {
    Json patch = Json::array();
    for (size_t i = 0; i < operations.size(); ++i) patch.push_back(TRY(operation_of(e, operations.at(e, i))));
    auto changed = json::apply_json_patch(object, patch);
    if (changed) return changed;
    if (changed.error().message.ends_with(": test failed")) return object;
    return bad_change("JSON Patch: " + changed.error().message);
  } catch (const cel::Abandoned& abandoned) {
    return bad_change(abandoned.why);
  }
}

}  // namespace skerry::admission
