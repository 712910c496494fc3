// All three kinds of access reviews.
#include "kube/api/kinds.h"
#include "kube/api/validate/spot.h"
#include "kube/api/validate_names.h"

namespace skerry::api {
namespace {

// An operator that is not known is no fault: it may be of a newer client, and is passed over.
void check_reviewed_selector(const Spot& selector, bool of_labels) {
  const Spot text = selector["rawSelector"], requirements = selector["requirements"];
  if (text && requirements) text.invalid("may not specified at the same time as requirements");
  if (selector && !text)
    requirements.need("when " + selector.path() + " is specified, requirements or rawSelector is required");
  for (const Spot& requirement : requirements) {
    const Spot key = requirement["key"], op = requirement["operator"], values = requirement["values"];
    if (op.is("In NotIn")) values.need("must be specified when `operator` is 'In' or 'NotIn'");
    if (op.is("Exists DoesNotExist") && values)
      values.forbidden("may not be specified when `operator` is 'Exists' or 'DoesNotExist'");
    if (of_labels) {
      key.check(qualified_name_problem);
      for (const Spot& value : values) value.check(label_value_problem);
    } else {
      key.need("must be specified");
    }
  }
}

}  // namespace

void validate_access_review(FieldErrors& errors, const Json& object, const Json*) {
  const Spot review(errors, "", object), metadata = review["metadata"], spec = review["spec"];
  const Spot resource = spec["resourceAttributes"], path = spec["nonResourceAttributes"], ns = resource["namespace"];
  const bool local = review["kind"].is("LocalSubjectAccessReview"), own = review["kind"].is("SelfSubjectAccessReview");
  if (resource && path) path.invalid("cannot be specified in combination with resourceAttributes");
  if (!resource && !path)
    resource.invalid("exactly one of nonResourceAttributes or resourceAttributes must be specified");
  if (!own && !spec["user"] && !spec["groups"])
    spec["user"].invalid_text("", "at least one of user or group must be specified");
  check_reviewed_selector(resource["fieldSelector"], false);
  check_reviewed_selector(resource["labelSelector"], true);
  if (local && resource && ns.text() != metadata["namespace"].text())
    ns.invalid_text(ns.text(), "must match metadata.namespace");
  if (local && path) path.invalid("disallowed on this kind of request");
  for (const Spot& field : metadata)
    if (!field.empty() && !is_among(field.name(), "managedFields namespace"))
      return metadata.invalid(local ? "must be empty except for namespace" : "must be empty");
}

}  // namespace skerry::api
