#include "net/policy/source.h"

#include <algorithm>

namespace skerry::policy {
namespace {

using SourceCondition = Source::Condition;

bool matches_pattern(std::string_view pattern, std::string_view text) {
  if (pattern.ends_with('*')) return text.starts_with(pattern.substr(0, pattern.size() - 1));
  return pattern.starts_with('*') ? text.ends_with(pattern.substr(1)) : text == pattern;
}

std::string attribute_of(SourceCondition::On on, const std::string& ns, const std::string& account) {
  if (on == SourceCondition::On::kNamespace) return ns;
  return on == SourceCondition::On::kPrincipal ? "cluster.local/ns/" + ns + "/sa/" + account : ns + "/" + account;
}

bool names_ingress_in_full(const SourceCondition& condition) {
  return condition.on != SourceCondition::On::kNamespace &&
         std::ranges::count(condition.patterns, attribute_of(condition.on, "kube-system", kIngressName)) > 0;
}

}  // namespace

bool Source::matches(const Party& party, const Directory& directory) const {
  const bool is_ingress = party.kind == Party::Kind::kIngress && std::ranges::any_of(conditions, names_ingress_in_full);
  if (!is_ingress && !directory.is_in_mesh(party)) return matches_anonymous();
  return std::ranges::all_of(conditions, [&](const Condition& condition) {
    const std::string value = attribute_of(condition.on, party.ns, is_ingress ? kIngressName : party.service_account);
    const auto matches_value = [&](const std::string& pattern) { return matches_pattern(pattern, value); };
    return std::ranges::any_of(condition.patterns, matches_value) != condition.is_negated;
  });
}

bool Source::matches_anonymous() const { return std::ranges::all_of(conditions, &Condition::is_negated); }

size_t Source::size() const {
  size_t patterns = 0;
  for (const Condition& condition : conditions) patterns += condition.patterns.size();
  return patterns;
}

std::string Source::to_string() const {
  Json list = Json::array();
  for (const Condition& one : conditions) list.push_back(Json::array({one.on, one.is_negated, one.patterns}));
  return json::dump(list);
}

}  // namespace skerry::policy
