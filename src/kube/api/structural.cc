#include "kube/api/structural.h"

#include <algorithm>
#include <set>

#include "kube/api/formats.h"
#include "kube/api/schema_builder.h"
#include "lib/base/regex.h"

namespace skerry::api {
namespace {

enum class Level { kRoot, kItem, kField };

constexpr const char* kInto[] = {"allOf", "anyOf", "oneOf"};

// Has the object that member, with more in it than nothing?
bool says(const Json& object, const char* key) {
  const Json& value = json::find(object, key);
  return !value.is_null() && value != false && value != "" && !(value.is_structured() && value.empty());
}

bool is_int_or_string(const Json& choice) {
  return choice.is_array() && choice.size() == 2 && choice[0] == Json({{"type", "integer"}}) &&
         choice[1] == Json({{"type", "string"}});
}

class StructuralCheck {
 public:
  explicit StructuralCheck(FieldErrors& errors) : errors_(errors) {}

  void schema(const Json& s, const FieldPath& path, Level place) {
    if (!s.is_object() || errors_.full()) return;
    supported(s, path);
    type(s, path, place);
    lists(s, path);
    const Json& more = json::find(s, "additionalProperties");
    if (!more.is_null()) {
      const FieldPath at = path.member("additionalProperties");
      if (place == Level::kRoot) errors_.forbidden(errors_.text(at), "must not be used at the root");
      if (json::boolean(s, "x-kubernetes-embedded-resource"))
        errors_.forbidden(errors_.text(at), "must not be used if x-kubernetes-embedded-resource is set");
      if (says(s, "properties") && more != true)
        errors_.forbidden(errors_.text(at), "additionalProperties and properties are mutual exclusive");
      schema(more, at, Level::kField);
    }
    schema(json::find(s, "items"), path.member("items"), Level::kItem);
    const FieldPath properties = path.member("properties");
    for (const auto& [name, property] : json::object_or_empty(json::find(s, "properties")).items()) {
      const FieldPath at = properties.key(name);
      if (place == Level::kRoot || json::boolean(s, "x-kubernetes-embedded-resource"))
        common_field(name, property, at, place);
      // Of an object's metadata only the name may be restricted.
      if (name == "metadata" && place == Level::kRoot) {
        metadata(property, at);
        continue;
      }
      schema(property, at, Level::kField);
    }
    is_root_ = place == Level::kRoot;
    parts(s, path, s, path);
  }

 private:
  std::string in(const FieldPath& path, std::string_view key) const { return errors_.text(path.member(key)); }

  // That member has to be `wanted`.
  void must_be(const Json& s, const FieldPath& path, const char* key, std::string_view wanted, std::string_view when) {
    const std::string is = json::str(s, key), why = "must be " + std::string(wanted) + " if " + std::string(when);
    if (is.empty()) errors_.required(in(path, key), why);
    else if (is != wanted) errors_.invalid(in(path, key), is, why);
  }

  // What every object has is described as it is, or not at all.
  void common_field(const std::string& name, const Json& s, const FieldPath& path, Level place) {
    if (name != "apiVersion" && name != "kind" && name != "metadata") return;
    const std::string type = json::str(s, "type"), wanted = name == "metadata" ? "object" : "string";
    if (type != wanted) errors_.invalid(in(path, "type"), type, "must be " + wanted);
    if (place == Level::kRoot && s.contains("default"))
      errors_.forbidden(in(path, "default"), "must not be set in top-level " + name);
  }

  void supported(const Json& s, const FieldPath& path) {
    for (const char* key : {"id", "additionalItems", "patternProperties", "definitions", "dependencies", "$ref"})
      if (says(s, key) || json::find(s, key) == false)
        errors_.forbidden(in(path, key), std::string(key) + " is not supported");
    if (json::find(s, "items").is_array())
      errors_.forbidden(in(path, "items"), "items must be a schema object and not an array");
    if (json::find(s, "type") == "null")
      errors_.forbidden(in(path, "type"), "type cannot be set to null, use nullable as an alternative");
    if (const std::string format = json::str(s, "format");
        !format.empty() && json::find(s, "type") == "string" && !is_known_format(format))
      errors_.warn("unrecognized format " + json::dump(format));
    if (json::boolean(s, "uniqueItems"))
      errors_.forbidden(in(path, "uniqueItems"),
                        "uniqueItems cannot be set to true since the runtime complexity becomes quadratic");
    const Json& keeps = json::find(s, "x-kubernetes-preserve-unknown-fields");
    if (keeps == false)
      errors_.invalid(in(path, "x-kubernetes-preserve-unknown-fields"), keeps, "must be true or undefined");
  }

