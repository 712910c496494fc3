#include "app/node/follow_address.h"

#include "app/node/lifecycle.h"
#include "lib/base/ip_families.h"
#include "lib/base/log.h"
#include "lib/base/thread.h"
#include "net/podnet/held_addresses.h"

namespace skerry::app {

namespace {
constexpr auto kBetweenAddresses = std::chrono::seconds(2);

bool has_node(const Options& options) { return !options.has("disable-agent") || !options.flag("disable-agent"); }

}  // namespace

FollowAddress::FollowAddress(os::HostWatch& host, const Options& options, const Layout& layout,
                             std::vector<IpRange> pods, std::string ip, std::function<void(const std::string&)> moved)
    : options_(options), layout_(layout), pods_(std::move(pods)), ip_(std::move(ip)), moved_(std::move(moved)) {
  if (has_node(options) || options.text("node-ip").empty()) subscription_ = host.on_network([this] { look(); });
}

// Nothing would release the address if another machine got it while Skerry is stopped.
FollowAddress::~FollowAddress() {
  subscription_.reset();
  hold("");
}

void FollowAddress::hold(const std::string& ip) const {
  if (!has_node(options_)) return;
  const Status held = network::hold_missing_addresses(
      layout_.run_dir, parse_per_family<IpAddress>(ip).value_or(std::vector<IpAddress>()));
  if (!held) LOG_WARN("app", "cannot keep the node's address reachable inside this machine: " << held.error().message);
}

void FollowAddress::look() {
  hold(ip_);
  if (!options_.text("node-ip").empty()) return;
  auto now = node_ip(options_, layout_, pods_);
  if (now && *now != ip_ && !has_default_route()) {
    // Perhaps it is only between two: what is there after a moment counts.
    sleep_for(kBetweenAddresses);
    now = node_ip(options_, layout_, pods_);
  }
  if (!now || *now == ip_) return;
  LOG_INFO("app", "this machine's address is " << *now << " now, no longer " << ip_);
  ip_ = *now;
  moved_(ip_);
  hold(ip_);
}

}  // namespace skerry::app
