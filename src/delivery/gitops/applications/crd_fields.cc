#include "delivery/gitops/applications/crd_fields.h"

#include <algorithm>
#include <array>

namespace skerry::gitops {
namespace {

bool drops_fields_of(const Json& schema, const Json& other) {
  if (!other.is_object()) return false;
  const bool keeps_unknown = json::boolean(schema, "x-kubernetes-preserve-unknown-fields");
  const Json& any_key = json::find(schema, "additionalProperties");
  for (const auto& [name, field] : json::object_or_empty(json::find(other, "properties")).items()) {
    const Json& own = json::find(schema, {"properties", name});
    if (own.is_null() ? !keeps_unknown && any_key.is_null() : drops_fields_of(own, field)) return true;
  }
  return std::ranges::any_of(std::array{"items", "additionalProperties"}, [&](const char* part) {
    return schema.contains(part) && drops_fields_of(schema[part], json::find(other, part));
  });
}

// Null if there is none.
const Json& version_named(const Json& crd, const std::string& name) {
  static const Json kNone;
  for (const Json& version : json::list_of(json::find(crd, "spec"), "versions"))
    if (json::str(version, "name") == name) return version;
  return kNone;
}

}  // namespace

bool lacks_fields_of(const Json& crd, const Json& other) {
  return std::ranges::any_of(json::list_of(json::find(other, "spec"), "versions"), [&](const Json& version) {
    const std::string name = json::str(version, "name");
    const Json& own = version_named(crd, name);
    return json::boolean(version, "served") &&
           (own.is_null() || drops_fields_of(json::find(own, {"schema", "openAPIV3Schema"}),
                                             json::find(version, {"schema", "openAPIV3Schema"})));
  });
}

bool lacks_stored_version_of(const Json& crd, const Json& live) {
  return std::ranges::any_of(json::strings(json::find(live, {"status", "storedVersions"})),
                             [&](const std::string& name) { return version_named(crd, name).is_null(); });
}

std::set<std::string> bundled_crds_of(const Release& release) {
  std::set<std::string> names;
  if (release.helm.name.empty()) return names;
  for (const Release::Item& item : release.items)
    if (item.id.is("apiextensions.k8s.io", "CustomResourceDefinition")) names.insert(item.id.name);
  if (names.empty()) return names;
  const Json described = json::parse_json(release.helm.description).value_or(Json());
  std::erase_if(names, [&](const std::string& name) {
    return json::find(described, "sources").contains("CustomResourceDefinition/" + name);
  });
  return names;
}

}  // namespace skerry::gitops
