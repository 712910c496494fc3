// FlowSchemas and PriorityLevelConfigurations.
#include <algorithm>
#include <cmath>

#include "kube/api/flow_control.h"
#include "kube/api/kinds.h"
#include "kube/api/validate/spot.h"
#include "kube/api/validate_names.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

const std::vector<std::string_view> kFlowVerbs = {"create", "delete", "deletecollection", "get",  "list",
                                                  "patch",  "proxy",  "update",           "watch"};

bool has_star(const std::vector<std::string>& list) { return std::ranges::find(list, "*") != list.end(); }

// Lists that hold "*" hold nothing else.
void validate_star(FieldErrors& errors, const std::string& at, const std::vector<std::string>& list,
                   const std::string& others) {
  if (list.size() > 1 && has_star(list))
    errors.invalid(at, list, "if '*' is present, must not specify other " + others);
}

void validate_flow_verbs(FieldErrors& errors, const std::string& at, const std::vector<std::string>& verbs) {
  if (verbs.empty()) return errors.required(at, "verbs must contain at least one value");
  if (has_star(verbs)) return validate_star(errors, at, verbs, "verbs");
  for (const auto& verb : verbs)
    if (std::ranges::find(kFlowVerbs, verb) == kFlowVerbs.end()) return errors.not_supported(at, verbs, kFlowVerbs);
}

void validate_flow_subject(FieldErrors& errors, const std::string& at, const Json& subject) {
  struct Kind {
    const char *kind, *member;
  };
  constexpr Kind kKinds[] = {{"Group", "group"}, {"ServiceAccount", "serviceAccount"}, {"User", "user"}};
  const std::string kind = json::str(subject, "kind");
  if (!is_among(kind, "Group ServiceAccount User"))
    return errors.not_supported(child(at, "kind"), kind, {"Group", "ServiceAccount", "User"});
  for (const Kind& k : kKinds) {
    const Json& member = json::find(subject, k.member);
    const std::string path = child(at, k.member);
    if (kind != k.kind) {
      if (!member.is_null())
        errors.forbidden(path, std::string(k.member) + " is forbidden when subject kind is not '" + k.kind + "'");
      continue;
    }
    if (member.is_null()) {
      errors.required(path, std::string(k.member) + " is required when subject kind is '" + k.kind + "'");
      continue;
    }
    const std::string name = json::str(member, "name");
    if (name.empty()) errors.required(child(path, "name"));
    if (kind != "ServiceAccount") continue;
    if (!name.empty() && name != "*") check(errors, child(path, "name"), name, dns_subdomain_problem(name));
    const std::string ns = json::str(member, "namespace");
    if (ns.empty()) errors.required(child(path, "namespace"), "must specify namespace for service account");
    else check(errors, child(path, "namespace"), ns, dns_label_problem(ns));
  }
}

void validate_flow_resources(FieldErrors& errors, const std::string& at, const Json& rule) {
  auto list = [&](const char* key) { return json::strings(json::find(rule, key)); };
  validate_flow_verbs(errors, child(at, "verbs"), list("verbs"));
  if (list("apiGroups").empty())
    errors.required(child(at, "apiGroups"), "resource rules must supply at least one api group");
  validate_star(errors, child(at, "apiGroups"), list("apiGroups"), "api groups");
  if (list("resources").empty())
    errors.required(child(at, "resources"), "resource rules must supply at least one resource");
  validate_star(errors, child(at, "resources"), list("resources"), "resources");
  const auto namespaces = list("namespaces");
  if (namespaces.empty() && !json::boolean(rule, "clusterScope"))
    errors.required(child(at, "namespaces"),
                    "resource rules that are not cluster scoped must supply at least one namespace");
  if (has_star(namespaces)) return validate_star(errors, child(at, "namespaces"), namespaces, "namespaces");
  for (size_t i = 0; i < namespaces.size(); ++i)
    if (std::string problem = dns_label_problem(namespaces[i]); !problem.empty())
      errors.invalid(index(child(at, "namespaces"), i), namespaces[i],
                     "each member of this list must be '*' or a DNS-1123 label; " + problem);
}

