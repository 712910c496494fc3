// Server-side apply against a model in which an object is a flat map from paths to values, and a manager owns a set
// of paths.
#include <doctest/doctest.h>

#include <map>
#include <set>

#include "kube/api/apply/apply.h"
#include "lib/base/testing/property.h"

namespace skerry::test_support {
namespace {

// Paths are written as conflict messages write them. An element of a list is a path of its own, with a null value.
using FlatPod = std::map<std::string, Json>;
using PathSet = std::set<std::string>;
using PathsByManager = std::map<std::string, PathSet>;

// Has scalars, a granular map, a set, a keyed list with a struct in it, an atomic list and an atomic map.
Json random_pod(Random& random) {
  const auto maybe = [&] { return one_in(random, 3); };
  const auto text = [&] { return one_in(random, 2) ? "x" : "y"; };
  Json pod = {{"apiVersion", "v1"}, {"kind", "Pod"}, {"metadata", {{"name", "pod"}}}};
  for (const char* name : {"a", "b"}) {
    if (maybe()) pod["metadata"]["labels"][name] = text();
    if (maybe()) pod["metadata"]["finalizers"].push_back(name);
    if (maybe()) pod["spec"]["nodeSelector"][name] = text();
    if (maybe()) continue;
    Json container = {{"name", name}};
    if (maybe()) container["image"] = text();
    if (maybe()) container["args"] = Json::array({text(), text()});
    if (maybe()) container["resources"]["limits"]["cpu"] = one_in(random, 2) ? "1" : "2";
    pod["spec"]["containers"].push_back(std::move(container));
  }
  if (maybe()) pod["spec"]["hostname"] = text();
  if (maybe()) pod["spec"]["priority"] = random.below(2);
  return pod;
}

FlatPod flat_pod(const Json& pod) {
  FlatPod flat;
  const auto add = [&](const std::string& path, const Json& value) {
    if (!value.is_null()) flat[path] = value;
  };
  for (const auto& label : json::object_or_empty(json::find(pod, {"metadata", "labels"})).items())
    add(".metadata.labels." + label.key(), label.value());
  for (const Json& finalizer : json::array_or_empty(json::find(pod, {"metadata", "finalizers"})))
    flat[".metadata.finalizers[=" + finalizer.dump() + "]"] = nullptr;
  for (const char* name : {"hostname", "priority", "nodeSelector"})
    add(std::string(".spec.") + name, json::find(pod, {"spec", name}));
  for (const Json& container : json::array_or_empty(json::find(pod, {"spec", "containers"}))) {
    const std::string path = ".spec.containers[name=" + json::find(container, "name").dump() + "]";
    flat[path] = nullptr;
    for (const char* name : {"name", "image", "args"}) add(path + "." + name, json::find(container, name));
    add(path + ".resources.limits.cpu", json::find(container, {"resources", "limits", "cpu"}));
  }
  return flat;
}

// The model leaves out who owns the maps, lists and structs that hold its paths.
bool is_modelled(const std::string& path) {
  constexpr std::string_view kHolders[] = {".metadata",   ".labels",    ".finalizers", ".spec",
                                           ".containers", ".resources", ".limits"};
  return std::none_of(std::begin(kHolders), std::end(kHolders),
                      [&](std::string_view end) { return path.ends_with(end); });
}

struct OwnershipModel {
  FlatPod values;
  PathsByManager owned;

  // A conflict is a change to a value that another manager owns.
  PathsByManager conflicts(const std::string& manager, const FlatPod& config) const {
    PathsByManager found;
    for (const auto& [other, paths] : owned)
      for (const std::string& path : paths)
        if (other != manager && config.contains(path) && config.at(path) != values.at(path)) found[other].insert(path);
    return found;
  }

  // The manager owns exactly what it applies. What it no longer applies is removed unless another manager owns it,
  // and a removed list element takes its fields with it.
  void apply(const std::string& manager, const FlatPod& config) {
    FlatPod next = values;
    for (const auto& [path, value] : config) next[path] = value;
    const PathSet before = std::exchange(owned[manager], {});
    for (const std::string& path : before) {
      const bool shared =
          std::any_of(owned.begin(), owned.end(), [&](const auto& o) { return o.second.contains(path); });
      if (!shared && !config.contains(path))
        std::erase_if(next,
                      [&](const auto& entry) { return entry.first == path || entry.first.starts_with(path + "."); });
    }
    update(manager, next);
    for (const auto& entry : config) owned[manager].insert(entry.first);
  }

