#include "app/config/webhook_endpoint.h"

#include "kube/kubeconfig/client_config.h"
#include "kube/kubeconfig/credentials.h"
#include "lib/http/outbound.h"

namespace skerry::app {
namespace {

// The kubeconfig and variables of the process's user do not apply.
kubeconfig::Environment no_environment() {
  kubeconfig::Environment environment = kubeconfig::Environment::of_process();
  environment.variable = [](const std::string&) { return std::nullopt; };
  environment.service_account_dir.clear();
  environment.node_kubeconfig.clear();
  return environment;
}

}  // namespace

Result<audit::WebhookOptions> read_webhook_endpoint(const std::string& kubeconfig_file, const Clock& clock) {
  kubeconfig::Overrides file;
  file.kubeconfig = kubeconfig_file;
  const kubeconfig::RestConfig config = TRY(kubeconfig::ClientConfig(file, no_environment()).rest_config());
  audit::WebhookOptions webhook;
  webhook.url = config.server;
  webhook.client = kubeconfig::client_options(config);
  webhook.client.proxy = config.proxy;
  webhook.client = http::outbound_options(std::move(webhook.client));
  webhook.client.user_agent = "skerry";
  const auto credentials = std::make_shared<kubeconfig::Credentials>(config, no_environment(), clock);
  webhook.credentials = [credentials]() -> Result<http::Headers> { return TRY(credentials->access()).headers; };
  return webhook;
}

Result<audit::WebhookOptions> read_access_endpoint(const std::string& file, const Clock& clock) {
  audit::WebhookOptions endpoint = TRY(read_webhook_endpoint(file, clock));
  if (endpoint.url == "http://localhost:8080")
    return Error(Reason::kBadRequest, file + " has no current context with a server other than http://localhost:8080");
  return endpoint;
}

}  // namespace skerry::app
