#include "ops/telemetry/relay.h"

#include <algorithm>

#include "lib/base/guarded.h"

namespace skerry::telemetry {
namespace {

Verdict verdict_of_hub(const http::ClientResponse& response) {
  const Json body = json::parse_json(response.body).value_or(Json());
  if (response.status != 200 || !body.contains("outcome"))
    return {.status = response.status, .message = json::str(body, "message", "the hub has not answered")};
  const std::string outcome = json::str(body, "outcome");
  Verdict verdict{.status = static_cast<int>(json::integer(body, "status")),
                  .message = json::str(body, "message"),
                  .rejected = static_cast<uint64_t>(json::integer(body, "rejected")),
                  .retry_after = seconds(std::clamp<int64_t>(json::integer(body, "retryAfter"), 0, 3600))};
  if (outcome == "accepted") verdict.outcome = Verdict::kAccepted;
  if (outcome == "refused") verdict.outcome = Verdict::kRefused;
  return verdict;
}

class HubBackend final : public Backend {
 public:
  explicit HubBackend(FindServer find_server) : find_server_(std::move(find_server)) {}

  Verdict send(Signal signal, const std::string& frames) override {
    const Result<ApiServer> server = find_server_();
    if (!server) return {.message = server.error().message};
    if (const std::string tls = server->tls.ca_pem + server->tls.cert_pem; std::exchange(*tls_.lock(), tls) != tls)
      client_.set_tls(server->tls);
    const auto response = client_.send(upload_request(server->url + kRelayRoute + "/" + name_of(signal), frames));
    if (!response) return {.message = "the server is unreachable: " + response.error().message};
    Verdict verdict = verdict_of_hub(*response);
    verdict.sent_bytes = response->status == 200 ? frames.size() : 0;
    return verdict;
  }

  void stop() override { client_.stop(); }

 private:
  const FindServer find_server_;
  Guarded<std::string> tls_;  // what the client has
  http::Client client_;
};

}  // namespace

Result<Signal> signal_in_path(const std::string& path) {
  for (const Signal signal : kSignals)
    if (path.ends_with("/" + name_of(signal))) return signal;
  return Error(Reason::kNotFound, "the path names no signal");
}

Json to_json(const Verdict& verdict) {
  constexpr std::array kOutcomes{"retry", "accepted", "refused"};
  return json::object_of("outcome", kOutcomes.at(verdict.outcome), "status", verdict.status, "message", verdict.message,
                         "rejected", verdict.rejected, "retryAfter", verdict.retry_after.count());
}

std::unique_ptr<Backend> make_hub_backend(FindServer find_server) {
  return std::make_unique<HubBackend>(std::move(find_server));
}

}  // namespace skerry::telemetry