  // An update never conflicts. The manager takes what it changes, and nobody owns what it removes.
  void update(const std::string& manager, const FlatPod& next) {
    for (auto& entry : owned)
      std::erase_if(entry.second,
                    [&](const std::string& p) { return !next.contains(p) || next.at(p) != values.at(p); });
    for (const auto& [path, value] : next)
      if (!values.contains(path) || values.at(path) != value) owned[manager].insert(path);
    std::erase_if(owned, [](const auto& entry) { return entry.second.empty(); });
    values = next;
  }
};

class ManagedPod final : private api::Versions {
 public:
  Status apply(const std::string& manager, const Json& config, bool force) {
    api::Applied applied = TRY(api::apply(type_,
                                          {.manager = {manager, "v1", "", true},
                                           .config = config,
                                           .live = object,
                                           .nothing = nothing_,
                                           .managed = api::read_managed(managed),
                                           .force = force,
                                           .now = now()},
                                          *this));
    object = std::move(applied.object);
    managed = api::encode_managed(std::move(applied.managed));
    return {};
  }

  void update(const std::string& manager, const Json& next) {
    managed =
        api::encode_managed(api::managed_after_write(api::read_managed(managed), {manager, "v1", "", false},
                                                     api::compare(type_, &object, &next), object, next, *this, now()));
    object = next;
  }

  PathsByManager owned() const {
    PathsByManager all;
    for (const api::ManagedEntry& entry : api::read_managed(managed))
      for (const std::string& path : api::FieldSet::parse(Json::parse(entry.fields)).value().paths())
        if (is_modelled(path)) all[entry.manager.name].insert(path);
    return all;
  }

  Json object = {{"apiVersion", "v1"}, {"kind", "Pod"}, {"metadata", {{"name", "pod"}}}};
  std::string managed;

 private:
  std::optional<api::MergeType> type(const std::string&) const override { return type_; }
  Json convert(const Json& value, const std::string&) const override { return value; }
  std::string now() { return std::to_string(++year_) + "-01-01T00:00:00Z"; }

  const api::MergeType type_{*api::find_schema("core/v1.Pod")};
  const Json nothing_ = object;
  int year_ = 2030;
};

PathsByManager reported_conflicts(const Status& status) {
  PathsByManager found;
  if (status) return found;
  REQUIRE(status.error().is(Reason::kConflict));
  for (const auto& cause : status.error().details->causes) {
    const size_t name = cause.message.find('"') + 1;
    found[cause.message.substr(name, cause.message.find('"', name) - name)].insert(cause.field);
  }
  return found;
}

void apply_to_both(ManagedPod& pod, OwnershipModel& model, const std::string& manager, const Json& config, bool force) {
  const PathsByManager conflicts = force ? PathsByManager() : model.conflicts(manager, flat_pod(config));
  REQUIRE(Json(reported_conflicts(pod.apply(manager, config, force))) == Json(conflicts));
  if (!conflicts.empty()) return;
  model.apply(manager, flat_pod(config));

  // The same apply again needs no force and changes nothing, not even a time in managedFields.
  const Json object = pod.object;
  const std::string managed = pod.managed;
  REQUIRE(pod.apply(manager, config, false));
  REQUIRE(pod.object == object);
  REQUIRE(pod.managed == managed);
}

TEST_CASE("property: server-side apply agrees with a model of values, owners and conflicts") {
  static constexpr const char* kAppliers[] = {"one", "two", "three"};
  static constexpr const char* kUpdaters[] = {"editor", "controller"};
  for_each_seed(60, [](Random& random) {
    ManagedPod pod;
    OwnershipModel model;
    std::string history;
    for (int step = 0; step < 12; ++step) {
      const Json sent = random_pod(random);
      const bool updates = one_in(random, 5), force = one_in(random, 2);
      const std::string manager = updates ? pick(random, kUpdaters) : pick(random, kAppliers);
      history += manager + (updates ? " updates " : force ? " applies with force " : " applies ") + sent.dump() + "\n";
      INFO(history, "managedFields: ", pod.managed);
      if (updates) {
        pod.update(manager, sent);
        model.update(manager, flat_pod(sent));
      } else {
        apply_to_both(pod, model, manager, sent, force);
      }
      REQUIRE(Json(flat_pod(pod.object)) == Json(model.values));
      REQUIRE(Json(pod.owned()) == Json(model.owned));
    }
  });
}

}  // namespace
}  // namespace skerry::test_support
