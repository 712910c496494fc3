#include "delivery/fleet/hub/door.h"

#include "delivery/fleet/protocol/site_requests.h"
#include "delivery/gitops/webhooks/endpoint.h"
#include "lib/base/strings.h"
#include "lib/base/time_zone.h"

namespace skerry::fleet {
namespace {

constexpr size_t kMostFramesAtOnce = 256;

http::ServerOptions door_options(const HubOptions& hub) {
  http::ServerOptions options;
  options.address = hub.address;
  options.port = hub.port;
  options.max_connections = 50000;
  options.max_head_bytes = 4 << 10;
  gitops::accept_webhook_bodies(options);
  options.gate = [for_webhooks = options.gate](http::Request& request, http::ResponseWriter& writer) {
    const auto size = parse_int(request.headers.get("Content-Length"));
    return (request.path == kEnrollPath && size && *size <= kMaxEnrollBytes) ||
           request.path.starts_with(kTelemetryPath) || for_webhooks(request, writer);
  };
  options.max_waiting_bytes = 64 << 20;
  options.handshake_timeout = seconds(60);  // for links of some kilobits, and for all coming back at once
  options.idle_timeout = seconds(60);
  return options;
}

// What a site may say of itself, because it earns nothing by it.
Json own_spec(const http::Query& query) {
  Json spec = Json::object();
  if (is_time_zone(query.get("timeZone"))) spec["timeZone"] = query.get("timeZone");
  const auto place = json::parse_json("[" + query.get("location") + "]");
  if (place && place->size() == 2) {
    spec["location"]["latitude"] = place->front();
    spec["location"]["longitude"] = place->back();
  }
  return spec;
}

}  // namespace

std::string peer_address(const http::Request& request) {
  return request.remote_address.substr(0, request.remote_address.rfind(':'));
}

void Visit::refuse(std::string_view why) {
  send(FrameType::kRefusal, why.substr(0, 1000));
  stream->close();
}

Door::Door(client::AddOnContext& context, const HubKeyring& keyring, const HubOptions& options,
           const HubFeatures& features, Listener listener)
    : clock_(context.clock),
      keyring_(keyring),
      features_(features),
      listener_(std::move(listener)),
      registrar_(context.client, context.clock),
      server_(door_options(options), [this](const http::Request& request, http::ResponseWriter& writer) {
        if (Status done = answer(request, writer); !done)
          writer.send(done.error().http_code(), "text/plain", done.error().message);
      }) {}

Status Door::listen() {
  TRY(renew_certificate());
  return server_.start();
}

Status Door::renew_certificate() {
  auth::CertificateSpec spec;
  spec.common_name = kHubName;
  spec.dns_names = {kHubName};
  spec.server = true;
  const auth::Authority authority = TRY(auth::Authority::from_pem(keyring_.current()->active.authority));
  const auth::KeyPair pair = TRY(authority.issue(spec, clock_.now()));
  // Without the authority's, which every site has.
  const std::string leaf = pair.cert_pem.substr(0, pair.cert_pem.find("-----BEGIN", 1));
  return server_.reload_tls({.cert_pem = leaf, .key_pem = pair.key_pem});
}

Status Door::answer(const http::Request& request, http::ResponseWriter& writer) {
  if (request.path == "/card") {
    writer.send(200, "application/json", keyring_.current()->card);
    return {};
  }
  if (request.path == kKeyHistoryPath) {
    writer.send(200, "application/json", json::dump(key_history_to_json(keyring_.current()->history)));
    return {};
  }
  if (open_)
    for (const auto& feature : features_)
      if (auto served = feature->serve(request, writer)) return *served;
  if (request.path != "/visit")
    return Error(Reason::kNotFound, "this port of the hub accepts only connections from sites");
  if (!open_) return Error(Reason::kServiceUnavailable, "the hub is starting");
  const http::Query query = request.query();
  const std::string name = query.get("site"), nonce = query.get("nonce");
  const std::string_view key = request.headers.get("Site-Key");
  if (!request.is_upgrade() || !request.headers.has_token("Upgrade", kProtocol) || !is_dns_label(name) ||
      !is_dns_label(nonce) || key.size() < 32)
    return Error(Reason::kBadRequest, std::string("invalid site request; this hub uses the protocol ") + kProtocol);

  const auto visit = std::make_shared<Visit>();
  visit->key_hash = auth::sha256_hex(key);
  const Applicant applicant{name, visit->key_hash, std::string(request.headers.get("Site-Token")), own_spec(query)};
  Status admitted = registrar_.admit(applicant);
  visit->address = peer_address(request);
  refusals_.note(name, visit->key_hash, visit->address, admitted);
  if (!admitted && admitted.error().is(Reason::kUnauthorized))
    for (const auto& feature : features_) feature->refused(applicant, visit->address);
  if (!admitted) return admitted;
  visit->run = query.get("run").substr(0, 12);
  visit->key_ids = valid_key_ids(query.get("keys"));
  visit->occasion = {name, nonce};
  const std::string features = query.get("features").substr(0, 200);
  for (const std::string_view feature : split(features, ','))
    if (!feature.empty()) visit->features.emplace(feature);
  if (const auto said = parse_int(query.get("heartbeat")))
    visit->heartbeat = std::clamp(seconds(*said), seconds(1), kLongestHeartbeat);
  visit->heard = clock_.mono();
  writer.belongs_to({.name = "site " + name, .essential = true});
  writer.headers().set("Upgrade", kProtocol);
  visit->stream = writer.upgrade(4 * kWantsAtOnce * kChunkBytes);
  visit->stream->pause();
  visit->stream->start({.on_data = [this, visit](std::string_view bytes) { hear(visit, bytes); },
                        .also_held = [visit] { return visit->input.size(); }});
  listener_(visit, {});
  return {};
}

void Door::hear(const VisitPtr& visit, std::string_view bytes) {
  visit->heard = clock_.mono();
  visit->input += bytes;
  std::vector<Frame> frames;
  for (size_t count = 0;; ++count) {
    auto frame = take_frame(visit->input);
    if (!frame || count > kMostFramesAtOnce) return visit->stream->abort();
    if (!*frame) break;
    if ((*frame)->type == FrameType::kProbe) visit->send(FrameType::kProbeReply, "");
    else if ((*frame)->type != FrameType::kBeat) frames.push_back(std::move(**frame));
  }
  if (frames.empty()) return;
  visit->stream->pause();
  listener_(visit, std::move(frames));
}

}  // namespace skerry::fleet
