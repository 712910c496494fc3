#include "kube/api/validate/addresses.h"
#include <algorithm>
#include <cctype>
#include "kube/api/kinds.h"
#include "kube/api/validate_names.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

std::string without_leading_zeros(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool begins_number = out.empty() || out.back() == '.' || out.back() == '/';
    if (!begins_number || text[i] != '0' || i + 1 == text.size() ||
        !std::isdigit(static_cast<unsigned char>(text[i + 1])))
      out += text[i];
  }
  return out;
}

std::string spelling_problem(std::string_view text, const std::string& proper) {
  return text == proper ? "" : "must be in canonical form (" + in_quotes(proper) + ")";
}

std::string spelling_advice(const std::string& what, std::string_view text, const std::string& proper) {
  if (text == proper) return "";
  return "IPv6 " + what + " " + in_quotes(text) + " should be in RFC 5952 canonical format (" + in_quotes(proper) + ")";
}

}  // namespace

IpAddress meant_address(std::string_view text) {
  return IpAddress::parse(without_leading_zeros(text)).value_or(IpAddress()).unmapped();
}

IpRange meant_range(std::string_view text) {
  if (text.find('/') == text.npos || text.find_first_of("+-") != text.npos) return {};
  const IpRange range = IpRange::parse(without_leading_zeros(text)).value_or(IpRange());
  const IpAddress address = range.address.unmapped();
  return {address, std::max(0, range.bits - range.address.bits() + address.bits())};
}

bool are_of_both_families(const IpAddress& a, const IpAddress& b) { return a && b && a.bits() != b.bits(); }

std::string ip_problem(std::string_view text) {
  if (const auto address = IpAddress::parse(text))
    return address->unmapped() == *address ? "" : "must not be an IPv4-mapped IPv6 address";
  return meant_address(text) ? "must not have leading 0s"
                             : "must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)";
}

std::string address_problem(std::string_view text) {
  const std::string problem = ip_problem(text);
  return problem.empty() ? spelling_problem(text, meant_address(text).str()) : problem;
}

std::string cidr_problem(std::string_view text) {
  const IpRange range = meant_range(text);
  if (!range.address) return "must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)";
  const auto written = IpRange::parse(text);
  if (!written || !text.ends_with("/" + std::to_string(written->bits)))
    return "must not have leading 0s in IP or prefix length";
  if (*written != range) return "must not have an IPv4-mapped IPv6 address";
  return range.first() == range.address ? "" : "must not have bits set beyond the prefix length";
}

std::string range_problem(std::string_view text) {
  const std::string problem = cidr_problem(text);
  return problem.empty() ? spelling_problem(text, meant_range(text).str()) : problem;
}

void warn_of_spelling(const Spot& address) {
  const std::string& text = address.text();
  if (text.empty() || is_ipv4(text)) return;
  const IpAddress meant = meant_address(text);
  if (meant.is_v4())
    address.warn("non-standard IP address " + in_quotes(text) +
                 " will be considered invalid in a future Kubernetes release: use " + in_quotes(meant.str()));
  else if (meant) address.warn(spelling_advice("address", text, meant.str()));
}

bool check_ip(const Spot& address) {
  if (!address.check(ip_problem)) return false;
  warn_of_spelling(address);
  return true;
}

bool check_cidr(const Spot& range) {
  if (!range.check(cidr_problem)) return false;
  range.warn(spelling_advice("CIDR value", range.text(), meant_range(range.text()).str()));
  return true;
}

std::string special_ip_problem(std::string_view text) {
  const IpAddress ip = meant_address(text);
  if (!ip) return "must be a valid IP address";
  if (ip == ip.first_of(0)) return "may not be unspecified (" + std::string(text) + ")";
  const std::string bytes = ip.bytes();
  const unsigned char first = bytes[0], second = bytes[1];
  if (ip.is_v4() ? first == 127 : ip == ip.first_of(0).plus(1))
    return "may not be in the loopback range (127.0.0.0/8, ::1/128)";
  if (ip.is_v4() ? first == 169 && second == 254 : first == 0xfe && (second & 0xc0) == 0x80)
    return "may not be in the link-local range (169.254.0.0/16, fe80::/10)";
  if (ip.is_v4() ? first == 224 && second == 0 && bytes[2] == 0 : first == 0xff && (second & 0x0f) == 2)
    return "may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)";
  return "";
}

void check_domain_path(const Spot& name) {
  const std::string_view text = name.text(), marks = "/-._~%!$&'()*+,;=:";
  const size_t slash = text.find('/');
  if (slash == text.npos || slash == 0 || slash + 1 == text.size())
    return name.invalid(R"(must be a domain-prefixed path (such as "acme.io/foo"))");
  name.check(dns_subdomain_problem, text.substr(0, slash));
  const std::string_view path = text.substr(slash + 1);
  if (!std::all_of(path.begin(), path.end(),
                   [&](unsigned char c) { return std::isalnum(c) || marks.find(c) != marks.npos; }))
    name.invalid_text(path, R"(Invalid path (regex used for validation is '[A-Za-z0-9/\-._~%!$&'()*+,;=:]+'))");
}

void check_balancer_address(const Spot& entry) {
  const Spot ip = entry["ip"], host = entry["hostname"];
  ip.allow(ip_problem);
  warn_of_spelling(ip.told_at(entry));
  host.allow(dns_subdomain_problem);
  if (meant_address(host.text())) host.invalid("must be a DNS name, not an IP address");
}

void validate_ip_address(FieldErrors& errors, const Json& object, const Json* old) {
  const Spot parent(errors, "spec.parentRef", json::find(object, {"spec", "parentRef"}));
  if (old != nullptr) parent.immutable(Spot(errors, "", json::find(*old, {"spec", "parentRef"})));
  if (!parent) return parent.required();
  parent["group"].allow(dns_subdomain_problem);
  parent["resource"].need(path_segment_problem);
  parent["name"].need(path_segment_problem);
  parent["namespace"].allow(path_segment_problem);
}

void validate_service_cidr(FieldErrors& errors, const Json& object, const Json* old) {
  const Spot ranges(errors, "spec.cidrs", json::find(object, {"spec", "cidrs"}));
  if (old != nullptr) {  // a second family may come, nothing else may change
    const Spot before(errors, "", json::find(*old, {"spec", "cidrs"}));
    if (ranges.size() < before.size() || ranges.size() > 2) return ranges.immutable(before);
    for (const Spot& was : before) ranges.at(was.position()).immutable(was);
    if (ranges.size() == before.size()) return;
  }
  ranges.need("at least one CIDR required");
  if (ranges.size() > 2) return ranges.invalid("may only hold up to 2 values");
  for (const Spot& range : ranges) range.check(range_problem);
  const IpAddress second = meant_range(ranges.at(1).text()).address;
  if (second && second.bits() == meant_range(ranges.at(0).text()).address.bits())
    ranges.invalid("may specify no more than one IP for each IP family, i.e 192.168.0.0/24 and 2001:db8::/64");
}

}  // namespace skerry::api
