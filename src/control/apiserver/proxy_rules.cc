#include "control/apiserver/proxy_rules.h"

#include <algorithm>

#include "control/apiserver/watch_socket.h"
#include "kube/api/node.h"
#include "lib/base/ip_address.h"
#include "lib/base/machine_address.h"
#include "lib/base/strings.h"

namespace skerry::apiserver {
namespace {

bool in_range(const IpAddress& address, std::string_view cidr) {
  auto range = IpRange::parse(cidr);
  return range && range->bits > 0 && cidr.find('/') != std::string_view::npos && range->contains(address);
}

}  // namespace

Status check_pod_address(const Json& pod, const Json& node, const std::string& text) {
  const Error refused(Reason::kBadRequest, "address not allowed");
  auto address = IpAddress::parse(text);
  if (!address || !may_be_a_machine(*address)) return refused;
  if (json::boolean(pod, {"spec", "hostNetwork"})) {
    const auto own = api::machine_addresses(node);
    return std::find(own.begin(), own.end(), text) != own.end() ? Status() : refused;
  }
  for (const std::string& range : json::strings(json::find(node, {"spec", "podCIDRs"})))
    if (in_range(*address, range)) return {};
  return in_range(*address, json::str(node, {"spec", "podCIDR"})) ? Status() : refused;
}

void leave_out_credentials(const http::Request& request, http::ProxyOptions& options) {
  options.remove_headers = {"Authorization", "Cookie", "Sec-WebSocket-Protocol"};
  for (const auto& [name, value] : request.headers) {
    std::string plain = to_lower(name);
    std::ranges::replace(plain, '_', '-');  // some servers take one for the other
    if (starts_with(plain, "impersonate-") || starts_with(plain, "x-remote-")) options.remove_headers.push_back(name);
  }
  std::string protocols;
  for (auto protocol : request.headers.tokens("Sec-WebSocket-Protocol"))
    if (!starts_with(protocol, kBearerProtocol)) protocols += (protocols.empty() ? "" : ", ") + std::string(protocol);
  if (!protocols.empty()) options.set_headers.set("Sec-WebSocket-Protocol", protocols);
}

}  // namespace skerry::apiserver
