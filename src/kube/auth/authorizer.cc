#include "kube/auth/authorizer.h"

#include <algorithm>

#include "kube/api/validate_names.h"

namespace skerry::auth {

Attributes attributes_of(const api::Request& request) {
  Attributes a;
  a.user = request.user;
  a.verb = std::string(api::verb_name(request.verb));
  a.ns = request.ns;
  a.group = request.gvr.group;
  a.version = request.gvr.version;
  a.resource = request.gvr.resource;
  a.subresource = request.subresource;
  a.name = request.name;
  // A list or watch of one object by its name counts as naming it. What cannot be parsed selects nothing here, and is
  // refused by the registry, which parses it the same way.
  if (request.verb == api::Verb::kList || request.verb == api::Verb::kWatch) {
    a.fields = api::FieldSelector::parse_any(request.options.field_selector).value_or(api::FieldSelector());
    const std::string* name = a.fields.exact("metadata.name");
    if (a.name.empty() && name && api::path_segment_problem(*name).empty()) a.name = *name;
  } else if (request.verb == api::Verb::kDeleteCollection) {
    a.fields = api::FieldSelector::parse_any(request.options.field_selector).value_or(api::FieldSelector());
  }
  if (request.verb == api::Verb::kList || request.verb == api::Verb::kWatch ||
      request.verb == api::Verb::kDeleteCollection)
    a.labels = request.options.label_selector;
  // A namespace counts as living in itself, so that roles inside it can speak of it.
  if (a.group.empty() && a.resource == "namespaces") a.ns = a.name;
  return a;
}

bool in_group(const api::UserInfo& user, std::string_view group) {
  return std::find(user.groups.begin(), user.groups.end(), group) != user.groups.end();
}

Decision AuthorizerChain::authorize(const Attributes& attributes) const {
  if (in_group(attributes.user, "system:masters")) return {Decision::Kind::kAllow, ""};
  std::string reasons;
  std::optional<Error> failure;
  for (const Authorizer* authorizer : chain_) {
    Decision decision = authorizer->authorize(attributes);
    if (decision.kind != Decision::Kind::kNoOpinion) return decision;
    if (decision.failure) failure = std::move(decision.failure);
    if (decision.reason.empty()) continue;
    if (!reasons.empty()) reasons += ", ";
    reasons += decision.reason;
  }
  return {Decision::Kind::kNoOpinion, reasons, failure};
}

Error denial(const Attributes& attributes, const Decision& decision) {
  return decision.failure ? *decision.failure : forbidden(attributes, decision.reason);
}

Error forbidden(const Attributes& a, const std::string& reason) {
  auto quoted = [](const std::string& s) { return "\"" + s + "\""; };
  std::string message;
  auto details = std::make_shared<ErrorDetails>();
  if (a.is_resource()) {
    std::string resource = a.subresource.empty() ? a.resource : a.resource + "/" + a.subresource;
    std::string group_resource = a.group.empty() ? a.resource : a.resource + "." + a.group;
    std::string where = a.ns.empty() ? " at the cluster scope" : " in the namespace " + quoted(a.ns);
    details->name = a.name;
    details->group = a.group;
    details->kind = a.resource;
    message = group_resource + (a.name.empty() ? "" : " " + quoted(a.name)) + " is forbidden: User " +
              quoted(a.user.name) + " cannot " + a.verb + " resource " + quoted(resource) + " in API group " +
              quoted(a.group) + where;
  } else {
    details->kind = "";
    message = "forbidden: User " + quoted(a.user.name) + " cannot " + a.verb + " path " + quoted(a.path);
  }
  if (!reason.empty()) message += ": " + reason;
  Error error(Reason::kForbidden, message);
  error.details = std::move(details);
  return error;
}

}  // namespace skerry::auth
