#include "net/ingress/external_names.h"

#include <algorithm>

#include "kube/client/tenant_calls.h"
#include "lib/base/machine_address.h"
#include "lib/base/strings.h"
#include "lib/http/host_location.h"
#include "net/ingress/references.h"

namespace skerry::ingress {

Result<std::vector<Endpoint>> external_endpoints(const Target& target, const std::vector<IpAddress>& addresses,
                                                 const std::function<bool(const IpAddress&)>& is_of_cluster) {
  const std::string& host = target.external_host;
  if (addresses.empty()) return Error(Reason::kNotFound, "names the host " + host + ", which does not resolve");
  const auto is_listed_exactly = [&](const std::string& wanted) {
    return wanted != "public" && std::ranges::any_of(split(target.allowed_hosts, ','),
                                                     [&](auto item) { return to_lower(trim(item)) == wanted; });
  };
  const auto port = static_cast<uint16_t>(parse_int(target.port).value_or(0));
  std::set<Endpoint> allowed;
  for (const IpAddress& address : addresses)
    if (may_be_dialled(address) && may_be_a_machine(address) &&
        client::host_list_allows(target.allowed_hosts, host, address) &&
        (is_listed_exactly(host) || is_listed_exactly(address.str()) || !is_of_cluster(address)))
      allowed.insert({address, port});
  if (!allowed.empty()) return std::vector<Endpoint>(allowed.begin(), allowed.end());
  if (std::ranges::none_of(addresses, may_be_dialled))
    return Error(Reason::kForbidden, "names the host " + host + ", which has a loopback or link-local address");
  return Error(Reason::kForbidden, "names the host " + host +
                                       ", which its namespace may not call: an administrator allows it by the "
                                       "namespace's annotation " +
                                       kBackendHosts);
}

std::optional<std::vector<IpAddress>> ExternalNames::addresses_of(const std::string& host) {
  auto& entry = entries_[host];
  if (!entry) {
    entry = std::make_shared<Guarded<Entry>>();
    executor_.post([this, host, wanted = std::weak_ptr(entry)] { look_up(host, wanted); });
  }
  return entry->lock()->addresses;
}

void ExternalNames::keep_only(const std::set<std::string>& hosts) {
  std::erase_if(entries_, [&](const auto& entry) { return !hosts.contains(entry.first); });
}

void ExternalNames::look_up(const std::string& host, const std::weak_ptr<Guarded<Entry>>& wanted) {
  constexpr seconds kRefreshAfter{30}, kRetryAfter{5};
  const auto entry = wanted.lock();
  if (!entry) return;
  std::vector<IpAddress> found = http::addresses_of_host(host);
  std::ranges::sort(found);
  const auto before = entry->lock()->addresses;
  if (!before || (!found.empty() && found != *before)) {
    entry->lock()->addresses = found;
    changed_();
  }
  executor_.post_after(found.empty() ? kRetryAfter : kRefreshAfter, [this, host, wanted] { look_up(host, wanted); });
}

}  // namespace skerry::ingress