  void type(const Json& s, const FieldPath& path, Level place) {
    const std::string type = json::str(s, "type");
    const bool embedded = json::boolean(s, "x-kubernetes-embedded-resource"),
               either = json::boolean(s, "x-kubernetes-int-or-string"),
               keeps = json::boolean(s, "x-kubernetes-preserve-unknown-fields");
    static constexpr std::string_view kTypes[] = {"array", "boolean", "integer", "number", "object", "string"};
    if (!type.empty() && std::find(std::begin(kTypes), std::end(kTypes), type) == std::end(kTypes))
      errors_.not_supported(in(path, "type"), type, {std::begin(kTypes), std::end(kTypes)});
    if (embedded) {
      must_be(s, path, "type", "object", "x-kubernetes-embedded-resource is true");
    } else if (type.empty() && !either && !keeps) {
      errors_.required(in(path, "type"), place == Level::kRoot   ? "must not be empty at the root"
                                         : place == Level::kItem ? "must not be empty for specified array items"
                                                                 : "must not be empty for specified object fields");
    }
    if (place == Level::kRoot && !type.empty() && type != "object")
      errors_.invalid(in(path, "type"), type, "must be object at the root");
    if (place == Level::kRoot && json::boolean(s, "nullable"))
      errors_.forbidden(in(path, "nullable"), "nullable cannot be true at the root");
    if (either && keeps)
      errors_.invalid(in(path, "x-kubernetes-preserve-unknown-fields"), true,
                      "must be false if x-kubernetes-int-or-string is true");
    if (either && embedded)
      errors_.invalid(in(path, "x-kubernetes-embedded-resource"), true,
                      "must be false if x-kubernetes-int-or-string is true");
    if (embedded && !keeps && !says(s, "properties"))
      errors_.required(in(path, "properties"),
                       "must not be empty if x-kubernetes-embedded-resource is true without "
                       "x-kubernetes-preserve-unknown-fields");
    if (type == "array" && json::find(s, "items").is_null()) errors_.required(in(path, "items"), "must be specified");
  }

  void lists(const Json& s, const FieldPath& path) {
    const std::string list = json::str(s, "x-kubernetes-list-type"), map = json::str(s, "x-kubernetes-map-type");
    if (!map.empty() && map != "atomic" && map != "granular")
      errors_.not_supported(in(path, "x-kubernetes-map-type"), map, {"atomic", "granular"});
    if (!map.empty()) must_be(s, path, "type", "object", "x-kubernetes-map-type is specified");
    if (!list.empty() && list != "atomic" && list != "set" && list != "map")
      errors_.not_supported(in(path, "x-kubernetes-list-type"), list, {"atomic", "set", "map"});
    if (!list.empty()) must_be(s, path, "type", "array", "x-kubernetes-list-type is specified");
    const Json &keys = list_of(s, "x-kubernetes-list-map-keys"), &items = json::find(s, "items");
    if (!keys.empty()) must_be(s, path, "x-kubernetes-list-type", "map", "x-kubernetes-list-map-keys is non-empty");
    if ((list == "set" || list == "map") && json::boolean(items, "nullable"))
      errors_.forbidden(in(path, "items.nullable"), "cannot be nullable when x-kubernetes-list-type is " + list);
    if (list == "set") set_items(items, path.member("items"));
    if (list == "map") map_items(items, keys, path);
  }

  void set_items(const Json& items, const FieldPath& path) {
    const std::string type = json::str(items, "type");
    const char* key = type == "object" ? "x-kubernetes-map-type" : "x-kubernetes-list-type";
    if (json::str(items, key, type == "object" ? "granular" : "atomic") != "atomic")
      errors_.invalid(in(path, key), json::find(items, key),
                      "must be atomic as item of a list with x-kubernetes-list-type=set");
  }

  void map_items(const Json& items, const Json& keys, const FieldPath& path) {
    constexpr const char* kKeys = "x-kubernetes-list-map-keys";
    if (keys.empty()) errors_.required(in(path, kKeys), "must not be empty if x-kubernetes-list-type is map");
    if (items.is_null())
      return errors_.required(in(path, "items"), "must have a schema if x-kubernetes-list-type is map");
    if (json::str(items, "type") != "object")
      return errors_.invalid(in(path, "items.type"), json::str(items, "type"),
                             "must be object if parent array's x-kubernetes-list-type is map");
    const Json& needed = list_of(items, "required");
    const std::set<Json> required(needed.begin(), needed.end());
    const FieldPath properties = path.member("items.properties");
    std::set<Json> seen;
    for (const Json& key : keys) {
      if (!seen.insert(key).second) errors_.invalid(in(path, kKeys), keys, "must not contain duplicate entries");
      const std::string name = key.is_string() ? key.get<std::string>() : "";
      const Json& property = json::find(items, {"properties", name});
      if (const std::string type = json::str(property, "type"); type == "array" || type == "object")
        errors_.invalid(in(properties.key(name), "type"), "object",
                        "must be a scalar type if parent array's x-kubernetes-list-type is map");
      if (json::boolean(property, "nullable"))
        errors_.forbidden(in(properties.key(name), "nullable"),
                          "this property is in x-kubernetes-list-map-keys, so it cannot be nullable");
      if (property.is_null()) errors_.invalid(in(path, kKeys), keys, "entries must all be names of item properties");
      else if (!required.contains(key) && !property.contains("default"))
        errors_.required(in(properties.key(name), "default"),
                         "this property is in x-kubernetes-list-map-keys, so it must have a default or be a required "
                         "property");
    }
  }

