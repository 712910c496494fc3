#include "ops/telemetry/relay_hub.h"

#include "delivery/fleet/hub/request_tokens.h"
#include "delivery/fleet/protocol/site_requests.h"
#include "lib/base/fair_shares.h"
#include "ops/telemetry/relay.h"

namespace skerry::telemetry {
namespace {

// Each request holds up to 1 MB while it waits, and several times that while it is sent.
constexpr size_t kRequestsAtOnce = 8, kMostWaiting = 64, kPartOfOneSite = 8;

// One for each backend, so that an outage of one does not hold up the other.
class Forwarder {
 public:
  Forwarder(const char* setting, Endpoint endpoint, const Clock& clock)
      : missing_(endpoint.url.empty() ? std::string("the hub has no ") + setting : ""),
        backend_(std::move(endpoint)),
        senders_(kRequestsAtOnce, clock, "hub-telemetry") {}

  Status forward(const std::string& site, Signal signal, const std::string& frames, http::ResponseWriter& writer) {
    if (!missing_.empty()) return answer_retry(missing_, writer);
    auto share = waiting_.take(site, 1);
    if (!share) return answer_retry("the hub is busy", writer);
    senders_.post([this, site, signal, frames, stream = writer.stream(200, kJson),
                   share = std::make_shared<FairShares::Share>(std::move(*share))] {
      if (stream->closed()) return;
      stream->write(json::dump(to_json(backend_.send_for_site(site, signal, frames))));
      stream->finish();
    });
    return {};
  }

  void stop() {
    backend_.stop();
    senders_.stop();
  }

 private:
  static constexpr char kJson[] = "application/json";

  static Status answer_retry(const std::string& why, http::ResponseWriter& writer) {
    writer.send(200, kJson, json::dump(to_json({.status = 503, .message = why})));
    return {};
  }

  const std::string missing_;
  HttpBackend backend_;
  FairShares waiting_{kMostWaiting, kPartOfOneSite};
  Executor senders_;
};

class RelayHubEnd final : public fleet::HubFeature {
 public:
  RelayHubEnd(client::AddOnContext& context, Endpoint otlp, Endpoint remote_write)
      : tokens_(kRelayFeature, kRelayTokenHeader, context.random),
        otlp_("telemetry-otlp-url", std::move(otlp), context.clock),
        remote_write_("telemetry-remote-write-url", std::move(remote_write), context.clock) {}

  void start() override {}
  void stop() override {
    otlp_.stop();
    remote_write_.stop();
  }
  void connected(const fleet::VisitPtr& visit, Json& welcome) override { tokens_.issue(visit, welcome); }

  std::optional<Status> serve(const http::Request& request, http::ResponseWriter& writer) override {
    if (!request.path.starts_with(fleet::kTelemetryPath)) return std::nullopt;
    return forward(request, writer);
  }

 private:
  Status forward(const http::Request& request, http::ResponseWriter& writer) {
    const std::string site = TRY(tokens_.site_of(request));
    const Signal signal = TRY(signal_in_path(request.path));
    writer.belongs_to({.name = "telemetry of " + site});
    return (signal == Signal::kSamples ? remote_write_ : otlp_).forward(site, signal, request.body, writer);
  }

  fleet::RequestTokens tokens_;
  Forwarder otlp_, remote_write_;
};

}  // namespace

fleet::MakeHubFeature make_hub_relay(Endpoint otlp, Endpoint remote_write) {
  return [otlp = std::move(otlp), remote_write = std::move(remote_write)](
             client::AddOnContext& context) -> Result<std::unique_ptr<fleet::HubFeature>> {
    return std::unique_ptr<fleet::HubFeature>(std::make_unique<RelayHubEnd>(context, otlp, remote_write));
  };
}

}  // namespace skerry::telemetry
