#include "node/vm/dhcp.h"

#include <doctest/doctest.h>

#include <map>

namespace skerry::vm {
namespace {

using namespace std::string_literals;

IpAddress ip(const char* text) { return *IpAddress::parse(text); }

Lease test_lease() {
  Lease lease = lease_for({ip("10.42.0.7"), 24}, ip("10.42.0.1"));
  lease.mtu = 1450;
  lease.hostname = "till";
  lease.name_servers = {ip("fd00::a"), ip("10.43.0.10")};
  lease.search_domains = {"a.local", "local"};
  return lease;
}

std::string dhcp_request(char type, const std::string& more_options = "", const char* client = "0.0.0.0") {
  std::string packet = "\1\1\6\0XID!\0\0\0\0"s + ip(client).bytes();
  packet.resize(236);
  return packet + "\x63\x82\x53\x63\x35\1" + type + more_options + "\xff";
}

std::map<int, std::string> options_of(const std::string& packet) {
  std::map<int, std::string> options;
  for (size_t at = 240; packet.at(at) != '\xff';) {
    const size_t size = static_cast<unsigned char>(packet.at(at + 1));
    options[static_cast<unsigned char>(packet[at])] = packet.substr(at + 2, size);
    at += 2 + size;
  }
  return options;
}

TEST_CASE("dhcp: an offer has the pod's address and settings") {
  const auto offer = answer_dhcp(dhcp_request(1), test_lease());
  REQUIRE(offer);
  CHECK(offer->is_broadcast);
  CHECK(offer->packet.substr(4, 4) == "XID!");
  CHECK(offer->packet.substr(16, 4) == ip("10.42.0.7").bytes());
  auto options = options_of(offer->packet);
  CHECK(options[53] == "\2");
  CHECK(options[1] == ip("255.255.255.0").bytes());
  CHECK(options[3] == ip("10.42.0.1").bytes());
  CHECK(options[6] == ip("10.43.0.10").bytes());
  CHECK(options[12] == "till");
  CHECK(options[26] == "\x05\xaa");
  CHECK(options[119] == "\1a\5local\0\5local\0"s);
}

TEST_CASE("dhcp: a guest that asks for the address of its previous pod is refused") {
  const auto reply = answer_dhcp(dhcp_request(3, "\x32\4" + ip("10.42.1.9").bytes()), test_lease());
  REQUIRE(reply);
  CHECK(options_of(reply->packet)[53] == "\6");
  CHECK(reply->packet.substr(16, 4) == ip("0.0.0.0").bytes());
}

TEST_CASE("dhcp: a renewal is acknowledged to the guest's own address") {
  const auto reply = answer_dhcp(dhcp_request(3, "", "10.42.0.7"), test_lease());
  REQUIRE(reply);
  CHECK(options_of(reply->packet)[53] == "\5");
  CHECK_FALSE(reply->is_broadcast);
}

TEST_CASE("dhcp: a long search list loses whole names, and the packet stays within 548 bytes") {
  Lease lease = test_lease();
  lease.search_domains.assign(32, std::string(60, 'a') + ".local");
  const auto offer = answer_dhcp(dhcp_request(1), lease);
  REQUIRE(offer);
  CHECK(offer->packet.size() <= 548);
  CHECK(options_of(offer->packet)[119].size() == 2 * 68);
}

TEST_CASE("dhcp: releases, replies and truncated packets get no answer") {
  CHECK_FALSE(answer_dhcp(dhcp_request(7), test_lease()));
  CHECK_FALSE(answer_dhcp("\2" + dhcp_request(1).substr(1), test_lease()));
  CHECK_FALSE(answer_dhcp(dhcp_request(1).substr(0, 242), test_lease()));
}

TEST_CASE("dhcp: a /32 from a CNI plugin becomes a subnet with a router in it") {
  for (const char* address : {"10.0.5.0", "10.0.5.1", "10.0.5.77", "10.0.5.255"}) {
    CAPTURE(address);
    const Lease lease = lease_for({ip(address), 32}, ip("169.254.1.1"));
    CHECK(lease.address.address == ip(address));
    CHECK(lease.address.contains(lease.router));
    for (const IpAddress& taken : {lease.router, lease.address.first(), lease.address.last()})
      CHECK(taken != ip(address));
  }
}

}  // namespace
}  // namespace skerry::vm
