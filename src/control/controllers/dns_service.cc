#include "control/controllers/dns_service.h"

#include "control/controllers/object_util.h"

namespace skerry::controllers {
namespace {

constexpr const char *kDnsServiceNamespace = "kube-system", *kDnsServiceName = "kube-dns";
constexpr const char *kDnsServiceOwnerLabel = "app.kubernetes.io/managed-by", *kDnsServiceOwner = "skerry";

Json dns_service_at(const std::string& address) {
  const Json ports = Json::array(
      {{{"name", "dns"}, {"port", 53}, {"protocol", "UDP"}}, {{"name", "dns-tcp"}, {"port", 53}, {"protocol", "TCP"}}});
  return {{"apiVersion", "v1"},
          {"kind", "Service"},
          {"metadata",
           {{"name", kDnsServiceName},
            {"labels", {{"k8s-app", kDnsServiceName}, {kDnsServiceOwnerLabel, kDnsServiceOwner}}}}},
          {"spec", {{"clusterIP", address}, {"ports", ports}}}};
}

}  // namespace

DnsService::DnsService(Context& context, std::string address)
    : Part(context, "dns-service"), address_(std::move(address)) {
  cache(api::kServices);
  queue_.enqueue(api::make_key(kDnsServiceNamespace, kDnsServiceName));
}

Result<Outcome> DnsService::reconcile(const Key& key) {
  if (const api::ObjectPtr existing = cache(api::kServices).get(key)) {
    const std::string* owner = api::find_label(existing->meta().labels, kDnsServiceOwnerLabel);
    const bool is_current = json::str(existing->json(), {"spec", "clusterIP"}) == address_;
    if (owner == nullptr || *owner != kDnsServiceOwner || is_current) return Outcome{};
    // A cluster IP cannot be changed.
    const auto removed = client().remove(api::kServices, kDnsServiceNamespace, kDnsServiceName);
    if (!removed && !removed.error().is(Reason::kNotFound)) return removed.error();
  }
  const auto created = client().create(api::kServices, kDnsServiceNamespace, dns_service_at(address_));
  // Invalid: cluster-dns is outside the Service range, where no Service can be.
  if (created || created.error().is(Reason::kAlreadyExists) || created.error().is(Reason::kInvalid)) return Outcome{};
  return created.error();
}

}  // namespace skerry::controllers
