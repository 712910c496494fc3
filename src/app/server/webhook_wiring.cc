#include "app/server/webhook_wiring.h"

#include "delivery/gitops/webhooks/endpoint.h"
#include "lib/base/ip_address.h"
#include "lib/base/strings.h"
#include "lib/base/url.h"

namespace skerry::app {
namespace {

class HubWebhooks final : public fleet::HubFeature {
 public:
  explicit HubWebhooks(client::AddOnContext& context) : endpoint_(context.client, context.executor) {}
  void start() override { endpoint_.start(); }
  void stop() override { endpoint_.stop(); }
  std::optional<Status> serve(const http::Request& request, http::ResponseWriter& writer) override {
    if (!gitops::is_webhook_path(request.path)) return std::nullopt;
    endpoint_.serve(request, writer);
    return Status();
  }

 private:
  gitops::WebhookEndpoint endpoint_;
};

Result<http::ServerOptions> webhook_server_options(const std::string& address) {
  const Url url = Url::parse("http://" + address).value_or(Url());
  const int64_t port = parse_int(url.port).value_or(0);
  if (url.authority() != address || !IpAddress::parse(url.host) || port < 1 || port > 65535)
    return Error(Reason::kBadRequest,
                 "gitops-webhook-address: it must be IP:PORT, such as 0.0.0.0:9292, not " + in_quotes(address));
  http::ServerOptions options;
  options.address = url.host;
  options.port = static_cast<uint16_t>(port);
  options.max_threads = 2;
  options.max_connections = 64;
  options.max_head_bytes = 16 << 10;
  options.max_waiting_bytes = 8 << 20;
  gitops::accept_webhook_bodies(options);
  return options;
}

}  // namespace

class WebhookListener {
 public:
  WebhookListener(const http::ServerOptions& options, std::unique_ptr<client::Client> client, Executor& executor)
      : client_(std::move(client)),
        endpoint_(*client_, executor),
        server_(options, std::bind_front(&gitops::WebhookEndpoint::serve, &endpoint_)) {}

  Status start() {
    endpoint_.start();
    return server_.start();
  }

 private:
  const std::unique_ptr<client::Client> client_;
  gitops::WebhookEndpoint endpoint_;
  http::Server server_;
};

Result<std::unique_ptr<fleet::HubFeature>> make_hub_webhooks(client::AddOnContext& context) {
  return std::unique_ptr<fleet::HubFeature>(std::make_unique<HubWebhooks>(context));
}

Result<std::shared_ptr<WebhookListener>> start_webhook_listener(const Options& options,
                                                                std::unique_ptr<client::Client> client,
                                                                Executor& executor) {
  const std::string address = options.text("gitops-webhook-address");
  if (address.empty()) return std::shared_ptr<WebhookListener>();
  const http::ServerOptions server = TRY(webhook_server_options(address));
  auto listener = std::make_shared<WebhookListener>(server, std::move(client), executor);
  if (const Status started = listener->start(); !started)
    return Error(started.error().reason, "gitops-webhook-address: " + started.error().message);
  return listener;
}

}  // namespace skerry::app
