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

std::optional<network::LinkAddress> find_on_links(const std::string& addresses) {
  const auto ip = IpAddress::parse(addresses.substr(0, addresses.find(',')));
  auto links = network::Links::open();
  if (!links) return std::nullopt;
  for (const network::LinkAddress& own : links->own_addresses().value_or(std::vector<network::LinkAddress>()))
    if (ip && *ip == own.range.address) return own;
  return std::nullopt;
}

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
      layout_.run_dir, parse_per_family<IpAddress>(ip).value_or(std::vector<IpAddress>()), last_seen_.index);
  if (!held) LOG_WARN("app", "cannot keep the node's address reachable inside this machine: " << held.error().message);
}

// Such an address may be all that the interface has left when its lease ends.
bool FollowAddress::is_virtual_ip(const std::string& ip) const {
  const auto found = find_on_links(ip);
  return found && found->index == last_seen_.index && found->range.bits == 32 && last_seen_.range.bits < 32;
}

void FollowAddress::look() {
  last_seen_ = find_on_links(ip_).value_or(last_seen_);
  hold(ip_);
  if (!options_.text("node-ip").empty()) return;
  const auto is_unfit = std::bind_front(&FollowAddress::is_virtual_ip, this);
  auto now = node_ip(options_, layout_, pods_, is_unfit);
  if (now && *now != ip_ && !has_default_route()) {
    // Perhaps it is only between two: what is there after a moment counts.
    sleep_for(kBetweenAddresses);
    now = node_ip(options_, layout_, pods_, is_unfit);
  }
  if (!now || *now == ip_) return;
  LOG_INFO("app", "this machine's address is " << *now << " now, no longer " << ip_);
  ip_ = *now;
  last_seen_ = find_on_links(ip_).value_or(network::LinkAddress());
  moved_(ip_);
  hold(ip_);
}

}  // namespace skerry::app
