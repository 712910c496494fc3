// The input is a UDP payload from a guest. A reply has a size that every client accepts, and answers that request.
#include <cassert>

#include "node/vm/dhcp.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  const std::string_view request(reinterpret_cast<const char*>(data), size);
  vm::Lease lease = vm::lease_for({IpAddress::v4(0x0a2a0007), 24}, IpAddress::v4(0x0a2a0001));
  lease.hostname = "till";
  lease.search_domains = {"default.svc.cluster.local", "svc.cluster.local"};
  if (const auto reply = vm::answer_dhcp(request, lease)) {
    assert(reply->packet.size() >= 300 && reply->packet.size() <= 548);
    assert(reply->packet.substr(4, 4) == request.substr(4, 4));
  }
  return 0;
}
