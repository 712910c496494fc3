#include "app/server/api_address.h"

#include <algorithm>
#include <utility>

#include "app/node/lifecycle.h"
#include "lib/base/ip_families.h"
#include "lib/base/log.h"

namespace skerry::app {
namespace {

// Longer than a leader election, which interrupts every server's quorum and is no reason to break connections.
constexpr seconds kQuorumGrace{3};

bool is_listed(const IpAddress& address, const std::string& list) {
  return std::ranges::count(parse_per_family<IpAddress>(list).value_or(std::vector<IpAddress>()), address) > 0;
}

// It only warns, because DHCP may configure the interface later.
Status warn_if_unreachable(const IpAddress& address, const std::string& instance) {
  balancer::Lan lan = TRY(balancer::Lan::open(instance, balancer::Owner::kServer));
  if (TRY(lan.look()).link_to(address) == 0)
    LOG_WARN("server", "api-address: this server cannot hold "
                           << address.str() << ", which must be an unused address in the subnet of an interface");
  return {};
}

}  // namespace

ApiAddress::ApiAddress(const Options& options, const Layout& layout, const Clock& clock)
    : addresses_(floating_addresses(options).value_or(FloatingAddresses())),
      options_{.node = node_name(options),
               .instance = layout.instance,
               .owner = balancer::Owner::kServer,
               .fitness = [this](const IpAddress&) { return fitness(); }},
      clock_(clock) {}

Status ApiAddress::check_differs_from(const std::string& node_ip) const {
  if (!addresses_.api || !is_listed(addresses_.api, node_ip)) return {};
  return Error(Reason::kBadRequest,
               "api-address: " + addresses_.api.str() + " is this machine's own address. Choose an unused address");
}

Status ApiAddress::announce(const std::vector<KnownServer>& servers) {
  if (!addresses_.api) {
    // An earlier run may have had the setting. A server without the right to remove an address still serves.
    (void)balancer::remove_addresses(options_.instance, options_.owner);
    return {};
  }
  TRY(warn_if_unreachable(addresses_.api, options_.instance));
  set_servers(servers);
  const MutexLock lock(mutex_);
  api_listens_ = true;
  return join_election();
}

Status ApiAddress::announce_without_api() {
  if (!addresses_.api) return {};
  const MutexLock lock(mutex_);
  return join_election();
}

Status ApiAddress::join_election() {
  if (released_) return {};
  api_works_ = api_listens_;
  if (!announcer_) {
    auto started = balancer::Announcer::start(options_, {{addresses_.api, can_hold()}});
    if (!started) return Error(started.error().reason, "api-address: " + started.error().message);
    announcer_ = std::move(*started);
  }
  announcer_->set({{addresses_.api, can_hold()}});
  return {};
}

balancer::Fitness ApiAddress::fitness() const {
  using enum balancer::Fitness;
  return api_works_ && (!addresses_.are_shared() || node_fitness_->for_ingress() == kFit) ? kFit : kImpaired;
}

bool ApiAddress::can_hold() const { return !belongs_to_server_ && (api_listens_ || addresses_.are_shared()); }

void ApiAddress::set_servers(const std::vector<KnownServer>& servers) {
  if (!addresses_.api) return;
  const auto owner = std::ranges::find_if(
      servers, [&](const KnownServer& server) { return is_listed(addresses_.api, server.addresses); });
  const bool has_owner = owner != servers.end();
  const MutexLock lock(mutex_);
  if (std::exchange(belongs_to_server_, has_owner) == has_owner) return;
  if (has_owner)
    LOG_ERROR("server", "api-address: " << addresses_.api.str() << " is not used, because it belongs to the server "
                                        << owner->name << ". Choose an unused address");
  if (announcer_) announcer_->set({{addresses_.api, can_hold()}});
}

void ApiAddress::note_majority(bool reached) {
  const MutexLock lock(mutex_);
  if (reached) without_quorum_since_.reset();
  else if (!without_quorum_since_) without_quorum_since_ = clock_.mono();
  api_works_ = api_listens_ && (reached || clock_.mono() - *without_quorum_since_ < kQuorumGrace);
}

void ApiAddress::release() {
  const MutexLock lock(mutex_);
  released_ = true;
  if (announcer_) announcer_->set({{addresses_.api, false}});
  announcer_.reset();
}

void ApiAddress::before_stop() {
  if (!addresses_.are_shared()) release();
}

}  // namespace skerry::app
