#include "app/server/api_address.h"

#include "app/node/lifecycle.h"
#include "lib/base/log.h"

namespace skerry::app {
namespace {

// Longer than a leader election, which interrupts every server's quorum and is no reason to break connections.
constexpr seconds kQuorumGrace{3};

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
      options_{node_name(options), layout.instance, balancer::Owner::kServer},
      clock_(clock) {}

Status ApiAddress::announce() {
  if (!addresses_.api) {
    // An earlier run may have had the setting. A server without the right to remove an address still serves.
    (void)balancer::remove_addresses(options_.instance, options_.owner);
    return {};
  }
  TRY(warn_if_unreachable(addresses_.api, options_.instance));
  const MutexLock lock(mutex_);
  if (released_) return {};
  auto started = balancer::Announcer::start(options_, {{addresses_.api, true}});
  if (!started) return Error(started.error().reason, "api-address: " + started.error().message);
  announcer_ = std::move(*started);
  return {};
}

void ApiAddress::note_majority(bool reached) {
  const MutexLock lock(mutex_);
  if (reached) without_quorum_since_.reset();
  else if (!without_quorum_since_) without_quorum_since_ = clock_.mono();
  if (announcer_) announcer_->set_standby(!reached && clock_.mono() - *without_quorum_since_ >= kQuorumGrace);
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