std::string flow_url_problem(const std::string& url) {
  if (url.empty()) return "must not be empty";
  if (url == "/") return "";
  if (url[0] != '/') return "must start with slash";
  if (url.find(' ') != std::string::npos) return "must not contain white-space";
  if (url.find("//") != std::string::npos) return "must not contain double slash";
  const size_t star = url.find('*');
  return star == std::string::npos || (star == url.size() - 1 && url.ends_with("/*"))
             ? ""
             : "wildcard can only do suffix matching";
}

void validate_flow_urls(FieldErrors& errors, const std::string& at, const Json& rule) {
  validate_flow_verbs(errors, child(at, "verbs"), json::strings(json::find(rule, "verbs")));
  const std::string path = child(at, "nonResourceURLs");
  const auto urls = json::strings(json::find(rule, "nonResourceURLs"));
  if (urls.empty()) errors.required(path, "nonResourceURLs must contain at least one value");
  if (has_star(urls)) return validate_star(errors, path, urls, "non-resource URLs");
  for (size_t i = 0; i < urls.size(); ++i) check(errors, index(path, i), urls[i], flow_url_problem(urls[i]));
}

void validate_flow_rule(FieldErrors& errors, const std::string& at, const Json& rule) {
  const Json &subjects = list_of(rule, "subjects"), &resources = list_of(rule, "resourceRules"),
             &urls = list_of(rule, "nonResourceRules");
  if (subjects.empty()) errors.required(child(at, "subjects"), "subjects must contain at least one value");
  for (size_t i = 0; i < subjects.size(); ++i)
    validate_flow_subject(errors, index(child(at, "subjects"), i), subjects[i]);
  if (resources.empty() && urls.empty())
    errors.required(at, "at least one of resourceRules and nonResourceRules has to be non-empty");
  for (size_t i = 0; i < resources.size(); ++i)
    validate_flow_resources(errors, index(child(at, "resourceRules"), i), resources[i]);
  for (size_t i = 0; i < urls.size(); ++i) validate_flow_urls(errors, index(child(at, "nonResourceRules"), i), urls[i]);
}

// The server cannot be without these, nor with others in their place. Only the shares of "exempt" may be changed.
void validate_mandatory(FieldErrors& errors, const Json& object, const std::vector<Json>& defaults) {
  const std::string name = json::str(object, {"metadata", "name"});
  if (!is_mandatory_flow_object(name)) return;
  for (const Json& wanted : defaults) {
    if (json::str(wanted, {"metadata", "name"}) != name) continue;
    Json spec = json::find(object, "spec"), fixed = wanted["spec"];
    const bool tunable = fixed.contains("exempt");
    spec.erase("exempt");
    fixed.erase("exempt");
    if (spec != fixed)
      errors.invalid("spec", json::find(object, "spec"),
                     "spec of '" + name + "' " + (tunable ? "except the 'spec.exempt' field " : "") +
                         "must equal the fixed value");
  }
}

void validate_percent(FieldErrors& errors, const std::string& at, const Json& value) {
  if (value.is_number() && (value < 0 || value > 100))
    errors.invalid(at, value, "must be between 0 and 100, inclusive");
}

void validate_shares(FieldErrors& errors, const std::string& at, const Json& bounds) {
  const Json& shares = json::find(bounds, "nominalConcurrencyShares");
  if (shares.is_number() && shares < 0)
    errors.invalid(child(at, "nominalConcurrencyShares"), shares, "must be a non-negative integer");
  validate_percent(errors, child(at, "lendablePercent"), json::find(bounds, "lendablePercent"));
  const Json& borrowing = json::find(bounds, "borrowingLimitPercent");
  if (borrowing.is_number() && borrowing < 0)
    errors.invalid(child(at, "borrowingLimitPercent"), borrowing, "if specified, must be a non-negative integer");
}

void validate_queuing(FieldErrors& errors, const std::string& at, const Json& queuing) {
  const int64_t queues = json::integer(queuing, "queues"), hand = json::integer(queuing, "handSize");
  if (json::integer(queuing, "queueLengthLimit") <= 0)
    errors.invalid(child(at, "queueLengthLimit"), json::find(queuing, "queueLengthLimit"), "must be positive");
  if (queues <= 0) errors.invalid(child(at, "queues"), queues, "must be positive");
  else if (queues > 10'000'000) errors.invalid(child(at, "queues"), queues, "must not be greater than 10000000");
  if (hand <= 0) return errors.invalid(child(at, "handSize"), hand, "must be positive");
  if (hand > queues)
    return errors.invalid(child(at, "handSize"), hand,
                          "should not be greater than queues (" + std::to_string(queues) + ")");
  // How many hands there can be, as one hash chooses among them.
  if (std::log2(static_cast<double>(queues)) * static_cast<double>(hand) > 60)
    errors.invalid(child(at, "handSize"), hand,
                   "required entropy bits of deckSize " + std::to_string(queues) + " and handSize " +
                       std::to_string(hand) + " should not be greater than 60");
}

