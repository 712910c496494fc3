#include "kube/api/schema.h"

#include <algorithm>

#include "kube/api/builtin.h"

namespace skerry::api {

const Field* Schema::find(std::string_view json_name) const {
  if (custom) {
    auto it = std::lower_bound(fields.begin(), fields.end(), json_name,
                               [](const Field& f, std::string_view n) { return f.name < n; });
    return it != fields.end() && it->name == json_name ? &*it : nullptr;
  }
  for (const Field& field : fields) {
    if (field.inlined) {
      if (const Field* inner = field.schema->find(json_name)) return inner;
    } else if (field.name == json_name) {
      return &field;
    }
  }
  return nullptr;
}

const Schema* Schema::object() const {
  if (kind == ValueKind::kObject) return this;
  return kind == ValueKind::kList && items->kind == ValueKind::kObject ? items : nullptr;
}

const Rule* Schema::rule(Keyword keyword) const {
  for (const Rule& r : rules)
    if (r.keyword == keyword) return &r;
  return nullptr;
}

std::string_view Schema::merge_key() const {
  const Rule* r = rule(Keyword::kMergeKey);
  return r != nullptr ? r->text() : std::string_view();
}

std::span<const std::string_view> Schema::list_keys() const {
  const Rule* r = rule(Keyword::kListKeys);
  return r != nullptr ? r->texts : std::span<const std::string_view>();
}

std::string Schema::openapi_name() const {
  size_t slash = name.find('/');
  if (slash == std::string_view::npos) return std::string(name);
  std::string_view package = name.substr(0, slash);
  std::string prefix = package == "meta"              ? "io.k8s.apimachinery.pkg.apis.meta."
                       : package == "apiextensions"   ? "io.k8s.apiextensions-apiserver.pkg.apis.apiextensions."
                       : package == "apiregistration" ? "io.k8s.kube-aggregator.pkg.apis.apiregistration."
                                                      : "io.k8s.api." + std::string(package) + ".";
  return prefix.append(name.substr(slash + 1));
}

const Schema* find_schema(std::string_view name) {
  auto schemas = all_schemas();
  auto it = std::lower_bound(schemas.begin(), schemas.end(), name,
                             [](const Schema& s, std::string_view n) { return s.name < n; });
  return it != schemas.end() && it->name == name ? &*it : nullptr;
}

std::span<const Schema> all_schemas() { return {kObjects, kObjectCount}; }

}  // namespace skerry::api
