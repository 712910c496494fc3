#include "delivery/gitops/notifications/references.h"

#include <algorithm>

#include "delivery/gitops/flux/kinds.h"
#include "kube/api/selector.h"
#include "kube/client/tenant_calls.h"
#include "lib/base/strings.h"

namespace skerry::gitops::notifications {
namespace {

std::string referred_namespace(const Json& reference, const std::string& own) {
  const std::string given = json::str(reference, "namespace");
  return given.empty() ? own : given;
}

}  // namespace

bool refers_to(const Json& holder, const Json& references, const std::string& kind, const api::Meta& object) {
  const std::string own = ObjectId::of(holder).ns;
  if (object.ns != own && client::is_written_by_tenant(holder)) return false;
  return std::ranges::any_of(json::array_or_empty(references), [&](const Json& reference) {
    const std::string name = json::str(reference, "name");
    const Json& labels = json::find(reference, "matchLabels");
    return json::str(reference, "kind") == kind && referred_namespace(reference, own) == object.ns &&
           (name == "*" || name == object.name) &&
           (labels.empty() || api::LabelSelector::from_map(labels).matches(object.labels));
  });
}

void note_ignored_references(const Json& holder, const api::FieldPlace& references) {
  const std::string own = ObjectId::of(holder).ns;
  for (const api::FieldPlace& reference : references.items()) {
    reference.only("apiVersion kind name namespace matchLabels");
    const std::string name = reference["kind"].text();
    if (const ForeignKind* kind = flux::find_kind(name); kind == nullptr || !kind->translated)
      reference.ignore("Skerry does not support the kind " + in_quotes(name));
    else if (referred_namespace(reference.value(), own) != own && client::is_written_by_tenant(holder))
      reference.ignore("a tenant's object refers only to its own namespace");
  }
}

}  // namespace skerry::gitops::notifications
