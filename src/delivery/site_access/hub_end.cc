#include "delivery/site_access/hub_end.h"

#include <algorithm>
#include <utility>

#include "delivery/fleet/hub/hub.h"
#include "delivery/site_access/protocol.h"
#include "delivery/site_access/roles.h"
#include "kube/auth/tokens.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"

namespace skerry::site_access {
namespace {

constexpr seconds kTickInterval{1}, kRolesRetryDelay{10};
constexpr seconds kTicketLifetime{120};  // On a very slow link, the tunnel comes in time for the user's next attempt.
constexpr int kMissedHeartbeats = 3;

}  // namespace

void HubEnd::Session::fail_waiting(const Error& error) {
  for (const ExchangePtr& exchange : std::exchange(waiting, {})) exchange->fail(error);
}

HubEnd::HubEnd(client::AddOnContext& context, std::shared_ptr<HubEndSlot> slot)
    : context_(context), slot_(std::move(slot)), timers_(1, context.clock, "site access") {}

void HubEnd::start() {
  slot_->set(*this);
  timers_.post([this] { install_roles(); });
}

void HubEnd::stop() {
  slot_->clear();
  timers_.stop();
  auto state = state_.lock();
  for (auto& [name, session] : state->sessions)
    session.fail_waiting(Error(Reason::kServiceUnavailable, "this hub is stopping, or no longer leads"));
  state->sessions.clear();
}

void HubEnd::install_roles() {
  const Status installed = ensure_roles(context_.client);
  if (installed) return;
  LOG_WARN("hub", "cannot create the roles for remote access: " << installed.error().message);
  timers_.post_after(kRolesRetryDelay, [this] { install_roles(); });
}

std::string HubEnd::metrics() const {
  auto state = state_.lock();
  const auto open = std::ranges::count_if(state->sessions, [](const auto& entry) { return !!entry.second.tunnel; });
  return "# HELP skerry_hub_access_tunnels Sites that have a connection open for remote access.\n"
         "# TYPE skerry_hub_access_tunnels gauge\nskerry_hub_access_tunnels " +
         std::to_string(open) + "\n";
}

void HubEnd::connected(const fleet::VisitPtr& visit, Json& /*welcome*/) {
  auto state = state_.lock();
  state->visits[visit->occasion.site] = visit;
  const auto session = state->sessions.find(visit->occasion.site);
  if (session == state->sessions.end()) return;
  session->second.fail_waiting(Error(Reason::kServiceUnavailable, "it has just reconnected; try again"));
  // A tunnel of the earlier connection stays until tick() finds that it has closed.
  if (!session->second.tunnel) state->sessions.erase(session);
}

Status HubEnd::receive(const fleet::VisitPtr& visit, const fleet::Frame& frame) {
  const Refusal refusal = TRY(Refusal::parse(frame.body));
  auto state = state_.lock();
  const auto session = state->sessions.find(visit->occasion.site);
  if (session == state->sessions.end() || session->second.ticket != refusal.ticket) return {};
  session->second.fail_waiting(
      Error(refusal.is_forbidden ? Reason::kForbidden : Reason::kServiceUnavailable, refusal.message));
  state->sessions.erase(session);
  return {};
}

std::optional<Status> HubEnd::serve(const http::Request& request, http::ResponseWriter& writer) {
  if (request.path != kTunnelPath) return std::nullopt;
  return accept_tunnel(request, writer);
}

Status HubEnd::accept_tunnel(const http::Request& request, http::ResponseWriter& writer) {
  const std::string site = request.query().get("site");
  const std::string_view ticket = request.headers.get(kTicketHeader);
  if (!request.is_upgrade() || !request.headers.has_token("Upgrade", kTunnelProtocol) || !is_ticket(ticket))
    return Error(Reason::kBadRequest, std::string("invalid request; this hub uses the protocol ") + kTunnelProtocol);
  auto state = state_.lock();
  const auto found = state->sessions.find(site);
  // Digests are compared, so that the time this takes says nothing about the ticket.
  const bool is_valid =
      found != state->sessions.end() && auth::sha256_hex(found->second.ticket) == auth::sha256_hex(ticket);
  const fleet::VisitPtr visit = is_valid ? state->visits[site].lock() : nullptr;
  if (!visit) return Error(Reason::kUnauthorized, "the ticket is unknown or has expired");
  Session& session = found->second;
  session.ticket.clear();
  writer.belongs_to({.name = "access to site " + site});
  writer.headers().set("Upgrade", kTunnelProtocol);
  session.tunnel = HubTunnel::start(writer.loop(), writer.upgrade(tunnel::kStreamBound), visit, spare_);
  std::erase_if(session.waiting, [&](const ExchangePtr& exchange) { return session.tunnel->add(exchange); });
  session.fail_waiting(Error(Reason::kServiceUnavailable, "the connection ended before a response came"));
  return {};
}

Result<api::ObjectPtr> HubEnd::find_site(const std::string& name) const {
  return context_.client.get(fleet::sites_gvr(), "", name);
}

Status HubEnd::send(const std::string& site, const ExchangePtr& exchange) {
  auto state = state_.lock();
  const MonoTime now = context_.clock.mono();
  const auto known = state->visits.find(site);
  const fleet::VisitPtr visit = known == state->visits.end() ? nullptr : known->second.lock();
  if (!visit || visit->stream->closed() ||
      now - visit->heard.load() > kMissedHeartbeats * visit->heartbeat + kSilenceTimeout)
    return Error(Reason::kServiceUnavailable, "it is offline. `skerry hub sites " + site + "` shows its last report");
  if (!visit->features.contains(kFeatureName))
    return Error(Reason::kServiceUnavailable, "its version of Skerry has no remote access. Upgrade the site");

  Session& session = state->sessions[site];
  if (session.tunnel && session.tunnel->add(exchange)) return {};
  if (session.ticket.empty()) {
    session = {.ticket = hex_encode(context_.random.bytes(kTicketBytes / 2)), .asked = now};
    visit->send(fleet::FrameType::kAccessRequest, session.ticket);
  }
  if (!std::exchange(state->is_ticking, true)) timers_.post_after(kTickInterval, [this] { tick(); });
  if (now - session.asked >= kSilenceTimeout) return silent_site_error();
  if (session.waiting.size() >= tunnel::Switchboard::kMostChannels)
    return Error(Reason::kTooManyRequests, "too many requests wait for it");
  session.waiting.push_back(exchange);
  return {};
}

void HubEnd::tick() {
  auto state = state_.lock();
  const MonoTime now = context_.clock.mono();
  for (auto at = state->sessions.begin(); at != state->sessions.end();) {
    Session& session = at->second;
    if (now - session.asked >= kSilenceTimeout) session.fail_waiting(silent_site_error());
    const bool stays = session.tunnel ? session.tunnel->tick() : now - session.asked < kTicketLifetime;
    at = stays ? std::next(at) : state->sessions.erase(at);
  }
  state->is_ticking = !state->sessions.empty();
  if (state->is_ticking) timers_.post_after(kTickInterval, [this] { tick(); });
}

}  // namespace skerry::site_access
