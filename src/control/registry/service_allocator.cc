#include "control/registry/service_allocator.h"

#include <algorithm>

#include "kube/api/pod.h"
#include "lib/base/ip_families.h"

namespace skerry::registry {
namespace {

// Not the first, nor IPv4's broadcast address.
bool can_be_given(const IpRange& range, const IpAddress& ip) {
  return range.contains(ip) && ip != range.first() && !(ip.is_v4() && ip == range.last());
}

}  // namespace

Result<std::unique_ptr<ServiceAllocator>> ServiceAllocator::make(const std::string& cidrs, int first_port,
                                                                 int last_port,
                                                                 const std::map<std::string, std::string>& kept,
                                                                 Sources sources) {
  std::vector<IpRange> own = TRY(parse_per_family<IpRange>(cidrs));
  for (const IpRange& range : own)
    if (range.bits < 8 || range.bits > range.address.bits() - 3)
      return Error(Reason::kBadRequest, "the service network " + range.str() + " is too large or too small");
  if (first_port < 1 || last_port > 65535 || first_port > last_port)
    return Error(Reason::kBadRequest, "the node port range is empty or outside 1-65535");
  std::unique_ptr<ServiceAllocator> made(
      new ServiceAllocator(std::move(own), first_port, last_port, std::move(sources)));
  for (auto& [ip, owner] : kept)
    if (auto parsed = IpAddress::parse(ip)) made->kept_[*parsed] = owner;
  return made;
}

std::vector<IpRange> ServiceAllocator::ranges(std::string_view family) const {
  std::vector<IpRange> all = own_;
  for (const api::ObjectPtr& object : sources_.service_cidrs()) {
    if (object->meta().deleting || object->meta().name == "kubernetes") continue;  // which shows own_
    if (const Json value = object->json(); api::condition_is_true(value, "Ready"))
      for (const std::string& text : json::strings(json::find(value, {"spec", "cidrs"})))
        if (auto range = IpRange::parse(text)) all.push_back(*range);
  }
  std::erase_if(all, [&](const IpRange& range) { return family != family_name(range.address); });
  return all;
}

bool ServiceAllocator::is_free(const IpAddress& ip, const std::string& owner) const {
  const std::string own = Claims::owner("services", owner), has = sources_.claims.holder(Claims::of_address(ip));
  if (!has.empty()) return has == own;  // also a kept one, since before it was that
  if (auto kept = kept_.find(ip); kept != kept_.end() && kept->second != owner) return false;
  const std::string parent = sources_.addresses.parent(ip.str());
  return parent.empty() || parent == own;
}

std::vector<std::string> ServiceAllocator::Choice::families() const {
  std::vector<std::string> names;
  for (const IpRange& range : allocator_.own_) names.emplace_back(family_name(range.address));
  return names;
}

// The low addresses are left to those who ask for one by name (the API server's, the DNS server's), as Kubernetes does:
// min(max(16, size / 16), 256) of them. Each step of a search passes an address that is taken, so it is short also in
// a range of 2^64.
Result<std::string> ServiceAllocator::Choice::any_ip(std::string_view family) {
  for (const IpRange& range : allocator_.ranges(family)) {
    const uint64_t size = uint64_t{1} << std::min(range.address.bits() - range.bits, 62);
    const uint64_t low = size < 32 ? 1 : std::clamp<uint64_t>(size / 16, 16, 256);
    for (const auto& [first, count] : {std::pair{low, size - low}, {1, low - 1}}) {
      const uint64_t start = count == 0 ? 0 : random_.below(count);
      for (uint64_t i = 0; i < count; ++i)
        if (const IpAddress ip = range.first().plus(first + (start + i) % count);
            can_be_given(range, ip) && allocator_.is_free(ip, ""))
          return ip.str();
    }
  }
  return internal_error("failed to allocate a serviceIP: range is full");
}

Status ServiceAllocator::Choice::ip(const std::string& text, const std::string& owner) {
  const IpAddress ip = IpAddress::parse(text).value_or(IpAddress());
  const std::vector<IpRange> ranges = allocator_.ranges(family_name(ip));
  if (std::ranges::none_of(ranges, [&](const IpRange& range) { return can_be_given(range, ip); }))
    return Error(Reason::kInvalid, "failed to allocate IP " + text + ": the provided IP (" + text +
                                       ") is not in the valid range. The range of valid IPs is " +
                                       join(texts_of(ranges), ", "));
  if (!allocator_.is_free(ip, owner))
    return Error(Reason::kInvalid, "failed to allocate IP " + text + ": provided IP is already allocated");
  return {};
}

Result<int> ServiceAllocator::Choice::any_port() {
  int count = allocator_.last_port_ - allocator_.first_port_ + 1;
  int start = static_cast<int>(random_.below(static_cast<uint64_t>(count)));
  for (int i = 0; i < count; ++i) {
    int port = allocator_.first_port_ + (start + i) % count;
    if (ports_.contains(port) || !allocator_.sources_.claims.holder(Claims::of_port(port)).empty()) continue;
    ports_.insert(port);
    return port;
  }
  return internal_error("failed to allocate a nodePort: range is full");
}

Status ServiceAllocator::Choice::port(int port, const std::string& owner) {
  if (port < allocator_.first_port_ || port > allocator_.last_port_)
    return Error(Reason::kInvalid, "provided port is not in the valid range. The range of valid ports is " +
                                       std::to_string(allocator_.first_port_) + "-" +
                                       std::to_string(allocator_.last_port_));
  const std::string has = allocator_.sources_.claims.holder(Claims::of_port(port));
  if (!has.empty() && has != Claims::owner("services", owner))
    return Error(Reason::kInvalid, "provided port is already allocated");
  ports_.insert(port);
  return {};
}

}  // namespace skerry::registry
