#include "delivery/gitops/expansion/memory_cluster.h"

#include "delivery/gitops/argo/argo_cd.h"
#include "delivery/gitops/charts/helm_charts.h"
#include "delivery/gitops/flux/flux.h"
#include "lib/base/strings.h"
#include "lib/json/patch.h"

namespace skerry::gitops {
namespace {

void move_string_data(Json& secret) {
  Json data = json::object_or_empty(json::find(secret, "data"));
  const Json& texts = json::object_or_empty(json::find(secret, "stringData"));
  for (const auto& item : texts.items()) data[item.key()] = base64_encode(json::str(texts, item.key()));
  secret["data"] = std::move(data);
  secret.erase("stringData");
}

void default_values_keys(Json& application) {
  if (!json::find(application, {"spec", "helm", "valuesFrom"}).is_array()) return;
  for (Json& reference : application["spec"]["helm"]["valuesFrom"])
    if (reference.is_object()) reference.emplace("key", "values.yaml");
}

}  // namespace

DeliveryKinds::DeliveryKinds()
    : resources_{{"ConfigMap", api::kConfigMaps},
                 {"Secret", api::kSecrets},
                 {"Namespace", api::kNamespaces},
                 {"Source", sources_gvr()},
                 {"Application", applications_gvr()},
                 {"HelmChart", helm_charts_gvr()},
                 {"HelmChartConfig", helm_chart_configs_gvr()}} {
  dialects_.push_back(make_argo_cd());
  dialects_.push_back(make_flux());
  for (const auto& dialect : dialects_)
    for (const ForeignKind& kind : dialect->kinds)
      if (kind.translated) resources_.emplace(kind.kind, kind.gvr());
}

const api::Gvr* DeliveryKinds::resource_of(const ObjectId& id) const {
  for (auto it = resources_.lower_bound(id.kind); it != resources_.end() && it->first == id.kind; ++it)
    if (id.is(it->second.group, id.kind)) return &it->second;
  return nullptr;
}

void MemoryCluster::add(Json object) {
  const ObjectId id = ObjectId::of(object);
  const api::Gvr* gvr = kinds_.resource_of(id);
  if (gvr == nullptr) return;
  object["apiVersion"] = gvr->api_version();
  object["metadata"]["uid"] = id.key();
  if (*gvr == api::kSecrets) move_string_data(object);
  if (*gvr == applications_gvr()) default_values_keys(object);
  objects_[gvr->group_resource()].emplace(api::make_key(id.ns, id.name), std::move(object));
}

const Json& MemoryCluster::find(const ObjectId& id) const {
  static const Json kNone;
  const api::Gvr* gvr = kinds_.resource_of(id);
  const auto collection = gvr == nullptr ? objects_.end() : objects_.find(gvr->group_resource());
  if (collection == objects_.end()) return kNone;
  const auto found = collection->second.find(api::make_key(id.ns, id.name));
  return found == collection->second.end() ? kNone : found->second;
}

Result<api::Response> MemoryCluster::send(api::Request request) {
  auto& collection = objects_[request.gvr.group_resource()];
  api::Response response;
  if (request.verb == api::Verb::kList) {
    auto list = std::make_shared<api::List>();
    for (const auto& [key, object] : collection)
      if (request.ns.empty() || key.starts_with(request.ns + "/"))
        list->items.push_back(api::Object::from_json(object));
    response.list = std::move(list);
    return response;
  }
  const auto found = collection.find(api::make_key(request.ns, request.name));
  if (found == collection.end())
    return Error(Reason::kNotFound, request.gvr.resource + " " + in_quotes(request.name) + " not found");
  if (request.verb == api::Verb::kPatch) found->second = json::apply_merge_patch(found->second, request.body);
  else if (request.verb != api::Verb::kGet) return internal_error("an expansion only reads and patches objects");
  response.object = api::Object::from_json(found->second);
  return response;
}

Result<std::unique_ptr<api::Watch>> MemoryCluster::watch(api::Request /*request*/, api::WatchHandler /*handler*/) {
  return internal_error("an expansion watches nothing");
}

}  // namespace skerry::gitops
