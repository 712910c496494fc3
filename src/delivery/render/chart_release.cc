#include "delivery/render/chart_release.h"

#include "delivery/render/objects.h"

namespace skerry::render {

void merge_repeated_objects(Rendered& rendered, const std::string& target_namespace, const Cluster& cluster) {
  std::vector<Json>& objects = rendered.objects;
  const Placement placement(objects);
  const auto placed = [&](Json object) {
    placement.place(object, target_namespace, cluster);
    return object;
  };
  std::multimap<std::string, size_t> by_name;
  for (size_t i = 0; i < objects.size(); ++i) {
    if (!json::find(objects[i], {"metadata", "annotations", "helm.sh/hook"}).is_null()) continue;
    const std::string name = json::str(objects[i], "kind") + "/" + json::str(objects[i], {"metadata", "name"});
    by_name.emplace(name, i);
  }
  std::map<std::string, size_t> by_identity;
  for (auto it = by_name.begin(); it != by_name.end(); ++it) {
    const auto& [name, index] = *it;
    const bool is_alone = (it == by_name.begin() || std::prev(it)->first != name) &&
                          (std::next(it) == by_name.end() || std::next(it)->first != name);
    if (is_alone) continue;
    const Json object = placed(objects[index]);
    const auto [kept, is_first] = by_identity.emplace(identity_of(object), index);
    if (is_first) continue;
    const bool replaces = index >= rendered.definitions;
    if (object != placed(objects[kept->second]))
      rendered.warnings.push_back(rendered.origins[index] + ": " + kept->first + " is defined twice; the " +
                                  (replaces ? "later" : "first") + " one is used");
    objects[replaces ? std::exchange(kept->second, index) : index] = nullptr;
  }
  size_t count = 0, definitions = 0;
  for (size_t i = 0; i < objects.size(); ++i) {
    if (objects[i].is_null()) continue;
    if (i < rendered.definitions) ++definitions;
    std::swap(objects[count], objects[i]);
    std::swap(rendered.origins[count++], rendered.origins[i]);
  }
  objects.resize(count);
  rendered.origins.resize(count);
  rendered.definitions = definitions;
}

Json describe_release(const helm::Chart& chart, const helm::Release& release, const helm::Rendered& made) {
  Json out;
  out["name"] = release.name;
  out["namespace"] = release.ns;
  out["metadata"] = chart.metadata();
  out["defaults"] = chart.defaults();
  out["values"] = json::object_or_empty(release.values);
  out["notes"] = made.notes;
  Json& sources = out["sources"] = Json::object();
  for (size_t i = 0; i < made.objects.size(); ++i)
    sources[json::str(made.objects[i], "kind") + "/" + json::str(made.objects[i], {"metadata", "name"})] =
        made.sources[i];
  return out;
}

}  // namespace skerry::render
