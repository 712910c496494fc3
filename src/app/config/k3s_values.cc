#include "app/config/k3s_values.h"

#include <algorithm>

#include "app/config/k3s_settings.h"
#include "app/config/k3s_table.h"
#include "lib/base/ip_address.h"
#include "lib/base/ip_families.h"
#include "lib/base/strings.h"

namespace skerry::app {
namespace {

// "https://host:6443/", "[::1]:6443", "192.0.2.1/24" or "host.": k3s copies it into the certificate, where it matches
// no client's name.
std::optional<CorrectedValue> correct_tls_san(std::string_view given) {
  std::string_view host = given;
  if (const size_t scheme = host.find("://"); scheme != std::string_view::npos) host.remove_prefix(scheme + 3);
  host = host.substr(0, host.find('/'));
  if (const size_t bracket = host.find(']'); host.starts_with('[') && bracket != std::string_view::npos)
    host = host.substr(1, bracket - 1);
  else if (const size_t colon = host.find(':'); colon != std::string_view::npos && !IpAddress::parse(host))
    if (parse_int(host.substr(colon + 1))) host = host.substr(0, colon);
  if (host.ends_with('.')) host.remove_suffix(1);
  if (host == given || host.empty() || host.find('@') != std::string_view::npos) return std::nullopt;
  return CorrectedValue{std::string(host), "takes a name or an address, so " + in_quotes(host) + " is used"};
}

// Pods have one DNS address of each family, which leads to their node's DNS server.
std::optional<CorrectedValue> correct_cluster_dns(std::string_view given) {
  constexpr IpRange kLinkLocalV4(IpAddress::v4(0xa9fe0000), 16);
  const std::vector<std::string> items = comma_items(given);
  std::vector<IpAddress> kept;
  for (const std::string& item : items) {
    const auto address = IpAddress::parse(item);
    if (!address) return std::nullopt;
    if (!kLinkLocalV4.contains(*address) && of_family(kept, *address) == nullptr) kept.push_back(*address);
  }
  if (kept.size() == items.size()) return std::nullopt;
  const std::string value = join(texts_of(kept), ",");
  return CorrectedValue{value, (value.empty() ? "is ignored" : "is cut to " + value) +
                                   ": each node has its own DNS server and cache, at one Service address per family"};
}

// Kubernetes takes a range from 0, and FIRST+OFFSET.
std::optional<CorrectedValue> correct_port_range(std::string_view given) {
  constexpr int64_t kLastPort = 65535;
  const size_t separator = given.find_first_of("-+");
  if (separator == std::string_view::npos) return std::nullopt;
  const auto first = parse_int(given.substr(0, separator));
  const auto second = parse_int(given.substr(separator + 1));
  if (!first || !second || *first > kLastPort || *second < 0 || *second > kLastPort) return std::nullopt;
  const bool is_offset = given[separator] == '+';
  if (*first != 0 && !is_offset) return std::nullopt;
  const std::string value =
      std::to_string(std::max<int64_t>(*first, 1)) + "-" + std::to_string(is_offset ? *first + *second : *second);
  return CorrectedValue{value, "is read as " + value};
}

}  // namespace

std::optional<CorrectedValue> correct_k3s_value(std::string_view setting, std::string_view value) {
  if (setting == "tls-san") return correct_tls_san(value);
  if (setting == "cluster-dns") return correct_cluster_dns(value);
  if (setting == "cluster-domain" && value.size() > 1 && value.ends_with('.'))
    return CorrectedValue{std::string(value.substr(0, value.size() - 1)), "is used without its final dot"};
  if (setting == "service-node-port-range") return correct_port_range(value);
  if ((setting == "advertise-address" || setting == "node-ip") && is_listed(value, "0.0.0.0 :: 0.0.0.0,:: ::,0.0.0.0"))
    return CorrectedValue{"", "is ignored: an unspecified address selects the default"};
  return std::nullopt;
}

}  // namespace skerry::app
