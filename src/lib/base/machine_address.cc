#include "lib/base/machine_address.h"

#include <algorithm>
#include <vector>

namespace skerry {

bool may_be_a_machine(const IpAddress& ip) {
  static const std::vector<IpRange> kNobodys = [] {
    std::vector<IpRange> all;
    for (const char* range : {"0.0.0.0/8", "127.0.0.0/8", "224.0.0.0/3",
                              "::/96",              // "this one", loopback, and an old way to write IPv4
                              "::ffff:0.0.0.0/96",  // another one
                              "ff00::/8",
                              // where credentials are handed out:
                              "169.254.169.254",                                   // by nearly all
                              "169.254.170.2", "169.254.170.23", "fd00:ec2::254",  // by Amazon
                              "100.100.100.200"})                                  // by Alibaba
      all.push_back(*IpRange::parse(range));
    return all;
  }();
  return ip && std::none_of(kNobodys.begin(), kNobodys.end(), [&](auto& range) { return range.contains(ip); });
}

bool may_be_a_machine(std::string_view text) {
  auto ip = IpAddress::parse(text);
  return ip && may_be_a_machine(*ip);
}

}  // namespace skerry
