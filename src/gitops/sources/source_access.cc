#include "gitops/sources/source_access.h"

#include "client/tenant_calls.h"
#include "gitops/charts/helm_charts.h"

namespace skerry::gitops {
namespace {

bool may_be_aimed_by_tenant(client::Client& client, const Json& source, const source::Origin& origin) {
  // Nothing tells who wrote the Secret that names a proxy.
  if (client::is_written_by_tenant(source) || origin.credentials.contains("proxy")) return true;
  const api::Meta meta = api::parse_meta(source);
  const auto* owner = meta.controller();
  if (owner == nullptr || owner->kind != "HelmChart") return false;
  const auto chart = client.get(helm_charts_gvr(), meta.ns, owner->name);
  return !chart || client::is_written_by_tenant((*chart)->json());
}

}  // namespace

Status guard_fetch(client::Client& client, const Json& source, const source::Origin& origin, source::Limits& limits) {
  const client::CallGuard guard =
      TRY(client::CallGuard::make(client, client::CallKind::kSource, json::str(source, {"metadata", "namespace"}),
                                  may_be_aimed_by_tenant(client, source, origin)));
  limits.may_reach = [guard](const std::string& host, const std::string& address) {
    return guard.may_connect(host, IpAddress::parse(address).value_or(IpAddress()));
  };
  limits.locate = [guard](const std::string& host) -> Result<std::string> {
    const api::ObjectPtr service = TRY(guard.service_named(host));
    if (!service) return std::string();
    std::string address = json::str(service->json(), {"spec", "clusterIP"});
    if (IpAddress::parse(address)) return address;
    return Error(Reason::kBadRequest, "Service " + service->key() + " has no cluster IP");
  };
  return {};
}

}  // namespace skerry::gitops
