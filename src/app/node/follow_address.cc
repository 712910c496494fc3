#include "app/node/follow_address.h"

#include "app/node/lifecycle.h"
#include "lib/base/log.h"
#include "lib/base/thread.h"

namespace skerry::app {

namespace {
constexpr auto kBetweenAddresses = std::chrono::seconds(2);
}

FollowAddress::FollowAddress(const Options& options, const Layout& layout, std::vector<IpRange> pods, std::string ip,
                             std::function<void(const std::string&)> moved)
    : options_(options), layout_(layout), pods_(std::move(pods)), ip_(std::move(ip)), moved_(std::move(moved)) {
  if (!options.text("node-ip").empty()) return;
  auto watch = network::AddressWatch::start([this] { look(); });
  if (watch) watch_ = std::move(*watch);
  else
    LOG_WARN("app", "cannot watch this machine's address, so restart skerry if it changes: " << watch.error().message);
}

void FollowAddress::look() {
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
}

}  // namespace skerry::app