  void metadata(const Json& s, const FieldPath& path) {
    const FieldPath properties = path.member("properties");
    bool only_names = true;
    for (const auto& [name, property] : json::object_or_empty(json::find(s, "properties")).items()) {
      only_names = only_names && (name == "name" || name == "generateName");
      schema(property, properties.key(name), Level::kField);
      if (property.contains("default"))
        errors_.forbidden(in(properties.key(name), "default"), "must not be set in top-level metadata");
    }
    for (const auto& [key, value] : json::object_or_empty(s).items())
      only_names = only_names && (key == "type" || key == "properties" || key == "default");
    if (!only_names)
      errors_.forbidden(errors_.text(path),
                        "must not specify anything other than name and generateName, but metadata is implicitly "
                        "specified");
  }

  std::string pattern_problem(const std::string& pattern) {
    if (pattern_steps_ > kMaxPatternSteps) return "the patterns of the schema are too large together";
    auto regex = Regex::compile(pattern);
    if (!regex) return "must be a valid regular expression, but isn't: " + regex.error().message;
    patterns_.insert(pattern);
    pattern_steps_ += regex->size();
    return "";
  }

  // What stands inside allOf, anyOf, oneOf and not: only rules, and only for what `outer` describes.
  void parts(const Json& s, const FieldPath& path, const Json& outer, const FieldPath& outer_path) {
    if (const std::string pattern = json::str(s, "pattern"); !pattern.empty() && !patterns_.contains(pattern))
      if (std::string problem = pattern_problem(pattern); !problem.empty())
        errors_.invalid(in(path, "pattern"), pattern, problem);
    for (const char* key : kInto) {
      const Json& list = list_of(s, key);
      if (is_int_or_string(list) && key == std::string_view("anyOf")) continue;
      const FieldPath at = path.member(key);
      for (size_t i = 0; i < list.size(); ++i) part(list[i], at.at(i), outer, outer_path);
    }
    part(json::find(s, "not"), path.member("not"), outer, outer_path);
  }

  void part(const Json& s, const FieldPath& path, const Json& outer, const FieldPath& outer_path) {
    if (!s.is_object() || errors_.full()) return;
    if (json::boolean(outer, "x-kubernetes-int-or-string") && is_int_or_string(json::find(s, "anyOf"))) return;
    supported(s, path);
    lists(s, path);
    static constexpr std::pair<const char*, const char*> kForbidden[] = {
        {"type", "must be empty to be structural"},
        {"additionalProperties", "must be undefined to be structural"},
        {"default", "must be undefined to be structural"},
        {"title", "must be empty to be structural"},
        {"description", "must be empty to be structural"},
        {"nullable", "must be false to be structural"},
        {"x-kubernetes-preserve-unknown-fields", "must be false to be structural"},
        {"x-kubernetes-embedded-resource", "must be false to be structural"},
        {"x-kubernetes-int-or-string", "must be false to be structural"},
        {"x-kubernetes-list-map-keys", "must be empty to be structural"},
        {"x-kubernetes-validations", "must be empty to be structural"},
        {"x-kubernetes-map-type", "must be undefined to be structural"},
        {"x-kubernetes-list-type", "must be undefined to be structural"}};
    for (auto [key, why] : kForbidden)
      if (says(s, key)) errors_.forbidden(in(path, key), why);
    auto below = [&](const Json& inner, const FieldPath& at, const Json& described, const FieldPath& described_at) {
      if (is_root_ && described.is_null() && !outer.is_null())
        errors_.required(errors_.text(described_at), "because it is defined in " + errors_.text(at));
      part(inner, at, described, described_at);
    };
    const FieldPath properties = path.member("properties"), outer_properties = outer_path.member("properties");
    for (const auto& [name, property] : json::object_or_empty(json::find(s, "properties")).items()) {
      const FieldPath at = properties.key(name);
      if (name == "metadata") errors_.forbidden(errors_.text(at), "must not be specified in a nested context");
      below(property, at, json::find(outer, {"properties", name}), outer_properties.key(name));
    }
    if (const Json& items = json::find(s, "items"); items.is_object())
      below(items, path.member("items"), json::find(outer, "items"), outer_path.member("items"));
    parts(s, path, outer, outer_path);
  }

  FieldErrors& errors_;
  std::set<std::string> patterns_;  // that are good
  size_t pattern_steps_ = 0;
  bool is_root_ = false;  // whose parts are looked at: Kubernetes lets those of others name what is not described
};

}  // namespace

void validate_structural(FieldErrors& errors, const std::string& path, const Json& openapi) {
  StructuralCheck(errors).schema(openapi, FieldPath{nullptr, path}, Level::kRoot);
}

}  // namespace skerry::api
