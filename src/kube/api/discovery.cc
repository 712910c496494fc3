#include "kube/api/discovery.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>
#include "kube/api/custom_kind.h"
#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"

namespace skerry::api {
namespace {

// Discovery lists verbs by name.
Json verb_names(VerbMask verbs, bool connect) {
  std::vector<std::string> names;
  for (int v = 0; v <= static_cast<int>(Verb::kDeleteCollection); ++v)
    if ((verbs & (1u << v)) != 0) names.emplace_back(verb_name(static_cast<Verb>(v)));
  if (connect) names = {"create", "get"};
  std::sort(names.begin(), names.end());
  return names;
}

std::string group_version(std::string_view group, std::string_view version) {
  return group.empty() ? std::string(version) : std::string(group) + "/" + std::string(version);
}

std::vector<ResourcePtr> sorted_rows(const Catalog& catalog, std::string_view group, std::string_view version) {
  auto rows = catalog.of(group, version);
  std::sort(rows.begin(), rows.end(), [](const auto& a, const auto& b) { return a->plural < b->plural; });
  return rows;
}

template <class Views>
Json list_of_texts(const Views& views) {
  Json list = Json::array();
  for (auto view : views) list.push_back(view);
  return list;
}

// Kubernetes' formula, which the storage version migrator compares between servers.
std::string storage_hash(const Resource& row) {
  const Resource* other = row.custom ? row.custom->stored : row.stored_as;
  const Resource& stored = other != nullptr ? *other : row;
  const std::string name = std::string(stored.group).append("/").append(stored.version).append("/").append(stored.kind);
  return base64_encode(crypt::sha256(name).substr(0, 8));
}

struct GroupPart {
  std::string version;
  int64_t priority = 0;
  const RemotePart* remote = nullptr;
};

struct Group {
  std::string name;
  int64_t priority = 0;
  std::vector<GroupPart> parts;  // the preferred version first
};

void add_remote(std::vector<Group>& groups, const RemotePart& remote) {
  const RemoteApi& api = *remote.api;
  auto group = std::ranges::find(groups, api.group, &Group::name);
  if (group == groups.end()) group = groups.insert(group, {api.group, 0, {}});
  group->priority = std::max(group->priority, api.priority.group);
  std::erase_if(group->parts, [&](const GroupPart& part) { return part.version == api.version; });
  group->parts.push_back({api.version, api.priority.version, &remote});
}

// All but core, in the order of /apis.
std::vector<Group> groups_of(const Catalog& catalog, RemoteParts remotes) {
  std::vector<Group> groups;
  for (const auto& name : catalog.groups()) {
    Group& group = groups.emplace_back(Group{name, 0, {}});
    for (const auto& version : catalog.versions(name)) {
      const DiscoveryPriority priority = discovery_priority(name, version);
      group.priority = std::max(group.priority, priority.group);
      group.parts.push_back({version, priority.version, nullptr});
    }
  }
  if (remotes.empty()) return groups;  // the catalog's order is that of the priorities
  for (const auto& remote : remotes) add_remote(groups, remote);
  std::ranges::stable_sort(groups, std::greater{}, &Group::priority);
  for (Group& group : groups)
    std::ranges::stable_sort(group.parts, [](const GroupPart& a, const GroupPart& b) {
      return a.priority != b.priority ? a.priority > b.priority : is_preferred_version(a.version, b.version);
    });
  return groups;
}

Json group_json(const Group& group) {
  Json versions = Json::array();
  for (const auto& part : group.parts)
    versions.push_back({{"groupVersion", group_version(group.name, part.version)}, {"version", part.version}});
  return {{"name", group.name}, {"versions", versions}, {"preferredVersion", versions.empty() ? Json() : versions[0]}};
}

Json kind_json(std::string_view group, std::string_view version, std::string_view kind) {
  return {{"group", group}, {"version", version}, {"kind", kind}};
}

Json aggregated_resource(const Resource& row) {
  Json r = {{"resource", row.plural},
            {"responseKind", kind_json(row.group, row.version, row.kind)},
            {"scope", row.namespaced ? "Namespaced" : "Cluster"},
            {"singularResource", row.singular},
            {"verbs", verb_names(row.verbs, false)}};
  if (!row.short_names.empty()) r["shortNames"] = list_of_texts(row.short_names);
  if (!row.categories.empty()) r["categories"] = list_of_texts(row.categories);
  for (const auto& sub : row.subresources)
    r["subresources"].push_back({{"subresource", sub.name},
                                 {"responseKind", kind_json(sub.group, sub.version, sub.kind)},
                                 {"verbs", verb_names(sub.verbs, !sub.extra_verbs.empty())}});
  return r;
}

// The same, told by another server in the older form.
Json remote_resources(const RemotePart& remote) {
  const Json& list = json::array_or_empty(json::find(*remote.resources, "resources"));
  auto kind_of = [&](const Json& r) {
    return kind_json(json::str(r, "group", remote.api->group), json::str(r, "version", remote.api->version),
                     json::str(r, "kind"));
  };
  Json out = Json::array();
  std::map<std::string, size_t> places;  // in `out`
  for (const auto& r : list) {
    const std::string name = json::str(r, "name");
    if (name.find('/') != std::string::npos || !places.emplace(name, out.size()).second) continue;
    Json resource = {{"resource", name},
                     {"responseKind", kind_of(r)},
                     {"scope", json::boolean(r, "namespaced") ? "Namespaced" : "Cluster"},
                     {"singularResource", json::str(r, "singularName")},
                     {"verbs", json::array_or_empty(json::find(r, "verbs"))}};
    for (const char* names : {"shortNames", "categories"})
      if (const Json& given = json::find(r, names); given.is_array()) resource[names] = given;
    out.push_back(std::move(resource));
  }
  std::set<std::string> known;
  for (const auto& sub : list) {
    const std::string path = json::str(sub, "name");
    const size_t slash = path.find('/');
    const auto of = places.find(path.substr(0, slash));
    if (slash == std::string::npos || of == places.end() || !known.insert(path).second) continue;
    out[of->second]["subresources"].push_back({{"subresource", path.substr(slash + 1)},
                                               {"responseKind", kind_of(sub)},
                                               {"verbs", json::array_or_empty(json::find(sub, "verbs"))}});
  }
  return out;
}

Json aggregated_group(const Catalog& catalog, const Group& group) {
  Json meta = Json::object();
  if (!group.name.empty()) meta["name"] = group.name;
  Json versions = Json::array();
  for (const auto& part : group.parts) {
    Json resources = Json::array();
    bool current = true;
    if (part.remote != nullptr) {
      resources = remote_resources(*part.remote);
      current = part.remote->api->available && !part.remote->resources->is_null();
    } else {
      for (const auto& row : sorted_rows(catalog, group.name, part.version))
        resources.push_back(aggregated_resource(*row));
    }
    versions.push_back(
        {{"version", part.version}, {"resources", std::move(resources)}, {"freshness", current ? "Current" : "Stale"}});
  }
  return {{"metadata", std::move(meta)}, {"versions", std::move(versions)}};
}

}  // namespace

Json api_versions(std::string_view server_address) {
  return {
      {"kind", "APIVersions"},
      {"versions", {"v1"}},
      {"serverAddressByClientCIDRs", Json::array({{{"clientCIDR", "0.0.0.0/0"}, {"serverAddress", server_address}}})}};
}

Json api_group_list(const Catalog& catalog, RemoteParts remotes) {
  Json groups = Json::array();
  for (const auto& group : groups_of(catalog, remotes)) groups.push_back(group_json(group));
  return {{"kind", "APIGroupList"}, {"apiVersion", "v1"}, {"groups", std::move(groups)}};
}

std::optional<Json> api_group(const Catalog& catalog, std::string_view name, RemoteParts remotes) {
  for (const auto& group : groups_of(catalog, remotes)) {
    if (group.name != name) continue;
    Json j = group_json(group);
    j["kind"] = "APIGroup";
    j["apiVersion"] = "v1";
    return j;
  }
  return std::nullopt;
}

std::optional<Json> api_resource_list(const Catalog& catalog, std::string_view group, std::string_view version) {
  auto rows = sorted_rows(catalog, group, version);
  if (rows.empty()) return std::nullopt;
  Json list = Json::array();
  for (const auto& row : rows) {
    Json r = {{"name", row->plural},
              {"singularName", row->singular},
              {"namespaced", row->namespaced},
              {"kind", row->kind},
              {"verbs", verb_names(row->verbs, false)}};
    if (!row->short_names.empty()) r["shortNames"] = list_of_texts(row->short_names);
    if (!row->categories.empty()) r["categories"] = list_of_texts(row->categories);
    if (row->stored) r["storageVersionHash"] = storage_hash(*row);
    list.push_back(std::move(r));
    for (const auto& sub : row->subresources) {
      Json s = {{"name", std::string(row->plural) + "/" + std::string(sub.name)},
                {"singularName", ""},
                {"namespaced", row->namespaced},
                {"kind", sub.kind},
                {"verbs", verb_names(sub.verbs, !sub.extra_verbs.empty())}};
      if (sub.group != row->group || sub.version != row->version) {
        s["group"] = sub.group;
        s["version"] = sub.version;
      }
      list.push_back(std::move(s));
    }
  }
  return Json{{"kind", "APIResourceList"},
              {"apiVersion", "v1"},
              {"groupVersion", group_version(group, version)},
              {"resources", std::move(list)}};
}

Json aggregated_discovery(const Catalog& catalog, bool core, std::string_view version, RemoteParts remotes) {
  Json items = Json::array();
  if (core) items.push_back(aggregated_group(catalog, {"", 0, {{"v1", 0, nullptr}}}));
  else
    for (const auto& group : groups_of(catalog, remotes)) items.push_back(aggregated_group(catalog, group));
  return {{"kind", "APIGroupDiscoveryList"},
          {"apiVersion", "apidiscovery.k8s.io/" + std::string(version)},
          {"metadata", Json::object()},
          {"items", std::move(items)}};
}

}  // namespace skerry::api
