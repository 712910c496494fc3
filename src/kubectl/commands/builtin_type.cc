#include "kubectl/commands/builtin_type.h"

#include "kube/api/catalog.h"
#include "kubectl/commands/session.h"

namespace skerry::kubectl {

const api::Schema* builtin_type(const Mapping& m) {
  for (auto& r : api::Catalog::builtin())
    if (r.group == m.group && r.version == m.version && r.kind == m.kind) return r.schema;
  return nullptr;
}

Error not_builtin(const Mapping& m) {
  return plain_error("no kind \"" + m.kind + "\" is registered for version \"" + m.api_version() +
                     "\" in scheme \"pkg/scheme/scheme.go:28\"");
}

}  // namespace skerry::kubectl
