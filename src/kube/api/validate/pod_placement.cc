// What a pod tells the scheduler: selectors, affinities, spread, tolerations, gates.
#include <map>
#include "kube/api/validate/pod_parts.h"
#include "kube/api/validate/pod_rules.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

constexpr const char* kRequiredTerms = "requiredDuringSchedulingIgnoredDuringExecution";
constexpr const char* kPreferredTerms = "preferredDuringSchedulingIgnoredDuringExecution";

void check_node_expression(const Spot& expression, bool preferred) {
  const Spot op = expression["operator"], values = expression["values"];
  if (!op.is("In NotIn Exists DoesNotExist Gt Lt")) op.invalid("not a valid selector operator");
  if (op.is("In NotIn")) values.need("must be specified when `operator` is 'In' or 'NotIn'");
  if (op.is("Exists DoesNotExist") && !values.empty())
    values.forbidden("may not be specified when `operator` is 'Exists' or 'DoesNotExist'");
  if (op.is("Gt Lt") && values.size() != 1)
    values.required("must be specified single value when `operator` is 'Lt' or 'Gt'");
  expression["key"].check(qualified_name_problem);
  for (const Spot& value : values) {
    if (!preferred) value.check(label_value_problem);
    else if (const std::string problems = label_value_problem(value.text()); !problems.empty())
      for (std::string_view problem : split(problems, '\n'))
        value.warn((value.text() + " is invalid, ").append(problem));
  }
}

void check_node_field(const Spot& field) {
  if (!field["operator"].is("In NotIn")) field["operator"].invalid("not a valid selector operator");
  else if (field["values"].size() != 1)
    field["values"].required("must be only one value when `operator` is 'In' or 'NotIn' for node field selector");
  if (!field["key"].is("metadata.name")) return field["key"].invalid("not a valid field selector key");
  for (const Spot& value : field["values"]) value.check(dns_subdomain_problem);
}

void check_node_term(const Spot& term, bool preferred, bool warns) {
  for (const Spot& expression : term["matchExpressions"]) {
    check_node_expression(expression, preferred);
    if (warns) warn_of_node_label(expression["key"]);
  }
  for (const Spot& field : term["matchFields"]) check_node_field(field);
}

void check_term_weight(const Spot& weight) {
  if (weight.number() < 1 || weight.number() > 100) weight.invalid("must be in the range 1-100");
}

// Of a term of affinity, or a constraint of spread.
void check_selected_pods(const Spot& term) {
  const Spot selector = term["labelSelector"], matching = term["matchLabelKeys"], differing = term["mismatchLabelKeys"];
  if (!selector) {
    selector.warn("a null labelSelector results in matching no pod");
    return term.forbid_all("matchLabelKeys mismatchLabelKeys", "must not be specified when labelSelector is not set");
  }
  selector.apply(validate_label_selector);
  for (const Spot& key : differing) key.check(qualified_name_problem);
  // A pod's selector has got an expression for each of these keys by now: only a second mention is a fault.
  Positions mentions;
  for (const Spot& label : selector["matchLabels"]) ++mentions[label.name()];
  for (const Spot& expression : selector["matchExpressions"]) ++mentions[expression["key"].text()];
  const Texts others = differing.texts();
  for (const Spot& key : matching) {
    key.check(qualified_name_problem);
    if (mentions[key.text()] > 1)
      key.told_at(term.at(key.position())).invalid("exists in both matchLabelKeys and labelSelector");
    if (others.contains(key.text())) key.invalid("exists in both matchLabelKeys and mismatchLabelKeys");
  }
}

void check_pod_term(const Spot& term) {
  check_selected_pods(term);
  term["namespaceSelector"].apply(validate_label_selector);
  for (const Spot& name : term["namespaces"]) term["namespace"].check(dns_label_problem, name.text());
  term["topologyKey"].need("can not be empty");
  term["topologyKey"].check(qualified_name_problem);
}

void check_affinity(const Spot& affinity) {
  const Spot nodes = affinity["nodeAffinity"];
  if (const Spot required = nodes[kRequiredTerms]) check_node_selector(required, true);
  for (const Spot& weighted : nodes[kPreferredTerms]) {
    check_term_weight(weighted["weight"]);
    check_node_term(weighted["preference"], true, true);
  }
  for (const char* kind : {"podAffinity", "podAntiAffinity"}) {
    const Spot pods = affinity[kind];
    for (const Spot& term : pods[kRequiredTerms]) check_pod_term(term);
    for (const Spot& weighted : pods[kPreferredTerms]) {
      check_term_weight(weighted["weight"]);
      check_pod_term(weighted["podAffinityTerm"]);
    }
  }
}

