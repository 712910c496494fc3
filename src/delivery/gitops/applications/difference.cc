#include "delivery/gitops/applications/difference.h"

#include <fnmatch.h>
#include <algorithm>
#include <set>

#include "delivery/gitops/applications/names.h"
#include "delivery/render/flux_options.h"
#include "delivery/route_split/split.h"
#include "kube/api/catalog.h"
#include "lib/base/regex.h"
#include "lib/base/strings.h"

namespace skerry::gitops {
namespace {

constexpr size_t kMostDifferingFields = 10, kLongestShownValue = 200;

std::string shown_value(const Json& value) {
  const std::string text = value.dump(-1, ' ', true, Json::error_handler_t::replace);  // ASCII: it may be cut anywhere
  return text.size() > kLongestShownValue ? text.substr(0, kLongestShownValue) + "..." : text;
}

void collect_fields(const Json& live, const Json& wanted, const std::string& path, bool hide, Json& out) {
  if (out.size() == kMostDifferingFields || live == wanted || path == "/status" || path == "/metadata/generation" ||
      path == "/metadata/resourceVersion")
    return;
  if (live.is_object() && wanted.is_object()) {
    for (const auto& [key, value] : wanted.items())
      collect_fields(json::find(live, key), value, path + pointer_step(key), hide, out);
    for (const auto& [key, value] : live.items())
      if (!wanted.contains(key)) collect_fields(value, Json(), path + pointer_step(key), hide, out);
  } else if (live.is_array() && wanted.is_array()) {
    for (size_t i = 0; i < std::max(live.size(), wanted.size()); ++i)
      collect_fields(i < live.size() ? live[i] : Json(), i < wanted.size() ? wanted[i] : Json(),
                     path + "/" + std::to_string(i), hide, out);
  } else {
    hide = hide && path != "/spec/replicas";
    Json& field = out.emplace_back();
    field["path"] = path;
    if (!live.is_null()) field["live"] = hide ? "(hidden)" : shown_value(live);
    if (!wanted.is_null()) field["wanted"] = hide ? "(hidden)" : shown_value(wanted);
  }
}

bool identifies_items(const char* field, const Json& list) {
  std::set<Json> values;
  return std::ranges::all_of(list, [&](const Json& item) {
    const Json& value = json::find(item, field);
    return !value.is_null() && values.insert(value).second;
  });
}

// The field by which the items of two lists correspond, or null if only their positions tell. The field that is being
// ignored cannot serve, because it may differ.
const char* key_of_items(const Json& wanted, const Json& live, std::string_view ignored) {
  for (const char* field : {"name", "mountPath", "containerPort", "port"})
    if (ignored != pointer_step(field) && identifies_items(field, wanted) && identifies_items(field, live))
      return field;
  return nullptr;
}

// What `wanted` does not have is left alone anyway. A step "*" is every member.
void take_live_value(Json& wanted, const Json& live, std::string_view pointer) {
  if (pointer.empty()) wanted = live;
  if (pointer.empty() || !wanted.is_structured()) return;
  const std::string_view step = pointer.substr(0, pointer.find('/', 1)), rest = pointer.substr(step.size());
  if (wanted.is_array()) {
    const Json& items = json::array_or_empty(live);
    const char* key = key_of_items(wanted, items, rest);
    for (size_t i = 0; i < wanted.size(); ++i) {
      if (step != "/*" && step.substr(1) != std::to_string(i)) continue;
      const auto has_same_key = [&](const Json& item) { return item[key] == wanted[i][key]; };
      const size_t j =
          key == nullptr ? i : static_cast<size_t>(std::ranges::find_if(items, has_same_key) - items.begin());
      if (j < items.size()) take_live_value(wanted[i], items[j], rest);
    }
    return;
  }
  for (auto it = wanted.begin(); it != wanted.end();) {
    const bool named = step == "/*" || step == pointer_step(it.key());
    if (named) take_live_value(*it, json::find(live, it.key()), rest);
    it = named && it->is_null() ? wanted.erase(it) : std::next(it);
  }
}

bool rule_selects(const Json& rule, const ObjectId& id) {
  const std::string group(api::split_api_version(id.api_version).first);
  const auto matches = [&](const char* field, const std::string& value) {
    const std::string pattern = json::str(rule, {"patterns", field});
    if (pattern.empty()) return true;
    const Result<Regex> regex = Regex::compile("^(?:" + pattern + ")$");
    return regex && regex->search(value);
  };
  return json::str(rule, "kind", id.kind) == id.kind && json::str(rule, "name", id.name) == id.name &&
         (id.ns.empty() || json::str(rule, "namespace", id.ns) == id.ns) &&
         fnmatch(json::str(rule, "group", "*").c_str(), group.c_str(), 0) == 0 && matches("kind", id.kind) &&
         matches("name", id.name) && matches("group", group) && (id.ns.empty() || matches("namespace", id.ns));
}

}  // namespace

std::string pointer_step(std::string_view key) {
  std::string out = "/";
  for (char c : key) out += c == '~' ? "~0" : c == '/' ? "~1" : std::string(1, c);
  return out;
}

Json differing_fields(const Json& live, const Json& wanted, bool secretive) {
  Json out = Json::array();
  collect_fields(live, wanted, "", secretive || json::str(wanted, "kind") == "Secret", out);
  return out;
}

std::vector<std::string> ignored_paths(const ObjectId& id, const Json& rules) {
  std::vector<std::string> paths;
  for (const Json& rule : json::array_or_empty(rules))
    if (rule_selects(rule, id))
      for (std::string& path : json::strings(json::find(rule, "paths"))) paths.push_back(std::move(path));
  std::erase(paths, "");
  return paths;
}

std::vector<std::string> ignored_managers(const ObjectId& id, const Json& rules) {
  std::vector<std::string> managers;
  for (const Json& rule : json::array_or_empty(rules))
    if (rule.contains("managers") && rule_selects(rule, id))
      for (std::string& name : json::strings(rule["managers"])) managers.push_back(std::move(name));
  return managers;
}

bool is_ignored_whole(const Json& wanted, const Json& rules) {
  return std::ranges::any_of(json::array_or_empty(rules), [&](const Json& rule) {
    const auto is_whole = [](const std::string& path) { return path.empty() || path == "/*"; };
    return std::ranges::any_of(json::strings(json::find(rule, "paths")), is_whole) &&
           rule_selects(rule, ObjectId::of(wanted));
  });
}

bool disables_drift_detection(const Json& object) {
  return render::has_flux_policy(object, "helm.toolkit.fluxcd.io/driftDetection", "disabled");
}

std::vector<std::string> changed_paths(const Json& before, const Json& after, const Json& rules) {
  std::vector<std::string> paths = ignored_paths(ObjectId::of(after), rules);
  if (is_ignored_whole(after, rules) || disables_drift_detection(after)) paths.emplace_back();
  std::erase_if(paths, [&](const std::string& path) {
    Json as_before = after;
    take_live_value(as_before, before, path == "/*" ? "" : path);
    return as_before == after;
  });
  return paths;
}

void leave_to_others(Json& wanted, const Json& live, const Json& rules) {
  const ObjectId id = ObjectId::of(wanted);
  for (const std::string& path : ignored_paths(id, rules)) take_live_value(wanted, live, path);
  if (wanted.contains("aggregationRule")) take_live_value(wanted, live, "/rules");
  // A selector is applied as a whole, and a Rollout steers its Services by this label.
  constexpr char kHash[] = "rollouts-pod-template-hash";
  const Json& hash = json::find(live, {"spec", "selector", kHash});
  if (id.is("", "Service") && hash.is_string() && json::find(wanted, {"spec", "selector"}).is_object())
    wanted["spec"]["selector"][kHash] = hash;
  // So are the rules of a route, in which a Rollout sets weights.
  if (id.is("gateway.networking.k8s.io", "HTTPRoute") || id.is("gateway.networking.k8s.io", "GRPCRoute"))
    route_split::keep_splits(wanted, live);
}

}  // namespace skerry::gitops
