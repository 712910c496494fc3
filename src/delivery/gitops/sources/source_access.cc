#include "delivery/gitops/sources/source_access.h"

#include "kube/client/tenant_calls.h"

namespace skerry::gitops {

Status guard_fetch(client::Client& client, const Json& source, const source::Origin& origin, source::Limits& limits) {
  // Nothing tells who wrote the Secret that names a proxy.
  const bool by_tenant = client::is_written_by_tenant(source) || origin.credentials.contains("proxy");
  const client::CallGuard guard = TRY(client::CallGuard::make(client, client::CallKind::kSource,
                                                              json::str(source, {"metadata", "namespace"}), by_tenant));
  limits.may_reach = [guard](const std::string& host, const std::string& address) {
    return guard.may_connect(host, IpAddress::parse(address).value_or(IpAddress()));
  };
  if (origin.submodules && !by_tenant) {
    source::Limits strict;
    Json as_tenant = source;
    as_tenant["metadata"]["annotations"][client::kWrittenByTenant] = "true";
    TRY(guard_fetch(client, as_tenant, origin, strict));
    limits.submodule_may_reach = std::move(strict.may_reach);
  }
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
