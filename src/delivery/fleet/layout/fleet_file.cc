#include "delivery/fleet/layout/fleet_file.h"

#include <algorithm>
#include <map>
#include <set>

#include "delivery/fleet/waves/windows.h"
#include "lib/base/duration.h"
#include "lib/base/similar.h"
#include "lib/base/strings.h"
#include "lib/json/yaml.h"
#include "lib/tree/mount.h"

namespace skerry::fleet {
namespace {

enum class Shape {
  kFields,
  kList,
  kMap,
  kValues,
  kText,
  kName,
  kWord,
  kBoolean,
  kSelector,
  kDuration,
  kShare,
  kPercent,
  kTime
};

struct FileField {
  std::string_view in, name;  // what a list or map holds has the name "*"
  Shape shape;
  std::string_view more = "";  // what `in` is for its content; or the words that it may be
  bool required = false;
};

constexpr FileField kFileFields[] = {
    {"file", "values", Shape::kValues},
    {"file", "groups", Shape::kList, "groups"},
    {"file", "sites", Shape::kMap, "sites"},
    {"file", "siteValues", Shape::kText},
    {"file", "settings", Shape::kValues},
    {"file", "machinesFile", Shape::kText},
    {"file", "applications", Shape::kList, "applications"},
    {"file", "clusters", Shape::kList, "clusters"},
    {"file", "rollout", Shape::kFields, "rollout"},
    {"groups", "*", Shape::kFields, "group"},
    {"group", "name", Shape::kName},
    {"group", "sites", Shape::kSelector, "", true},
    {"group", "values", Shape::kValues},
    {"group", "settings", Shape::kValues},
    {"sites", "*", Shape::kFields, "site"},
    {"site", "values", Shape::kValues},
    {"site", "labels", Shape::kValues},
    {"site", "timeZone", Shape::kText},
    {"site", "settings", Shape::kValues},
    {"site", "machines", Shape::kList, "machines"},
    {"machines", "*", Shape::kFields, "machine"},
    {"machine", "name", Shape::kText, "", true},
    {"machine", "role", Shape::kWord, "server agent"},
    {"machine", "serial", Shape::kText},
    {"machine", "mac", Shape::kText},
    {"machine", "tpm", Shape::kText},
    {"machine", "fingerprint", Shape::kText},
    {"machine", "settings", Shape::kValues},
    {"clusters", "*", Shape::kFields, "cluster"},
    {"cluster", "path", Shape::kText, "", true},
    {"cluster", "sites", Shape::kSelector},
    {"cluster", "pruneLimit", Shape::kShare},
    {"cluster", "timeout", Shape::kDuration},
    {"applications", "*", Shape::kFields, "application"},
    {"application", "name", Shape::kName, "", true},
    {"application", "sites", Shape::kSelector},
    {"application", "path", Shape::kText, "", true},
    {"application", "format", Shape::kWord, "Manifests Kustomize Helm"},
    {"application", "renderAtSite", Shape::kBoolean},
    {"application", "targetNamespace", Shape::kText},
    {"application", "createNamespace", Shape::kBoolean},
    {"application", "serviceAccountName", Shape::kText},
    {"application", "helm", Shape::kFields, "helm"},
    {"application", "decryption", Shape::kFields, "decryption"},
    {"application", "dependsOn", Shape::kList, "texts"},
    {"application", "prune", Shape::kBoolean},
    {"application", "pruneLimit", Shape::kShare},
    {"application", "drift", Shape::kWord, "Repair Report"},
    {"application", "ignore", Shape::kList, "ignores"},
    {"application", "timeout", Shape::kDuration},
    {"application", "rollback", Shape::kBoolean},
    {"application", "deletionPolicy", Shape::kWord, "Delete Orphan"},
    {"helm", "releaseName", Shape::kName},
    {"helm", "values", Shape::kValues},
    {"helm", "valuesFiles", Shape::kList, "texts"},
    {"helm", "valuesFrom", Shape::kList, "references"},
    {"references", "*", Shape::kFields, "reference"},
    {"reference", "kind", Shape::kWord, "ConfigMap Secret", true},
    {"reference", "name", Shape::kText, "", true},
    {"reference", "key", Shape::kText},
    {"reference", "targetPath", Shape::kText},
    {"reference", "optional", Shape::kBoolean},
    {"decryption", "secretName", Shape::kText, "", true},
    {"ignores", "*", Shape::kFields, "ignore"},
    {"ignore", "kind", Shape::kText},
    {"ignore", "name", Shape::kText},
    {"ignore", "paths", Shape::kList, "texts", true},
    {"texts", "*", Shape::kText},
    {"rollout", "waves", Shape::kList, "waves"},
    {"rollout", "windows", Shape::kList, "windows"},
    {"rollout", "maxUnhealthy", Shape::kShare},
    {"rollout", "onFailure", Shape::kWord, "Return Stop"},
    {"rollout", "healthTimeout", Shape::kDuration},
    {"rollout", "absentTimeout", Shape::kDuration},
    {"waves", "*", Shape::kFields, "wave"},
    {"wave", "name", Shape::kName, "", true},
    {"wave", "sites", Shape::kSelector},
    {"wave", "percent", Shape::kPercent},
    {"wave", "soak", Shape::kDuration},
    {"windows", "*", Shape::kFields, "window"},
    {"window", "sites", Shape::kSelector},
    {"window", "days", Shape::kList, "days"},
    {"window", "from", Shape::kTime, "", true},
    {"window", "to", Shape::kTime, "", true},
    {"days", "*", Shape::kWord, kWeekdays},
};

const FileField* file_field(std::string_view in, std::string_view name) {
  for (const FileField& field : kFileFields)
    if (field.in == in && field.name == name) return &field;
  return nullptr;
}

// Of 3, "3" or "3%"; negative for anything else.
int amount_of_share(const Json& value) {
  if (value.is_number_integer()) return static_cast<int>(std::clamp<int64_t>(value.get<int64_t>(), -1, 1'000'000));
  const std::string text = value.is_string() ? value.get<std::string>() : "";
  if (const auto number = parse_int(text)) return amount_of_share(*number);
  const int64_t percent = text.ends_with('%') ? parse_int(text.substr(0, text.size() - 1)).value_or(-1) : -1;
  return percent >= 0 && percent <= 100 ? static_cast<int>(percent) : -1;
}

// What it must be and is not; "" if it is.
std::string misfit(const FileField& field, const Json& value) {
  const std::string text = value.is_string() ? value.get<std::string>() : "";
  switch (field.shape) {
    case Shape::kFields:
    case Shape::kMap:
    case Shape::kValues:
      return value.is_object() ? "" : "a map";
    case Shape::kList:
      return value.is_array() && value.size() <= 1000 ? "" : "a list of at most 1,000 items";
    case Shape::kText:
      return !text.empty() ? "" : value.is_number() ? "a text, in quotes" : "a text";
    case Shape::kName:
      return is_dns_label(text) && text.size() <= 53 ? "" : "at most 53 of a-z, 0-9 and '-'";
    case Shape::kBoolean:
      return value.is_boolean() ? "" : "true or false";
    case Shape::kShare:
      return amount_of_share(value) >= 0 ? "" : "a number or a percentage, like 3 or 10%";
    case Shape::kPercent:
      return amount_of_share(value) >= 1 && amount_of_share(value) <= 100 ? "" : "a whole number from 1 to 100";
    case Shape::kTime:
      return time_of_day(text) ? "" : "a time of day in quotes, like \"22:30\"";
    case Shape::kWord:
      return std::ranges::count(split(field.more, ' '), text) ? "" : "one of: " + std::string(field.more);
    case Shape::kDuration: {
      const auto duration = parse_duration(text);
      const bool fits =
          duration && duration->count() >= 0 && *duration <= std::chrono::days(365) && text.find('.') == text.npos;
      return fits ? "" : "a duration, like 90s or 1h30m";
    }
    case Shape::kSelector: {
      const std::string wanted = "a label selector, like \"kind=shop,region in (north,east)\"";
      const auto selector = api::LabelSelector::parse(text);
      return !selector ? wanted + ": " + selector.error().message : selector->empty() ? wanted : "";
    }
  }
  return "";
}

using Mistakes = std::vector<std::string>;
void check_shape(const FileField& field, const Json& value, const std::string& place, Mistakes& mistakes);

void check_file_fields(std::string_view in, const Json& value, const std::string& prefix, Mistakes& mistakes) {
  std::vector<std::string_view> known;
  for (const FileField& field : kFileFields) {
    if (field.in != in) continue;
    known.push_back(field.name);
    if (field.required && !value.contains(field.name))
      mistakes.push_back(prefix + std::string(field.name) + " is missing");
  }
  for (auto it = value.begin(); it != value.end(); ++it) {
    if (const FileField* field = file_field(in, it.key())) {
      check_shape(*field, *it, prefix + it.key(), mistakes);
      continue;
    }
    std::string hint = did_you_mean(it.key(), known);
    if (hint.empty()) hint = " (there are: " + join({known.begin(), known.end()}, ", ") + ")";
    mistakes.push_back(prefix + it.key() + " is not a known field" + hint);
  }
}

void check_shape(const FileField& field, const Json& value, const std::string& place, Mistakes& mistakes) {
  if (mistakes.size() >= 20) return;
  if (const std::string wanted = misfit(field, value); !wanted.empty())
    return mistakes.push_back(place + " must be " + wanted);
  if (field.shape == Shape::kFields) check_file_fields(field.more, value, place + ".", mistakes);
  if (field.shape != Shape::kList && field.shape != Shape::kMap) return;
  for (const auto& item : value.items())
    check_shape(*file_field(field.more, "*"), item.value(),
                place + "[" + json::str(item.value(), "name", item.key()) + "]", mistakes);
}

// From here on the shapes are right.

api::LabelSelector sites_of_entry(const Json& entry) { return *api::LabelSelector::parse(json::str(entry, "sites")); }

seconds duration_in(const Json& entry, std::string_view key, seconds fallback) {
  return std::chrono::ceil<seconds>(parse_duration(json::str(entry, key)).value_or(fallback));
}

RolloutPolicy policy_of_entry(const Json& entry, Mistakes& mistakes) {
  RolloutPolicy policy;
  policy.waves.clear();
  bool all_taken = false;
  for (const Json& one : json::list_of(entry, "waves")) {
    const Wave wave{json::str(one, "name"), sites_of_entry(one), amount_of_share(one.value("percent", Json(100))),
                    duration_in(one, "soak", {})};
    if (all_taken)
      mistakes.push_back("rollout.waves[" + wave.name + "] has no sites left: give " + policy.waves.back().name +
                         " sites or a percent");
    all_taken = wave.sites.empty() && wave.percent == 100;
    policy.waves.push_back(wave);
  }
  if (!all_taken) policy.waves.push_back({.name = policy.waves.empty() ? "all" : "rest"});
  for (const Json& one : json::list_of(entry, "windows")) {
    MaintenanceWindow& window = policy.windows.emplace_back(window_of_entry(one));
    window.sites = sites_of_entry(one);
    if (window.days == 0 || window.length == seconds(0)) mistakes.push_back("one of rollout.windows never opens");
  }
  if (const Json& share = json::find(entry, "maxUnhealthy"); !share.is_null()) {
    policy.max_unhealthy = amount_of_share(share);
    policy.max_unhealthy_is_percent = json::str(entry, "maxUnhealthy").ends_with('%');
  }
  policy.returns = json::str(entry, "onFailure") != "Stop";
  policy.health_timeout = duration_in(entry, "healthTimeout", policy.health_timeout);
  policy.absent_timeout = duration_in(entry, "absentTimeout", policy.absent_timeout);
  if (policy.health_timeout == seconds(0)) mistakes.push_back("rollout.healthTimeout must be more than 0");
  return policy;
}

std::vector<FleetFile::Application> applications_of_entries(const Json& entries, Mistakes& mistakes) {
  std::multimap<std::string, const Json*> by_name;
  for (const Json& entry : entries) by_name.emplace(json::str(entry, "name"), &entry);
  std::vector<FleetFile::Application> out;
  for (const auto& [name, entry] : by_name) {
    FleetFile::Application one{name,
                               sites_of_entry(*entry),
                               json::boolean(*entry, "renderAtSite"),
                               json::strings(json::find(*entry, "dependsOn")),
                               *entry,
                               json::boolean(*entry, "isCluster")};
    for (const char* key : {"name", "sites", "renderAtSite", "isCluster"}) one.spec.erase(key);
    if (const auto count = parse_int(json::str(one.spec, "pruneLimit"))) one.spec["pruneLimit"] = *count;
    one.spec.emplace("targetNamespace", "default");
    one.spec.emplace("createNamespace", true);
    if (!out.empty() && out.back().name == name &&
        (out.back().sites.empty() || out.back().sites.to_string() == one.sites.to_string()))
      mistakes.push_back(one.is_cluster
                             ? "clusters: an earlier entry, or the application gitops, leaves no sites to " +
                                   json::str(*entry, "path")
                             : "applications[" + name + "] appears twice, and the first leaves no sites to the second");
    out.push_back(std::move(one));
  }
  return out;
}

void check_dependencies(const std::vector<FleetFile::Application>& applications, Mistakes& mistakes) {
  std::vector<std::string_view> names;
  for (const auto& one : applications) names.push_back(one.name);
  for (const auto& one : applications)
    for (const std::string& other : one.depends_on)
      if (!std::binary_search(names.begin(), names.end(), other))
        return mistakes.push_back("applications[" + one.name + "].dependsOn: there is no " + other +
                                  did_you_mean(other, names));
  std::set<std::string> waiting(names.begin(), names.end());
  while (!waiting.empty()) {
    std::set<std::string> still;
    for (const auto& one : applications)
      for (const std::string& other : one.depends_on)
        if (waiting.contains(other)) still.insert(one.name);
    if (still == waiting)
      return mistakes.push_back("dependsOn has a cycle: " + join({still.begin(), still.end()}, ", "));
    waiting = std::move(still);
  }
}

Declarations declarations_of_file(const Json& top, Mistakes& mistakes) {
  Declarations declarations;
  const auto note = [&](const std::string& place, const Status& added) {
    if (!added && mistakes.size() < 20) mistakes.push_back(place + ": " + added.error().message);
  };
  note("settings", declarations.add_group({}, json::find(top, "settings")));
  for (const Json& group : json::list_of(top, "groups")) {
    if (!group.contains("values") && !group.contains("settings"))
      mistakes.emplace_back("each of groups needs values or settings");
    note("groups", declarations.add_group(sites_of_entry(group), json::find(group, "settings")));
  }
  // Values alone do not create a Site, which would keep a wildcard token from registering it.
  for (const auto& site : json::object_or_empty(json::find(top, "sites")).items())
    if (site.value().size() != 1 || !site.value().contains("values"))
      note("sites[" + site.key() + "]", declarations.add_site(site.key(), site.value()));
  return declarations;
}

}  // namespace

Result<FleetFile> FleetFile::parse(const std::string& name, std::string_view text) {
  const auto wrong = [&](const std::string& why) { return Error(Reason::kInvalid, name + ": " + why); };
  auto documents = json::parse_yaml_stream(text);
  if (!documents) return wrong(documents.error().message);
  if (documents->size() != 1 || !documents->front().is_object())
    return wrong("it must be one document, a map with `applications`");
  Json& top = documents->front();
  Mistakes mistakes;
  check_file_fields("file", top, "", mistakes);
  if (!top.contains("applications") && !top.contains("clusters"))
    mistakes.insert(mistakes.begin(), "applications is missing");
  if (!mistakes.empty()) return wrong(join(mistakes, "; "));

  FleetFile file;
  file.declarations = declarations_of_file(top, mistakes);
  if (top.contains("machinesFile")) file.machines_file = clean_path("./" + json::str(top, "machinesFile"));
  file.values = std::move(top["values"]);
  file.sites = std::move(top["sites"]);
  if (top.contains("siteValues")) file.site_values = clean_path("./" + json::str(top, "siteValues"));
  if (file.site_values == ".") mistakes.push_back("siteValues must be a directory of its own");
  for (const Json& group : json::list_of(top, "groups"))
    file.groups.push_back({sites_of_entry(group), json::find(group, "values")});
  for (Json cluster : Json(json::list_of(top, "clusters"))) {
    cluster.update({{"name", "gitops"}, {"isCluster", true}});  // the name that --gitops gives it
    top["applications"].push_back(std::move(cluster));
  }
  file.applications = applications_of_entries(top["applications"], mistakes);
  file.rollout = policy_of_entry(top["rollout"], mistakes);
  check_dependencies(file.applications, mistakes);
  if (!mistakes.empty()) return wrong(join(mistakes, "; "));
  return file;
}

Result<tree::Tree> without_site_values(const tree::Tree& files, const tree::Tree& commit, const std::string& path) {
  if (!commit.has(path)) return files;
  const auto documents = json::parse_yaml_stream(TRY(commit.read(path)));
  if (!documents || documents->empty()) return files;
  const Json& top = documents->front();
  if (!top.contains("applications") && !top.contains("clusters")) return files;
  const std::string own = commit.find(path)->path, directory = clean_path("./" + json::str(top, "siteValues")) + "/";
  const tree::File* machines = commit.find(clean_path("./" + json::str(top, "machinesFile")));
  return tree::filter(files, [&](const tree::File& file) {
    return file.path != own && (!machines || file.path != machines->path) && !file.path.starts_with(directory);
  });
}

}  // namespace skerry::fleet