void validate_limited(FieldErrors& errors, const std::string& at, const Json& limited) {
  validate_shares(errors, at, limited);
  const Json& response = json::find(limited, "limitResponse");
  const Json& queuing = json::find(response, "queuing");
  const std::string type = json::str(response, "type"), path = child(at, "limitResponse");
  if (type == "Reject") {
    if (!queuing.is_null())
      errors.forbidden(child(path, "queuing"), "must be nil if limited.limitResponse.type is not Limited");
  } else if (type == "Queue") {
    if (queuing.is_null())
      errors.required(child(path, "queuing"), "must not be empty if limited.limitResponse.type is Limited");
    else validate_queuing(errors, child(path, "queuing"), queuing);
  } else {
    errors.not_supported(child(path, "type"), type, {"Queue", "Reject"});
  }
}

}  // namespace

void validate_flow_schema(FieldErrors& errors, const Json& object, const Json*) {
  const Json& spec = json::find(object, "spec");
  const int64_t precedence = json::integer(spec, "matchingPrecedence");
  if (precedence <= 0) errors.invalid("spec.matchingPrecedence", precedence, "must be a positive value");
  if (precedence > 10000) errors.invalid("spec.matchingPrecedence", precedence, "must not be greater than 10000");
  if (precedence == 1 && json::str(object, {"metadata", "name"}) != "exempt")
    errors.invalid("spec.matchingPrecedence", precedence,
                   "only the schema named 'exempt' may have matchingPrecedence 1");
  if (const Json& method = json::find(spec, "distinguisherMethod");
      !method.is_null() && !is_among(json::str(method, "type"), "ByNamespace ByUser"))
    errors.not_supported("spec.distinguisherMethod.type", method, {"ByNamespace", "ByUser"});
  const std::string level = json::str(spec, {"priorityLevelConfiguration", "name"});
  if (level.empty()) errors.required("spec.priorityLevelConfiguration.name", "must reference a priority level");
  else check(errors, "spec.priorityLevelConfiguration.name", level, dns_subdomain_problem(level));
  const Json& rules = list_of(spec, "rules");
  for (size_t i = 0; i < rules.size(); ++i) validate_flow_rule(errors, index("spec.rules", i), rules[i]);
  validate_mandatory(errors, object, default_flow_schemas());
}

void validate_priority_level(FieldErrors& errors, const Json& object, const Json* old) {
  const Json& spec = json::find(object, "spec");
  if (old != nullptr && spec == json::find(*old, "spec")) return;  // what was accepted may stay
  const Json &limited = json::find(spec, "limited"), &exempt = json::find(spec, "exempt");
  const std::string type = json::str(spec, "type");
  if ((json::str(object, {"metadata", "name"}) == "exempt") != (type == "Exempt"))
    errors.invalid("spec.type", type, "must be 'Exempt' if and only if `name` is 'exempt'");
  if (type == "Exempt") {
    if (!limited.is_null()) errors.forbidden("spec.limited", "must be nil if the type is not Limited");
    validate_shares(errors, "spec.exempt", exempt);
  } else if (type == "Limited") {
    if (!exempt.is_null()) errors.forbidden("spec.exempt", "must be nil if the type is Limited");
    if (limited.is_null()) errors.required("spec.limited", "must not be empty when type is Limited");
    else validate_limited(errors, "spec.limited", limited);
  } else {
    errors.not_supported("spec.type", type, {"Exempt", "Limited"});
  }
  validate_mandatory(errors, object, default_priority_levels());
}

void validate_flow_status(FieldErrors& errors, const Json& object, const Json& old) {
  tell_new_faults(errors, object, &old, [](const Spot& any) {
    Texts types;
    for (const Spot& condition : any["status.conditions"])
      if (condition["type"].need()) condition["type"].unique(types);
  });
}

}  // namespace skerry::api
