// DnsSettings: what an administrator adds to the cluster's DNS (docs/networking/dns.md). Pure.
//
// They are written in the ConfigMap kube-system/skerry-dns. The server copies those that are right into a charter
// (kube/client/node_sources.h) of the same name, where nodes read them: so the last good ones stay, also for a new
// node.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/ip_address.h"
#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::api {

struct NameServer {
  IpAddress ip;
  uint16_t port = 53;
  // "192.0.2.1", "192.0.2.1:5353", "2001:db8::1", "[2001:db8::1]:5353". BadRequest.
  static Result<NameServer> parse(std::string_view text);
  friend auto operator<=>(const NameServer&, const NameServer&) = default;
};

struct DnsSettings {
  static constexpr char kNamespace[] = "kube-system", kName[] = "skerry-dns", kKey[] = "kube-system/skerry-dns";
  static constexpr char kAnnotation[] = "skerry.io/dns";  // of the charter: the ConfigMap's data, as JSON

  // Names are in lower case, without a dot at the end. "*.example.org" stands for all below example.org.
  std::vector<NameServer> upstreams;  // none: the machine's
  std::map<std::string, std::vector<NameServer>, std::less<>> stub_domains;
  std::map<std::string, std::vector<IpAddress>, std::less<>> hosts;
  std::map<IpAddress, std::string> names;  // the first that `hosts` gives an address
  std::map<std::string, std::string, std::less<>> rewrites;

  // A ConfigMap's `data`. BadRequest, with key and line.
  static Result<DnsSettings> parse(const Json& data);
};

}  // namespace skerry::api
