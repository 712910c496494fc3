#include "control/controllers/reload/rules.h"

#include <algorithm>

#include "control/controllers/object_util.h"
#include "kube/api/reload_state.h"
#include "kube/api/view.h"
#include "lib/base/duration.h"
#include "lib/base/strings.h"

namespace skerry::controllers {
namespace {

constexpr char kReloaderDomain[] = "reloader.stakater.com/";
constexpr size_t kMostReloadSources = 256, kMostReloadPatternSteps = 10'000, kMostReplacedTemplates = 4;

std::string reloader_key(const std::string& prefix, const char* name) { return prefix + kReloaderDomain + name; }

std::set<std::string> comma_separated(const std::string& list) {
  std::set<std::string> items;
  for (const std::string_view item : split(list, ','))
    if (!trim(item).empty()) items.emplace(trim(item));
  return items;
}

}  // namespace

bool ReloadRules::may_apply_to(const api::Object& workload) {
  const Bytes text = workload.bytes();
  return text->find(kReloaderDomain) != std::string::npos || text->find(api::reload::kState) != std::string::npos;
}

ReloadRules::ReloadRules(const Json& workload) {
  read_annotations(workload, "configmap", selections_[0]);
  read_annotations(workload, "secret", selections_[1]);
  read_references(json::find(workload, {"spec", "template", "spec"}));
  if (json::find(workload, "spec").contains("workloadRef")) {
    selections_ = {};
    problems_.emplace_back("with spec.workloadRef, Reloader's annotations must be on that Deployment");
  }
  const std::string key = api::reload::kPausePeriod, period = annotation(workload, key);
  if (period.empty()) return;
  if (const auto parsed = parse_duration(period))
    pause_ = std::clamp<milliseconds>(std::chrono::ceil<milliseconds>(*parsed), pause_, std::chrono::days(7));
  else problems_.push_back(key + ": " + parsed.error().message);
}

// As in Reloader, the pod template's annotations count only if the workload has none for this type.
void ReloadRules::read_annotations(const Json& workload, const std::string& type, Selection& selection) {
  const std::string list = reloader_key(type + ".", "reload"), typed_auto = reloader_key(type + ".", "auto"),
                    any_auto = reloader_key("", "auto"), search = reloader_key("", "search");
  const Json& own = json::find(workload, {"metadata", "annotations"});
  const bool has_own = own.contains(list) || own.contains(typed_auto) || own.contains(any_auto) || own.contains(search);
  const Json& given = has_own ? own : json::find(workload, {"spec", "template", "metadata", "annotations"});

  for (const std::string& key : {typed_auto, any_auto}) {
    const auto value = parse_bool(json::str(given, key, "false"));
    if (!value) problems_.push_back(key + ": it must be \"true\" or \"false\"");
    selection.automatic |= value.value_or(false);
  }
  selection.by_match = json::str(given, search) == "true";
  selection.excluded = comma_separated(json::str(own, reloader_key(type + "s.exclude.", "reload")));
  selection.listed = comma_separated(json::str(given, list));
  size_t steps = 0;
  for (const std::string& item : selection.listed) {
    if (is_dns_label(item)) continue;
    auto pattern = Regex::compile("^(?:" + item + ")$");
    if (!pattern) {
      problems_.push_back(list + ": " + pattern.error().message);
      continue;
    }
    steps += pattern->size();
    if (steps > kMostReloadPatternSteps) return problems_.push_back(list + ": its patterns are too large");
    selection.patterns.push_back(std::move(*pattern));
  }
}

void ReloadRules::read_references(const Json& pod_spec) {
  const auto note = [this](const Json& config_map, const Json& secret) {
    if (config_map.is_object()) selections_[0].referenced.insert(json::str(config_map, "name"));
    if (secret.is_object())
      selections_[1].referenced.insert(json::str(secret, "name", json::str(secret, "secretName")));
  };
  for (const char* list : {"containers", "initContainers"})
    for (const Json& container : json::list_of(pod_spec, list)) {
      for (const Json& env : json::list_of(container, "env"))
        note(json::find(env, {"valueFrom", "configMapKeyRef"}), json::find(env, {"valueFrom", "secretKeyRef"}));
      for (const Json& source : json::list_of(container, "envFrom"))
        note(json::find(source, "configMapRef"), json::find(source, "secretRef"));
    }
  for (const Json& volume : json::list_of(pod_spec, "volumes")) {
    note(json::find(volume, "configMap"), json::find(volume, "secret"));
    for (const Json& source : json::list_of(json::find(volume, "projected"), "sources"))
      note(json::find(source, "configMap"), json::find(source, "secret"));
  }
}

bool ReloadRules::is_listed(ConfigKind kind, const std::string& name) const {
  return of(kind).listed.contains(name) ||
         std::ranges::any_of(of(kind).patterns, [&](const Regex& pattern) { return pattern.search(name); });
}

bool ReloadRules::may_select(ConfigKind kind, const std::string& name) const {
  const Selection& selection = of(kind);
  if (selection.excluded.contains(name)) return false;
  return ((selection.automatic || selection.by_match) && selection.referenced.contains(name)) || is_listed(kind, name);
}

bool ReloadRules::selects(ConfigKind kind, const api::Object& config) const {
  const std::string& name = config.meta().name;
  if (!may_select(kind, name)) return false;
  const auto annotations = api::annotations_in(config);
  if (annotations[reloader_key("", "ignore")] == "true") return false;
  return of(kind).automatic || is_listed(kind, name) || annotations[reloader_key("", "match")] == "true";
}

bool ReloadRules::names(ConfigKind kind, const std::string& name) const {
  return may_select(kind, name) && (of(kind).referenced.contains(name) || of(kind).listed.contains(name));
}

Result<ReloadPlan> plan_reload(const ReloadRules& rules, const std::string& uid, const Json& before,
                               const std::vector<api::ObjectPtr>& config_maps,
                               const std::vector<api::ObjectPtr>& secrets) {
  ReloadPlan plan;
  for (const ConfigKind kind : {ConfigKind::kConfigMap, ConfigKind::kSecret}) {
    const std::string prefix = kind == ConfigKind::kSecret ? "secret/" : "configmap/";
    std::set<std::string> existing;
    for (const api::ObjectPtr& config : kind == ConfigKind::kSecret ? secrets : config_maps) {
      const std::string key = prefix + config->meta().name;
      existing.insert(key);
      if (!rules.selects(kind, *config)) continue;
      const std::string digest = api::reload::digest_of(config->json());
      plan.state[key] = digest;
      if (json::str(before, key, digest) != digest) plan.changed.push_back(key);
    }
    // An object that is deleted and created again has changed if it differs from the deleted one.
    for (const auto& entry : json::object_or_empty(before).items())
      if (const std::string& key = entry.key();
          key.starts_with(prefix) && !existing.contains(key) && rules.names(kind, key.substr(prefix.size())))
        plan.state[key] = entry.value();
  }
  if (plan.state.size() > kMostReloadSources)
    return Error(Reason::kInvalid, "Reloader's annotations select " + std::to_string(plan.state.size()) +
                                       " ConfigMaps and Secrets, but the limit is " +
                                       std::to_string(kMostReloadSources) + ", so none restarts this workload");
  if (!plan.state.is_null()) plan.state["uid"] = uid;
  return plan;
}

std::vector<std::string> changed_since_template(const ReloadPlan& plan, const Json& before, const Json& workload) {
  const Json started_with = api::reload::returned_to(before, workload);
  std::vector<std::string> changed;
  for (const auto& entry : started_with.items())
    if (plan.state.contains(entry.key()) && json::find(plan.state, entry.key()) != entry.value())
      changed.push_back(entry.key());
  return changed;
}

Json state_to_record(const ReloadPlan& plan, const Json& before, const Json& workload, const std::string& replaced) {
  if (plan.state.is_null()) return plan.state;
  const Json returned = api::reload::returned_to(before, workload);
  Json entries = Json::array(), added = json::object_of("template", replaced);
  for (const std::string& key : plan.changed) added[key] = json::find(before, key);
  for (const Json& entry : json::list_of(before, api::reload::kReplaced))
    if (!replaced.empty() && json::str(entry, "template") == replaced) added.update(entry);
    else if (entry != returned) entries.push_back(entry);
  if (!replaced.empty()) entries.push_back(std::move(added));
  if (entries.size() > kMostReplacedTemplates) entries.erase(entries.begin());
  Json state = plan.state;
  if (!entries.empty()) state[api::reload::kReplaced] = std::move(entries);
  return state;
}

}  // namespace skerry::controllers
