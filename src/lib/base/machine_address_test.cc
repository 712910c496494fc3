#include "lib/base/machine_address.h"

#include <doctest/doctest.h>

using namespace skerry;

TEST_CASE("machine address: what others may be led to") {
  struct Case {
    const char* address;
    bool good;
  };
  for (auto& c : {Case{"10.0.0.1", true},
                  {"192.168.1.7", true},
                  {"203.0.113.9", true},
                  {"169.254.7.9", true},
                  {"223.255.255.255", true},
                  {"0.0.0.0", false},
                  {"0.1.2.3", false},
                  {"127.0.0.1", false},
                  {"127.255.255.255", false},
                  {"224.0.0.1", false},
                  {"240.0.0.1", false},
                  {"255.255.255.255", false},
                  {"169.254.169.254", false},
                  {"169.254.170.2", false},
                  {"100.100.100.200", false},
                  {"2001:db8::1", true},
                  {"fd00::1", true},
                  {"fe80::1", true},
                  {"::", false},
                  {"::1", false},
                  {"::ffff:127.0.0.1", false},
                  {"::127.0.0.1", false},
                  {"ff02::1", false},
                  {"fd00:ec2::254", false},
                  {"", false},
                  {"localhost", false},
                  {"10.1", false},
                  {"10.0.0.1 ", false}}) {
    CAPTURE(c.address);
    CHECK(may_be_a_machine(std::string_view(c.address)) == c.good);
  }
}