void check_spread(const Spot& constraints) {
  std::map<std::string, size_t> last;
  for (const Spot& constraint : constraints) {
    const Spot key = constraint["topologyKey"], when = constraint["whenUnsatisfiable"],
               domains = constraint["minDomains"];
    for (const Spot& count : {constraint["maxSkew"], domains})
      if (count && count.number() <= 0) count.invalid("must be greater than zero");
    key.need("can not be empty");
    warn_of_node_label(key);
    when.one_of("DoNotSchedule ScheduleAnyway");
    const std::string pair = "{" + key.text() + ", " + when.text() + "}";
    if (last.contains(pair)) {
      const Spot earlier = constraints.at(last[pair]);
      earlier["{topologyKey, whenUnsatisfiable}"].duplicate(pair);
    }
    last[pair] = constraint.position();
    if (domains && !when.is("DoNotSchedule"))
      domains.invalid("can only use minDomains if whenUnsatisfiable=DoNotSchedule, not " + when.text());
    constraint["nodeAffinityPolicy"].one_of("Honor Ignore");
    constraint["nodeTaintsPolicy"].one_of("Honor Ignore");
    check_selected_pods(constraint);
  }
}

void check_toleration(const Spot& toleration) {
  const Spot key = toleration["key"], op = toleration["operator"], effect = toleration["effect"],
             value = toleration["value"].told_at(op);
  if (!key.empty()) key.check(qualified_name_problem);
  else if (!op.is("Exists"))
    op.invalid_text(op.text(),
                    "operator must be Exists when `key` is empty, which means \"match all values and all keys\"");
  if (toleration["tolerationSeconds"] && !effect.is("NoExecute"))
    effect.invalid_text(effect.text(), "effect must be 'NoExecute' when `tolerationSeconds` is set");
  if (op.empty() || op.is("Equal")) {
    if (!is_label_value(value.text())) value.invalid(in_one_line(label_value_problem(value.text()), ";"));
  } else if (!op.is("Exists")) {
    op.unsupported("Equal Exists");
  } else if (!value.empty()) {
    value.invalid("value must be empty when `operator` is 'Exists'");
  }
  if (!effect.empty()) effect.one_of("NoSchedule PreferNoSchedule NoExecute");
}

}  // namespace

std::string node_label_advice(std::string_view key) {
  if (key == "node-role.kubernetes.io/master") return "use \"node-role.kubernetes.io/control-plane\" instead";
  const std::string_view successor = newer_node_label(key);
  if (successor == key) return "";
  return std::string("deprecated since ") + (successor.starts_with("kubernetes.io") ? "v1.14" : "v1.17") + "; use " +
         in_quotes(successor) + " instead";
}

std::string_view newer_node_label(std::string_view key) {
  static constexpr const char* kRenamed[][2] = {
      {"beta.kubernetes.io/arch", "kubernetes.io/arch"},
      {"beta.kubernetes.io/os", "kubernetes.io/os"},
      {"beta.kubernetes.io/instance-type", "node.kubernetes.io/instance-type"},
      {"failure-domain.beta.kubernetes.io/region", "topology.kubernetes.io/region"},
      {"failure-domain.beta.kubernetes.io/zone", "topology.kubernetes.io/zone"}};
  for (const auto& [older, newer] : kRenamed)
    if (key == older) return newer;
  return key;
}

void warn_of_node_label(const Spot& key) {
  if (const std::string advice = node_label_advice(key.text()); !advice.empty()) key.warn(key.text() + " is " + advice);
}

void check_node_selector(const Spot& selector, bool warns) {
  const Spot terms = selector["nodeSelectorTerms"];
  terms.need("must have at least one node selector term");
  for (const Spot& term : terms) check_node_term(term, false, warns);
}

void check_placement(const Spot& spec) {
  spec["nodeSelector"].apply(validate_labels);
  for (const Spot& label : spec["nodeSelector"]) label.warn(node_label_advice(label.name()));
  if (const Spot affinity = spec["affinity"]) check_affinity(affinity);
  check_spread(spec["topologySpreadConstraints"]);
  for (const Spot& toleration : spec["tolerations"]) check_toleration(toleration);
  Texts gates;
  for (const Spot& gate : spec["schedulingGates"]) {
    const Spot name = gate["name"].told_at(gate);
    name.check(qualified_name_problem);
    name.unique(gates);
  }
  if (const Spot policy = spec["preemptionPolicy"]; policy && policy.need())
    policy.one_of("PreemptLowerPriority Never");
}

void validate_tolerations(FieldErrors& errors, std::string_view path, const Json& tolerations) {
  for (const Spot& toleration : Spot(errors, path, tolerations)) check_toleration(toleration);
}

}  // namespace skerry::api
