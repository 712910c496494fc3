// Functions of URLs, addresses and networks.
#include <algorithm>
#include <map>

#include "lib/base/ip_address.h"
#include "lib/base/strings.h"
#include "lib/cel/library.h"
#include "lib/cel/url.h"

namespace skerry::cel {
namespace network {
namespace {

const Type* url_type() {
  static const TypeRef type = opaque("kubernetes.URL");
  return type.get();
}
const Type* ip_type() {
  static const TypeRef type = opaque("net.IP");
  return type.get();
}
const Type* cidr_type() {
  static const TypeRef type = opaque("net.CIDR");
  return type.get();
}

struct UrlValue final : Opaque {
  explicit UrlValue(const Url& u) : url(u) {}
  bool equals(const Opaque& o) const override { return url.text == static_cast<const UrlValue&>(o).url.text; }
  Url url;
};
struct Ip final : Opaque {
  explicit Ip(const IpAddress& a) : address(a) {}
  bool equals(const Opaque& o) const override { return address == static_cast<const Ip&>(o).address; }
  uint64_t size() const override { return static_cast<uint64_t>(address.bits() / 8); }
  IpAddress address;
};
struct Cidr final : Opaque {
  explicit Cidr(const IpRange& r) : range(r) {}
  bool equals(const Opaque& o) const override { return range == static_cast<const Cidr&>(o).range; }
  uint64_t size() const override { return static_cast<uint64_t>((range.bits + 7) / 8); }
  IpRange range;
};

Value made(Evaluation& e, const IpAddress& a) { return Value::opaque(e.make<Ip>(a), ip_type()); }
Value made(Evaluation& e, const IpRange& r) { return Value::opaque(e.make<Cidr>(r), cidr_type()); }

Value url(Evaluation& e, const Value* a) {
  std::string why;
  auto parsed = parse_url(a[0].text(), why);
  if (!parsed) return e.error("URL parse error during conversion from string: " + why);
  return Value::opaque(e.make<UrlValue>(*parsed), url_type());
}
const Url& the_url(const Value* a) { return a[0].opaque<UrlValue>().url; }

Value query(Evaluation& e, const Value* a) {
  std::map<std::string, std::vector<std::string>> all;
  for (auto& [name, value] : query_of(the_url(a))) all[name].push_back(std::move(value));
  Value out = Value::map(e, all.size());
  for (const auto& [name, values] : all) {
    Value list = Value::list(e, values.size());
    for (const std::string& v : values) list = list.append(e, e.string(v));
    out = out.insert(e, e.string(name), list);
  }
  return out;
}

bool mapped(const IpAddress& a) { return a.unmapped() != a; }

Value ip(Evaluation& e, const Value* a) {
  std::string text(a[0].text());
  auto parsed = IpAddress::parse(text);
  if (!parsed && text.find('%') != std::string::npos && IpAddress::parse(text.substr(0, text.find('%'))))
    return e.error("IP address \"" + text + "\" with zone value is not allowed");
  if (!parsed)
    return e.error("IP Address \"" + text + "\" parse error during conversion from string: ParseAddr(\"" + text +
                   "\"): unable to parse IP");
  if (mapped(*parsed)) return e.error("IPv4-mapped IPv6 address \"" + text + "\" is not allowed");
  return made(e, *parsed);
}

Value cidr(Evaluation& e, const Value* a) {
  std::string text(a[0].text());
  std::string_view bits = a[0].text().substr(std::min(text.rfind('/') + 1, text.size()));
  auto parsed = IpRange::parse(text);
  // Go wants the length, and no zeros before it.
  if (!parsed || text.find('/') == std::string::npos || bits.empty() || (bits[0] == '0' && bits.size() > 1))
    return e.error(
        "network address parse error during conversion from string: network address parse error during "
        "conversion from string: netip.ParsePrefix(\"" +
        text + "\"): unable to parse IP network");
  if (mapped(parsed->address))
    return e.error("network address parse error during conversion from string: IPv4-mapped IPv6 address \"" + text +
                   "\" is not allowed");
  return made(e, *parsed);
}

const IpAddress& address(const Value& v) { return v.opaque<Ip>().address; }
const IpRange& range(const Value& v) { return v.opaque<Cidr>().range; }

bool within(const IpAddress& a, const char* v4, const char* v6) {
  return IpRange::parse(a.is_v4() ? v4 : v6).value().contains(a);
}
bool is_unspecified(const IpAddress& a) { return within(a, "0.0.0.0/32", "::/128"); }
bool is_loopback(const IpAddress& a) { return within(a, "127.0.0.0/8", "::1/128"); }
bool is_link_local(const IpAddress& a) { return within(a, "169.254.0.0/16", "fe80::/10"); }
bool is_link_local_multicast(const IpAddress& a) {
  if (a.is_v4()) return within(a, "224.0.0.0/24", "");
  std::string bytes = a.bytes();
  return bytes[0] == '\xff' && (bytes[1] & 0x0f) == 2;
}
bool is_global(const IpAddress& a) {
  return !is_unspecified(a) && !is_loopback(a) && !is_link_local(a) && !within(a, "224.0.0.0/4", "ff00::/8") &&
         !(a.is_v4() && within(a, "255.255.255.255/32", ""));
}
template <bool (*test)(const IpAddress&)>
Value ask(Evaluation&, const Value* a) {
  return Value::boolean(test(address(a[0])));
}

Value contains_ip(const IpRange& network, const Value& other) {
  return other.is_error() ? other : Value::boolean(network.contains(address(other)));
}
Value contains_cidr(const IpRange& network, const Value& other) {
  if (other.is_error()) return other;
  return Value::boolean(network.bits <= range(other).bits && network.contains(range(other).address));
}

#define URL_PART(name, expression)                                                                                   \
  {                                                                                                                  \
    name, "kubernetes.URL.() string", Cost::kOne, [](Evaluation& e, const Value* a) { return e.string(expression); } \
  }

const Function kFunctions[] = {
    {"url", "(string) kubernetes.URL", Cost::kFirstSame, url},
    {"isURL", "(string) bool", Cost::kOne,
     [](Evaluation& e, const Value* a) { return Value::boolean(!url(e, a).is_error()); }},
    URL_PART("getScheme", to_lower(the_url(a).scheme)),
    URL_PART("getHost", the_url(a).host),
    URL_PART("getHostname", the_url(a).hostname()),
    URL_PART("getPort", the_url(a).port()),
    URL_PART("getEscapedPath", escaped_path(the_url(a))),
    {"getQuery", "kubernetes.URL.() map<string,list<string>>", Cost::kOne, query},

    {"ip", "(string) net.IP", Cost::kFirst, ip},
    {"isIP", "(string) bool", Cost::kFirst,
     [](Evaluation& e, const Value* a) { return Value::boolean(!ip(e, a).is_error()); }},
    {"ip.isCanonical", "(string) bool", Cost::kFirstTwice,
     [](Evaluation& e, const Value* a) {
       Value parsed = ip(e, a);
       return parsed.is_error() ? parsed : Value::boolean(address(parsed).str() == a[0].text());
     }},
    {"string", "(net.IP) string", Cost::kOne,
     [](Evaluation& e, const Value* a) { return e.string(address(a[0]).str()); }},
    {"family", "net.IP.() int", Cost::kOne,
     [](Evaluation&, const Value* a) { return Value::integer(address(a[0]).is_v4() ? 4 : 6); }},
    {"isUnspecified", "net.IP.() bool", Cost::kOne, ask<is_unspecified>},
    {"isLoopback", "net.IP.() bool", Cost::kOne, ask<is_loopback>},
    {"isLinkLocalMulticast", "net.IP.() bool", Cost::kOne, ask<is_link_local_multicast>},
    {"isLinkLocalUnicast", "net.IP.() bool", Cost::kOne, ask<is_link_local>},
    {"isGlobalUnicast", "net.IP.() bool", Cost::kOne, ask<is_global>},

    {"cidr", "(string) net.CIDR", Cost::kFirst, cidr},
    {"isCIDR", "(string) bool", Cost::kFirst,
     [](Evaluation& e, const Value* a) { return Value::boolean(!cidr(e, a).is_error()); }},
    {"string", "(net.CIDR) string", Cost::kOne,
     [](Evaluation& e, const Value* a) { return e.string(range(a[0]).str()); }},
    {"containsIP", "net.CIDR.(string) bool", Cost::kContainsIpText,
     [](Evaluation& e, const Value* a) { return contains_ip(range(a[0]), ip(e, a + 1)); }},
    {"containsIP", "net.CIDR.(net.IP) bool", Cost::kContainsIp,
     [](Evaluation&, const Value* a) { return contains_ip(range(a[0]), a[1]); }},
    {"containsCIDR", "net.CIDR.(string) bool", Cost::kContainsCidrText,
     [](Evaluation& e, const Value* a) { return contains_cidr(range(a[0]), cidr(e, a + 1)); }},
    {"containsCIDR", "net.CIDR.(net.CIDR) bool", Cost::kContainsCidr,
     [](Evaluation&, const Value* a) { return contains_cidr(range(a[0]), a[1]); }},
    {"ip", "net.CIDR.() net.IP", Cost::kOne,
     [](Evaluation& e, const Value* a) { return made(e, range(a[0]).address); }},
    {"prefixLength", "net.CIDR.() int", Cost::kOne,
     [](Evaluation&, const Value* a) { return Value::integer(range(a[0]).bits); }},
    {"masked", "net.CIDR.() net.CIDR", Cost::kOne,
     [](Evaluation& e, const Value* a) { return made(e, IpRange(range(a[0]).first(), range(a[0]).bits)); }},
};

}  // namespace
}  // namespace network

std::span<const Function> network_functions() { return network::kFunctions; }

}  // namespace skerry::cel
