#include "control/apiserver/left_over.h"

#include "kube/api/api_service.h"
#include "lib/base/log.h"

namespace skerry::apiserver {

void tell_left_over(const registry::Registry& registry) {
  for (const char* sort : {"validatingwebhookconfigurations", "mutatingwebhookconfigurations"})
    for (const auto& object : registry.objects({"admissionregistration.k8s.io", "v1", sort})) {
      const Json config = object->json();
      for (const Json& webhook : json::array_or_empty(json::find(config, "webhooks"))) {
        const Json& service = json::find(webhook, {"clientConfig", "service"});
        const std::string ns = json::str(service, "namespace"), name = json::str(service, "name");
        if (!service.is_object() || json::str(webhook, "failurePolicy") == "Ignore" ||
            registry.find(api::kServices, ns, name))
          continue;
        LOG_WARN("apiserver", "the webhook " << json::str(webhook, "name")
                                             << " refuses all that it is for, as its service " << ns << "/" << name
                                             << " does not exist; if it is left over: kubectl delete " << sort << " "
                                             << object->meta().name);
        break;
      }
    }
  for (const auto& object : registry.objects(api::kCustomResourceDefinitions)) {
    const Json definition = object->json();
    const Json& service = json::find(definition, {"spec", "conversion", "webhook", "clientConfig", "service"});
    const std::string ns = json::str(service, "namespace"), name = json::str(service, "name");
    if (!service.is_object() || registry.find(api::kServices, ns, name)) continue;
    LOG_WARN("apiserver", object->meta().name
                              << " cannot be shown in versions that they are not kept in, as the service " << ns << "/"
                              << name << " that converts them does not exist");
  }
  for (const auto& object : registry.objects(api::kApiServices)) {
    const auto remote = api::remote_api(object->json());
    if (!remote || registry.find(api::kServices, remote->ns, remote->service)) continue;
    LOG_WARN("apiserver", "no namespace can be deleted while the API server of "
                              << remote->api_version() << " is unavailable, and its service " << remote->ns << "/"
                              << remote->service << " does not exist; if it is left over: kubectl delete apiservices "
                              << object->meta().name);
  }
}

}  // namespace skerry::apiserver
