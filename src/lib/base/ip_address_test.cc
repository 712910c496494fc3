#include "lib/base/ip_address.h"

#include <doctest/doctest.h>

#include <unordered_set>

using namespace skerry;

namespace {

IpAddress ip(std::string_view text) { return *IpAddress::parse(text); }
IpRange range(std::string_view text) { return *IpRange::parse(text); }

}  // namespace

TEST_CASE("ip address: both families are read, and printed in one form") {
  struct Case {
    const char *text, *printed;
  };
  for (auto& c : {Case{"10.0.0.7", "10.0.0.7"},
                  {"0.0.0.0", "0.0.0.0"},
                  {"255.255.255.255", "255.255.255.255"},
                  {"::", "::"},
                  {"2001:DB8:0:0:0:0:0:1", "2001:db8::1"},
                  {"2001:db8:0:1:0:0:0:1", "2001:db8:0:1::1"},
                  {"::ffff:10.0.0.7", "::ffff:10.0.0.7"}}) {
    CAPTURE(c.text);
    auto read = IpAddress::parse(c.text);
    REQUIRE(read.has_value());
    CHECK(read->str() == c.printed);
    CHECK(IpAddress::from_bytes(read->bytes()) == *read);
    CHECK(read->bits() == static_cast<int>(read->bytes().size()) * 8);
  }
  for (const char* bad : {"", "10.0.0", "10.0.0.256", "10.0.0.07", " 10.0.0.7", "10.0.0.7 ", "fe80::1%eth0", "[::1]",
                          "localhost", "1:2:3:4:5:6:7:8:9"})
    CHECK_MESSAGE(!IpAddress::parse(bad), bad);
  CHECK(!IpAddress::parse(std::string_view("10.0.0.7\0x", 10)));
  CHECK(IpAddress::parse_v4("::1").error().message == "\"::1\" is no IPv4 address");
  CHECK(!IpAddress::from_bytes("12345"));
  CHECK(IpAddress().str().empty());
  CHECK(ip("::ffff:10.0.0.7").unmapped() == ip("10.0.0.7"));
  CHECK(ip("::fffe:10.0.0.7").unmapped() == ip("::fffe:10.0.0.7"));
}

TEST_CASE("ip address: they have an order, can be counted and looked up") {
  CHECK(ip("9.255.255.255") < ip("10.0.0.0"));
  CHECK(ip("255.255.255.255") < ip("::"));
  CHECK(ip("2001:db8::ffff") < ip("2001:db8:0:1::"));
  CHECK(ip("10.0.0.255").plus(1) == ip("10.0.1.0"));
  CHECK(ip("2001:db8::ffff:ffff:ffff:ffff").plus(1) == ip("2001:db8:0:1::"));
  CHECK(ip("2001:db8::").plus(3, 64) == ip("2001:db8:0:3::"));
  CHECK(ip("2001:db8:0:3::9").minus(ip("2001:db8::"), 64) == 3);
  CHECK(ip("2001:db8:0:1::").minus(ip("2001:db8::ffff:ffff:ffff:ffff")) == 1);
  const std::unordered_set<IpAddress> set{ip("10.0.0.7"), ip("::1")};
  CHECK(set.contains(IpAddress::v4(0x0a000007)));
  CHECK(!set.contains(ip("::ffff:10.0.0.7")));
}

TEST_CASE("ip range: what is in it, and its parts") {
  const IpRange pods = range("10.42.7.9/16");
  CHECK(pods.str() == "10.42.7.9/16");
  CHECK(pods.first() == ip("10.42.0.0"));
  CHECK(pods.last() == ip("10.42.255.255"));
  CHECK(pods.part(24, 7).str() == "10.42.7.0/24");
  CHECK(pods.contains(ip("10.42.255.255")));
  CHECK(!pods.contains(ip("10.43.0.0")));
  CHECK(!pods.contains(ip("::ffff:10.42.0.1")));
  CHECK(range("0.0.0.0/0").contains(ip("255.0.0.1")));
  CHECK(!range("::/0").contains(ip("10.0.0.1")));
  CHECK(range("10.0.0.0/8").overlaps(pods));
  CHECK(pods.overlaps(range("10.42.3.0/24")));
  CHECK(!pods.overlaps(range("10.43.0.0/16")));
  const IpRange six = range("2001:db8::/56");
  CHECK(six.part(64, 255).str() == "2001:db8:0:ff::/64");
  CHECK(six.last().str() == "2001:db8:0:ff:ffff:ffff:ffff:ffff");
  CHECK(range("10.0.0.7").bits == 32);
  CHECK(range("::1").bits == 128);
  for (const char* bad : {"", "/8", "x/8", "10.0.0.0/", "10.0.0.0/33", "10.0.0.0/-1", "::/129", "10.0.0.0/8/8"})
    CHECK_MESSAGE(!IpRange::parse(bad), bad);
  CHECK(!IpRange::parse_v4("::/0"));
}
