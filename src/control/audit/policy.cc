#include "control/audit/policy.h"

#include <algorithm>
#include <span>

#include "lib/base/strings.h"
#include "lib/json/yaml.h"

namespace skerry::audit {
namespace {

constexpr std::string_view kLevels[] = {"None", "Metadata", "Request", "RequestResponse"};
constexpr std::string_view kStages[] = {"RequestReceived", "ResponseStarted", "ResponseComplete", "Panic"};

Error wrong(const std::string& where, const std::string& what) { return {Reason::kBadRequest, where + ": " + what}; }

bool among(const std::vector<std::string>& list, std::string_view value) {
  return std::find(list.begin(), list.end(), value) != list.end();
}

// A name that is spelt wrongly would widen a rule without a word.
Status check_names(const Json& object, const std::string& where, std::initializer_list<std::string_view> known) {
  if (!object.is_object()) return wrong(where, "it has to be a mapping");
  for (const auto& [name, value] : object.items())
    if (std::find(known.begin(), known.end(), name) == known.end()) return wrong(where, "unknown field " + name);
  return {};
}

Result<std::vector<std::string>> texts(const Json& object, const std::string& where, std::string_view field) {
  const Json& list = json::find(object, field);
  std::vector<std::string> out;
  if (list.is_null()) return out;
  const std::string here = where + "." + std::string(field);
  if (!list.is_array()) return wrong(here, "it has to be a list");
  for (const Json& item : list) {
    if (!item.is_string()) return wrong(here, "it has to be a list of texts");
    out.push_back(item.get<std::string>());
  }
  return out;
}

Result<size_t> index_of(std::string_view value, std::span<const std::string_view> words, const std::string& where) {
  const auto found = std::find(words.begin(), words.end(), value);
  if (found != words.end()) return static_cast<size_t>(found - words.begin());
  std::string all;
  for (std::string_view word : words) all += (all.empty() ? "" : ", ") + std::string(word);
  return wrong(where, in_quotes(value) + " is none of " + all);
}

Status read_common(const Json& value, const std::string& where, Wanted& wanted) {
  for (const std::string& stage : TRY(texts(value, where, "omitStages")))
    wanted.omitted |= static_cast<uint8_t>(1 << TRY(index_of(stage, kStages, where + ".omitStages")));
  const Json& omit = json::find(value, "omitManagedFields");
  if (!omit.is_null() && !omit.is_boolean()) return wrong(where + ".omitManagedFields", "it is true or false");
  if (omit.is_boolean()) wanted.managed_fields = !omit.get<bool>();
  return {};
}

Status check_url(const std::string& url, const std::string& where) {
  if (url == "*") return {};
  if (!starts_with(url, "/")) return wrong(where, in_quotes(url) + " does not begin with /");
  if (url.find('*') < url.size() - 1) return wrong(where, in_quotes(url) + " has a * that is not its last character");
  return {};
}

bool fits_url(std::string_view path, std::string_view url) {
  return url == "*" || url == path || (ends_with(url, "*") && starts_with(path, url.substr(0, url.size() - 1)));
}

}  // namespace

std::string_view level_name(Level level) { return kLevels[static_cast<size_t>(level)]; }
std::string_view stage_name(Stage stage) { return kStages[static_cast<size_t>(stage)]; }

Result<Policy::Rule> Policy::parse_rule(const Json& value, const std::string& where, const Wanted& general) {
  TRY(check_names(value, where,
                  {"level", "users", "userGroups", "verbs", "resources", "namespaces", "nonResourceURLs", "omitStages",
                   "omitManagedFields"}));
  Rule rule;
  rule.wanted = general;
  const std::string level = json::str(value, "level");
  if (level.empty()) return wrong(where + ".level", "it is missing");
  rule.wanted.level = static_cast<Level>(TRY(index_of(level, kLevels, where + ".level")));
  TRY(read_common(value, where, rule.wanted));
  rule.users = TRY(texts(value, where, "users"));
  rule.groups = TRY(texts(value, where, "userGroups"));
  rule.verbs = TRY(texts(value, where, "verbs"));
  rule.namespaces = TRY(texts(value, where, "namespaces"));
  rule.urls = TRY(texts(value, where, "nonResourceURLs"));
  for (const std::string& url : rule.urls) TRY(check_url(url, where + ".nonResourceURLs"));
  const Json& resources = json::find(value, "resources");
  if (!resources.is_null() && !resources.is_array()) return wrong(where + ".resources", "it has to be a list");
  for (const Json& item : json::array_or_empty(resources)) {
    const std::string here = where + ".resources[" + std::to_string(rule.resources.size()) + "]";
    TRY(check_names(item, here, {"group", "resources", "resourceNames"}));
    GroupResources row;
    row.group = json::str(item, "group");
    if (!row.group.empty() && !is_dns_subdomain(row.group))
      return wrong(here + ".group", in_quotes(row.group) + " is not a valid API group; leave out the version");
    row.resources = TRY(texts(item, here, "resources"));
    row.names = TRY(texts(item, here, "resourceNames"));
    if (!row.names.empty() && row.resources.empty())
      return wrong(here + ".resourceNames", "using resourceNames requires at least one resource");
    rule.resources.push_back(std::move(row));
  }
  if (!rule.urls.empty() && (!rule.resources.empty() || !rule.namespaces.empty()))
    return wrong(where + ".nonResourceURLs", "rules cannot apply to both regular resources and non-resource URLs");
  return rule;
}

Result<Policy> Policy::parse(std::string_view text) {
  const Json value = TRY(json::parse_yaml(text));
  if (json::str(value, "apiVersion") != "audit.k8s.io/v1" || json::str(value, "kind") != "Policy")
    return Error(Reason::kBadRequest, "it has to be of apiVersion audit.k8s.io/v1 and kind Policy");
  TRY(check_names(value, "policy", {"apiVersion", "kind", "metadata", "rules", "omitStages", "omitManagedFields"}));
  Wanted general;
  TRY(read_common(value, "policy", general));
  const Json& rules = json::find(value, "rules");
  if (!rules.is_array() || rules.empty()) return wrong("rules", "there has to be at least one");
  Policy policy;
  for (const Json& rule : rules)
    policy.rules_.push_back(TRY(parse_rule(rule, "rules[" + std::to_string(policy.rules_.size()) + "]", general)));
  return policy;
}

Wanted Policy::of(const auth::Attributes& asked) const {
  for (const Rule& rule : rules_)
    if (fits(rule, asked)) return rule.wanted;
  return {};
}

bool Policy::fits(const Rule& rule, const auth::Attributes& asked) {
  if (!rule.users.empty() && !among(rule.users, asked.user.name)) return false;
  const auto& groups = asked.user.groups;
  if (!rule.groups.empty() &&
      std::none_of(groups.begin(), groups.end(), [&](const std::string& g) { return among(rule.groups, g); }))
    return false;
  if (!rule.verbs.empty() && !among(rule.verbs, asked.verb)) return false;
  if (!rule.urls.empty())
    return !asked.is_resource() && std::any_of(rule.urls.begin(), rule.urls.end(),
                                               [&](const std::string& url) { return fits_url(asked.path, url); });
  if (rule.namespaces.empty() && rule.resources.empty()) return true;
  if (!asked.is_resource() || (!rule.namespaces.empty() && !among(rule.namespaces, asked.ns))) return false;
  return rule.resources.empty() || std::any_of(rule.resources.begin(), rule.resources.end(),
                                               [&](const GroupResources& row) { return fits(row, asked); });
}

// "pods" means pods alone, "pods/log" that subresource, "pods/*" pods with all of theirs, "*/scale" that of any, "*"
// everything.
bool Policy::fits(const GroupResources& row, const auth::Attributes& asked) {
  if (row.group != asked.group) return false;
  if (row.resources.empty()) return true;
  if (!row.names.empty() && !among(row.names, asked.name)) return false;
  const std::string& sub = asked.subresource;
  const std::string whole = sub.empty() ? asked.resource : asked.resource + "/" + sub;
  return std::any_of(row.resources.begin(), row.resources.end(), [&](const std::string& r) {
    return r == "*" || r == whole || (!sub.empty() && r == "*/" + sub) || r == asked.resource + "/*";
  });
}

}  // namespace skerry::audit
