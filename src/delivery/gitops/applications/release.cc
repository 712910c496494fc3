#include "delivery/gitops/applications/release.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "kube/api/catalog.h"
#include "kube/api/reload_state.h"
#include "lib/base/strings.h"

namespace skerry::gitops {
namespace {

constexpr char kHelmDeletePolicy[] = "helm.sh/hook-delete-policy";
constexpr char kArgoDeletePolicy[] = "argocd.argoproj.io/hook-delete-policy";

// Within a wave: what pods need before what makes pods, and what would stand in the others' way last.
size_t rank_of_kind(std::string_view kind) {
  constexpr std::string_view kOrder[] = {"Namespace",
                                         "CustomResourceDefinition",
                                         "PriorityClass",
                                         "RuntimeClass",
                                         "StorageClass",
                                         "IngressClass",
                                         "NetworkPolicy",
                                         "ImageSignaturePolicy",
                                         "ResourceQuota",
                                         "LimitRange",
                                         "ServiceAccount",
                                         "Secret",
                                         "ConfigMap",
                                         "PersistentVolume",
                                         "PersistentVolumeClaim",
                                         "ClusterRole",
                                         "Role",
                                         "ClusterRoleBinding",
                                         "RoleBinding",
                                         "Service",
                                         "DaemonSet",
                                         "Deployment",
                                         "StatefulSet",
                                         "Source",
                                         "HelmChartConfig",
                                         "HelmChart"};
  if (kind.ends_with("WebhookConfiguration") || kind == "APIService") return std::size(kOrder) + 1;
  return static_cast<size_t>(std::find(std::begin(kOrder), std::end(kOrder), kind) - kOrder);
}

std::vector<std::string> hook_moments(const Json& object) {
  const std::string argo = annotation_in(object, "argocd.argoproj.io/hook");
  const std::string list = to_lower(argo.empty() ? annotation_in(object, "helm.sh/hook") : argo);
  std::vector<std::string> out;
  for (std::string_view word : split(list, ',')) {
    word = trim(word);
    const std::string side = word.starts_with("pre") ? "pre-" : "post-";
    if (word == "presync" || word == "postsync") out.insert(out.end(), {side + "install", side + "upgrade"});
    else if (word == "predelete" || word == "postdelete") out.push_back(side + "delete");
    else if (!word.empty() && word != "crd-install") out.emplace_back(word);
  }
  return out;
}

Result<int64_t> wave_of_object(const Json& object, bool hook) {
  for (const char* key : {"skerry.io/wave", "argocd.argoproj.io/sync-wave"}) {
    const std::string text = annotation_in(object, key);
    if (text.empty()) continue;
    if (const auto wave = parse_int(trim(text))) return *wave;
    return Error(Reason::kInvalid, ObjectId::of(object).text() + ": " + key + " is not a whole number");
  }
  return hook ? parse_int(annotation_in(object, "helm.sh/hook-weight")).value_or(0) : 0;
}

// As it can be applied again and again.
Status tidy_manifest(Json& object) {
  Json& metadata = object["metadata"];
  for (const char* key : {"uid", "resourceVersion", "generation", "creationTimestamp", "managedFields"})
    metadata.erase(key);
  if (const Json& notes = json::find(metadata, "annotations"); !notes.is_null() && !notes.is_object())
    return Error(Reason::kInvalid, ObjectId::of(object).text() + ": metadata.annotations is not a map");
  // An exported workload has it, and its controller would undo each repair.
  if (json::find(metadata, "annotations").contains(api::reload::kState))
    metadata["annotations"].erase(api::reload::kState);
  if (!ObjectId::of(object).is("", "Secret") || !json::find(object, "stringData").is_object()) return {};
  // Keys that came as stringData would be nobody's in data, and so never go.
  Json data = json::object_or_empty(json::find(object, "data"));
  for (const auto& [key, value] : object["stringData"].items()) {
    if (!value.is_string() && !value.is_null())
      return Error(Reason::kInvalid, ObjectId::of(object).text() + ": stringData." + key + " is not a string");
    data[key] = value.is_null() ? "" : base64_encode(value.get<std::string>());
  }
  object["data"] = std::move(data);
  object.erase("stringData");
  return {};
}

bool is_hook_of_phase(const Release::Item& item, const std::string& side, const std::string& occasion,
                      const ToolRules& rules) {
  if (occasion == "rollback" && !rules.runs_rollback_hooks) return false;
  if (is_updated_install_hook(item, occasion, rules)) return has_moment(item, side + "install");
  if (occasion != "restore") return has_moment(item, side + occasion);
  const bool was_created = has_moment(item, side + "install") || has_moment(item, side + "upgrade") ||
                           (side == "pre-" && has_moment(item, "sync"));
  return was_created && !runs_to_completion(item.id) && !starts_action(item.id) &&
         !hook_is_removed(item.object(), true, rules);
}

// `side` is "pre-" or "post-".
void add_hook_steps(const Release& release, const std::string& side, const std::string& occasion,
                    const ToolRules& rules, std::vector<ReleaseStep>& steps) {
  ReleaseStep clear{ReleaseStep::kClearHooks};
  for (const Release::Item& item : release.items)
    if (is_hook_of_phase(item, side, occasion, rules)) clear.items.push_back(&item);
  if (rules.orders_hooks_by_name)
    std::ranges::stable_sort(clear.items, {}, [](const Release::Item* item) {
      return std::tuple(item->wave, std::string_view(item->id.name), rank_of_kind(item->id.kind));
    });
  for (const Release::Item* item : clear.items) steps.push_back({ReleaseStep::kHook, {item}});
  if (!clear.items.empty()) steps.push_back(std::move(clear));
}

bool is_backup_schedule(const Release::Item& item) {
  return item.hooks.empty() && item.id.is("skerry.io", "BackupSchedule");
}

// On a reinstalled machine a BackupSchedule restores the volumes, so no claim, pod or hook may come before it. The
// restored claims need their StorageClasses.
ReleaseStep restore_step(const Release& release) {
  ReleaseStep step{.restores = true};
  if (std::ranges::none_of(release.items, is_backup_schedule)) return step;
  for (const Release::Item& item : release.items)
    if (item.hooks.empty() && item.id.is("storage.k8s.io", "StorageClass")) step.items.push_back(&item);
  for (const Release::Item& item : release.items)
    if (is_backup_schedule(item)) step.items.push_back(&item);
  return step;
}

void add_wave_steps(const Release& release, bool with_hooks, std::vector<ReleaseStep>& steps) {
  ReleaseStep clear{ReleaseStep::kClearHooks};
  const ReleaseStep restore = restore_step(release);
  std::map<int64_t, std::vector<const Release::Item*>> waves;
  for (const Release::Item& item : release.items)
    if (std::ranges::count(restore.items, &item) == 0) waves[item.wave].push_back(&item);
  for (auto& [number, items] : waves) {
    std::ranges::stable_sort(items, {}, [](const Release::Item* item) { return rank_of_kind(item->id.kind); });
    ReleaseStep wave;
    size_t hook = clear.items.size();
    for (const Release::Item* item : items) {
      if (item->hooks.empty() && !item->id.is_foundation()) wave.items.push_back(item);
      else if (with_hooks && has_moment(*item, "sync")) clear.items.push_back(item);
    }
    if (!wave.items.empty()) steps.push_back(std::move(wave));
    for (; hook < clear.items.size(); ++hook) steps.push_back({ReleaseStep::kHook, {clear.items[hook]}});
  }
  if (!clear.items.empty()) steps.push_back(std::move(clear));
}

// For a release that commit 7a9bd3d9 has stored. Its chart's description names only the objects of templates.
void mark_bundled_crds(Release& release) {
  if (release.helm.name.empty() || std::ranges::none_of(release.items, &ObjectId::is_crd, &Release::Item::id)) return;
  const Json described = json::parse_json(release.helm.description).value_or(Json());
  for (Release::Item& item : release.items)
    item.is_bundled = item.id.is_crd() && !json::find(described, "sources").contains(item.id.kind + "/" + item.id.name);
}

}  // namespace

Json Release::Item::object() const {
  auto parsed = json::parse_json(text);
  return parsed ? std::move(*parsed) : Json::object();
}

Result<Release> Release::of(std::vector<Json> objects, size_t bundled) {
  std::multimap<std::tuple<int64_t, size_t, std::string>, Item> ordered;
  for (Json& object : objects) {
    TRY(tidy_manifest(object));
    Item item{ObjectId::of(object), 0, hook_moments(object), json::dump(object)};
    item.wave = TRY(wave_of_object(object, !item.hooks.empty()));
    item.is_bundled = ordered.size() < bundled;
    auto place = std::tuple(item.wave, rank_of_kind(item.id.kind), item.id.name);
    ordered.emplace(std::move(place), std::move(item));
    object = nullptr;
  }
  Release release;
  for (auto& [place, item] : ordered) release.items.push_back(std::move(item));
  return release;
}

void Release::interpret(const ToolRules& rules) {
  for (Item& item : items) item.is_bundled &= rules.name != "ArgoCD";  // It applies crds/ like any manifest.
  // A restore has interpreted it already, and has then selected the hooks that may run.
  if (rules.reads_argo_annotations || provenance.contains("restored")) return;
  for (Item& item : items) {
    if ((item.hooks.empty() && item.wave == 0) || item.text.find("argocd.argoproj.io/") == std::string::npos) continue;
    Json object = item.object();
    for (const char* key : {"argocd.argoproj.io/hook", "argocd.argoproj.io/sync-wave"})
      object["metadata"]["annotations"][key] = "";
    item.hooks = hook_moments(object);
    item.wave = wave_of_object(object, !item.hooks.empty()).value_or(0);
  }
}

bool Release::has_chart_files() const {
  return std::ranges::any_of(files, [](const std::string& path) { return ("/" + path).ends_with("/Chart.yaml"); });
}

// A line of its own, then two for each item: what is known of it, and the object.
std::string Release::encode() const {
  Json head;
  head["files"] = files;
  head["secretive"] = secretive;
  head["marksBundled"] = true;
  if (!provenance.is_null()) head["provenance"] = provenance;
  if (looked_up) head["lookedUp"] = true;
  if (!missing_apis.empty()) head["missingApis"] = missing_apis;
  if (!doubt.empty()) head["doubt"] = doubt;
  if (kustomizes_charts) head["kustomizesCharts"] = true;
  if (!helm.name.empty())
    head["helm"] = {{"name", helm.name},
                    {"namespace", helm.ns},
                    {"description", helm.description},
                    {"hasSecretValues", helm.has_secret_values}};
  std::string out = json::dump(head);
  for (const Item& item : items) {
    Json entry = item.id.entry();
    entry["wave"] = item.wave;
    entry["hooks"] = item.hooks;
    if (item.has_random_name) entry["hasRandomName"] = true;
    if (item.is_bundled) entry["isBundled"] = true;
    out.append("\n").append(json::dump(entry)).append("\n").append(item.text);
  }
  return out;
}

Result<Release> Release::decode(std::string_view text) {
  const std::vector<std::string_view> lines = split(text, '\n');
  const Json head = TRY(json::parse_json(lines[0]));
  Release release{
      {}, json::strings(json::find(head, "files")), json::boolean(head, "secretive"), json::boolean(head, "lookedUp")};
  release.provenance = json::find(head, "provenance");
  release.missing_apis = json::strings(json::find(head, "missingApis"));
  release.doubt = json::str(head, "doubt");
  release.kustomizes_charts = json::boolean(head, "kustomizesCharts");
  const Json& helm = json::find(head, "helm");
  release.helm = {json::str(helm, "name"), json::str(helm, "namespace"), json::str(helm, "description"),
                  json::boolean(helm, "hasSecretValues")};
  for (size_t i = 1; i + 1 < lines.size(); i += 2) {
    const Json entry = TRY(json::parse_json(lines[i]));
    release.items.push_back({ObjectId::from_entry(entry), json::integer(entry, "wave"),
                             json::strings(json::find(entry, "hooks")), std::string(lines[i + 1]),
                             json::boolean(entry, "hasRandomName"), json::boolean(entry, "isBundled")});
  }
  if (!head.contains("marksBundled")) mark_bundled_crds(release);
  return release;
}

std::vector<ReleaseStep> steps_of(const Release& release, const std::string& occasion, const ToolRules& rules) {
  std::vector<ReleaseStep> steps;
  if (occasion != "delete") {
    ReleaseStep& first = steps.emplace_back();
    for (const Release::Item& item : release.items)
      if (item.hooks.empty() && item.id.is_foundation()) first.items.push_back(&item);
    if (ReleaseStep restore = restore_step(release); !restore.items.empty()) steps.push_back(std::move(restore));
  }
  add_hook_steps(release, "pre-", occasion, rules, steps);
  if (occasion == "delete") steps.emplace_back();
  else add_wave_steps(release, occasion == "install" || occasion == "upgrade", steps);
  add_hook_steps(release, "post-", occasion, rules, steps);
  if (rules.deletes_hooks_at_end)
    std::stable_partition(steps.begin(), steps.end(),
                          [](const ReleaseStep& step) { return step.kind != ReleaseStep::kClearHooks; });
  return steps;
}

bool has_moment(const Release::Item& item, std::string_view moment) {
  return std::ranges::count(item.hooks, moment) > 0;
}

const Release::Item* item_with_id(const Release& release, const ObjectId& id) {
  const auto found = std::ranges::find(release.items, id.key(), [](const Release::Item& one) { return one.id.key(); });
  return found == release.items.end() ? nullptr : &*found;
}

bool is_ordinary_job(const Release::Item& item) { return item.hooks.empty() && item.id.is("batch", "Job"); }

bool runs_to_completion(const ObjectId& hook) {
  return hook.is("batch", "Job") || hook.is("", "Pod") || hook.is("argoproj.io", "Workflow");
}

bool is_lasting_hook(const Release::Item& item, const ToolRules& rules) {
  if (item.hooks.empty() || runs_to_completion(item.id)) return false;
  const Json hook = item.object();
  return !hook_is_removed(hook, true, rules) && json::str(hook, {"metadata", "generateName"}).empty();
}

bool is_hook_of(const Release::Item& item, const std::string& event) {
  return has_moment(item, "pre-" + event) || has_moment(item, "post-" + event);
}

bool runs_at_install(const Release::Item& item) { return is_hook_of(item, "install") || has_moment(item, "sync"); }

bool runs_at_upgrade(const Release::Item& item) { return is_hook_of(item, "upgrade") || has_moment(item, "sync"); }

bool is_safe_to_recreate(const ObjectId& id) {
  const std::string_view group = api::split_api_version(id.api_version).first;
  return group.find('.') == std::string_view::npos || (group.ends_with(".k8s.io") && !starts_action(id)) ||
         id.is("argoproj.io", "Rollout");
}

bool starts_action(const ObjectId& id) {
  if (id.kind.starts_with("Cron") || id.kind.starts_with("Scheduled") || id.kind.starts_with("Scaled")) return false;
  constexpr std::string_view kEndings[] = {"Job", "Run", "Backup", "Restore", "Snapshot", "Migration", "Session"};
  return std::ranges::any_of(kEndings, [&](std::string_view ending) { return id.kind.ends_with(ending); });
}

bool is_updated_in_place(const Release::Item& item, const std::string& occasion, const ToolRules& rules) {
  if (!rules.updates_install_hooks || occasion == "delete" || occasion == "restore") return false;
  const bool is_created_once = is_hook_of(item, "install") && !is_hook_of(item, "upgrade") &&
                               (occasion != "rollback" || !is_hook_of(item, "rollback"));
  return (is_created_once || !starts_action(item.id)) && is_lasting_hook(item, rules);
}

bool is_updated_install_hook(const Release::Item& item, const std::string& occasion, const ToolRules& rules) {
  if (occasion != "upgrade" && occasion != "rollback") return false;
  return is_hook_of(item, "install") && !is_hook_of(item, "upgrade") && !is_hook_of(item, occasion) &&
         is_updated_in_place(item, occasion, rules) && !hook_is_removed(item.object(), false, rules);
}

bool hook_is_replaced(const Json& hook, const ToolRules& rules) {
  if (annotation_lists(hook, kHelmDeletePolicy, "before-hook-creation")) return true;
  if (rules.reads_argo_annotations && !annotation_in(hook, kArgoDeletePolicy).empty())
    return annotation_lists(hook, kArgoDeletePolicy, "BeforeHookCreation");
  return annotation_in(hook, kHelmDeletePolicy).empty();
}

bool hook_is_removed(const Json& hook, bool succeeded, const ToolRules& rules) {
  return annotation_lists(hook, kHelmDeletePolicy, succeeded ? "hook-succeeded" : "hook-failed") ||
         (rules.reads_argo_annotations &&
          annotation_lists(hook, kArgoDeletePolicy, succeeded ? "HookSucceeded" : "HookFailed"));
}

}  // namespace skerry::gitops
