#include "kube/client/charter.h"

namespace skerry::client {
namespace {

constexpr char kChartersNamespace[] = "kube-system";

}  // namespace

Result<bool> put_charter(Client& client, Json service) {
  const std::string name = json::str(service, {"metadata", "name"});
  const auto there = client.get(api::kServices, kChartersNamespace, name);
  if (!there) {
    if (!there.error().is(Reason::kNotFound)) return there.error();
    service["spec"]["clusterIP"] = "None";
    TRY(client.create(api::kServices, kChartersNamespace, std::move(service)));
    return true;
  }
  const Json had = json::object_or_empty(json::find((*there)->json(), {"metadata", "annotations"}));
  Json notes = had;
  notes.update(json::object_or_empty(json::find(service, {"metadata", "annotations"})));
  if (notes == had) return false;
  TRY(client.patch(api::kServices, kChartersNamespace, name, api::PatchType::kMerge, std::move(service)));
  return true;
}

Status remove_charter(Client& client, std::string_view name) {
  const auto there = client.get(api::kServices, kChartersNamespace, name);
  const Status removed = there ? client.remove(api::kServices, kChartersNamespace, name) : Status(there.error());
  return removed || removed.error().is(Reason::kNotFound) ? Status() : removed;
}

}  // namespace skerry::client
