#include <algorithm>

#include "kube/auth/rbac.h"
#include "lib/base/strings.h"

namespace skerry::auth {
namespace {

bool has(const std::vector<std::string>& list, std::string_view value) {
  return std::find(list.begin(), list.end(), value) != list.end();
}

bool url_matches(const std::string& pattern, const std::string& path) {
  if (pattern == "*" || pattern == path) return true;
  return ends_with(pattern, "*") && starts_with(path, std::string_view(pattern).substr(0, pattern.size() - 1));
}

bool resource_matches(const std::vector<std::string>& resources, const std::string& resource,
                      const std::string& subresource) {
  std::string combined = subresource.empty() ? resource : resource + "/" + subresource;
  if (has(resources, "*") || has(resources, combined)) return true;
  return !subresource.empty() && has(resources, "*/" + subresource);
}

// Whether one held rule covers a rule of single verb, group, resource (or URL).
bool covers(const PolicyRule& held, const PolicyRule& wanted) {
  const std::string& verb = wanted.verbs.front();
  if (!has(held.verbs, "*") && !has(held.verbs, verb)) return false;
  if (!wanted.non_resource_urls.empty()) {
    const std::string& url = wanted.non_resource_urls.front();
    for (const auto& pattern : held.non_resource_urls)
      if (pattern == url || pattern == "*" ||
          (ends_with(pattern, "*") && starts_with(url, std::string_view(pattern).substr(0, pattern.size() - 1))))
        return true;
    return false;
  }
  if (!has(held.api_groups, "*") && !has(held.api_groups, wanted.api_groups.front())) return false;
  const std::string& combined = wanted.resources.front();
  size_t slash = combined.find('/');
  bool resource_ok = has(held.resources, "*") || has(held.resources, combined) ||
                     (slash != std::string::npos && has(held.resources, "*" + combined.substr(slash)));
  if (!resource_ok) return false;
  if (held.resource_names.empty()) return true;
  return !wanted.resource_names.empty() && has(held.resource_names, wanted.resource_names.front());
}

// Hands `take` the rules of single verb, group, resource and name (or URL) until it returns false, as this does then.
template <class Take>
bool break_down(const PolicyRule& rule, Take&& take) {
  for (const auto& verb : rule.verbs) {
    for (const auto& group : rule.api_groups) {
      if (rule.resources.empty()) break;
      for (const auto& resource : rule.resources) {
        if (rule.resource_names.empty() && !take({{verb}, {group}, {resource}, {}, {}})) return false;
        for (const auto& name : rule.resource_names)
          if (!take({{verb}, {group}, {resource}, {name}, {}})) return false;
      }
    }
    for (const auto& url : rule.non_resource_urls)
      if (!take({{verb}, {}, {}, {}, {url}})) return false;
  }
  return true;
}

// About its bytes in memory.
size_t weight_of(const PolicyRule& rule) {
  size_t sum = sizeof rule;
  for (const auto* list :
       {&rule.verbs, &rule.api_groups, &rule.resources, &rule.resource_names, &rule.non_resource_urls})
    for (const std::string& word : *list) sum += sizeof word + word.size();
  return sum;
}

}  // namespace

PolicyRule parse_rule(const Json& rule) {
  return {json::strings(json::find(rule, "verbs")), json::strings(json::find(rule, "apiGroups")),
          json::strings(json::find(rule, "resources")), json::strings(json::find(rule, "resourceNames")),
          json::strings(json::find(rule, "nonResourceURLs"))};
}

std::vector<PolicyRule> parse_rules(const Json& role) {
  std::vector<PolicyRule> rules;
  for (const auto& rule : json::array_or_empty(json::find(role, "rules"))) rules.push_back(parse_rule(rule));
  return rules;
}

Json rule_json(const PolicyRule& rule) {
  Json out = {{"verbs", rule.verbs}};
  if (!rule.api_groups.empty()) out["apiGroups"] = rule.api_groups;
  if (!rule.resources.empty()) out["resources"] = rule.resources;
  if (!rule.resource_names.empty()) out["resourceNames"] = rule.resource_names;
  if (!rule.non_resource_urls.empty()) out["nonResourceURLs"] = rule.non_resource_urls;
  return out;
}

bool rule_allows(const PolicyRule& rule, const Attributes& a) {
  if (!has(rule.verbs, "*") && !has(rule.verbs, a.verb)) return false;
  if (!a.is_resource())
    return std::any_of(rule.non_resource_urls.begin(), rule.non_resource_urls.end(),
                       [&](const std::string& pattern) { return url_matches(pattern, a.path); });
  return (has(rule.api_groups, "*") || has(rule.api_groups, a.group)) &&
         resource_matches(rule.resources, a.resource, a.subresource) &&
         (rule.resource_names.empty() || has(rule.resource_names, a.name));
}

std::vector<PolicyRule> uncovered(const std::vector<PolicyRule>& held, const std::vector<PolicyRule>& wanted) {
  // Four lists of a hundred words are a hundred million rights. The work ends within seconds, and what it has not
  // come to counts as missing; it is enough for 20,000 rights of somebody who holds 200 rules.
  constexpr uint64_t kMostWork = 2'000'000'000, kMostMissing = 256 << 10;
  uint64_t of_held = 0, work = 0, of_missing = 0;
  for (const PolicyRule& rule : held) of_held += weight_of(rule);
  std::vector<PolicyRule> missing;
  const auto look_at = [&](PolicyRule single) {
    work += of_held + weight_of(single);
    if (work <= kMostWork && std::ranges::any_of(held, [&](const PolicyRule& h) { return covers(h, single); }))
      return true;
    of_missing += weight_of(single);
    missing.push_back(std::move(single));
    return work <= kMostWork && of_missing < kMostMissing;
  };
  for (const auto& rule : wanted)
    if (!break_down(rule, look_at)) break;
  return missing;
}

}  // namespace skerry::auth
