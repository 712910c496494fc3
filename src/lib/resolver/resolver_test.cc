#include "lib/resolver/resolver.h"

#include <doctest/doctest.h>

#include "lib/base/strings.h"
#include "lib/resolver/mdns_message.h"

using namespace skerry;
using namespace skerry::resolver;
using namespace std::string_literals;

namespace {

template <class T>
std::string addresses_text(const std::vector<T>& addresses) {
  std::vector<std::string> texts;
  texts.reserve(addresses.size());
  for (const T& address : addresses) texts.push_back(address.str());
  return join(texts, " ");
}

}  // namespace

TEST_CASE("resolv.conf: servers and search domains are read as people write them") {
  const struct {
    const char *text, *servers, *searches;
  } cases[] = {
      {"", "", ""},
      {"nameserver 192.0.2.1 # router\nnameserver\t192.0.2.2;backup\n", "192.0.2.1 192.0.2.2", ""},
      {"\xef\xbb\xbfnameserver 192.0.2.1\r\nsearch a.example. b.example # ours\r\n", "192.0.2.1",
       "a.example b.example"},
      {"# nameserver 192.0.2.1\n;nameserver 192.0.2.2\n  nameserver fe80::1%eth0", "fe80::1%eth0", ""},
      {"nameserver router\nnameserver\nnameserver 192.0.2.1%eth0\nnameserver ::1\nnameserver ::1", "::1", ""},
      {"search a b\ndomain c d\n", "", "c"},
      {"domain c\nsearch .\n", "", ""},
  };
  for (const auto& c : cases) {
    CAPTURE(c.text);
    const ResolvConf conf = ResolvConf::parse(c.text);
    CHECK(addresses_text(conf.servers) == c.servers);
    CHECK(join(conf.searches, " ") == c.searches);
  }
}

TEST_CASE("resolv.conf: ndots decides whether a name is tried before the search list") {
  const ResolvConf conf = ResolvConf::parse("search x y\noptions ndots:9\noptions edns0 ndots:2");
  CHECK(join(conf.candidates("a.b"), " ") == "a.b.x a.b.y a.b");
  CHECK(join(conf.candidates("a.b.c"), " ") == "a.b.c a.b.c.x a.b.c.y");
  CHECK(join(conf.candidates("a."), " ") == "a");
}

TEST_CASE("hosts: every line that lists a name counts, in any case") {
  const char* text = "192.0.2.1 NAS nas.lan.\r\n#192.0.2.2 nas\n2001:db8::1\tnas\n192.0.2.3 other # nas\nbad nas";
  CHECK(addresses_text(find_in_hosts(text, "nas")) == "192.0.2.1 2001:db8::1");
  CHECK(addresses_text(find_in_hosts(text, "nas.lan")) == "192.0.2.1");
  CHECK(find_in_hosts(text, "na").empty());
}

TEST_CASE("destinations: IPv6 comes first only if the host has a matching address") {
  const auto rank = [](const char* to, const char* from) {
    return destination_rank(*Address::parse(to), IpAddress::parse(from).value_or(IpAddress()));
  };
  const int ipv4 = rank("192.0.2.1", "10.0.0.2");
  CHECK(rank("2001:db8::1", "2001:db8::2") < ipv4);
  CHECK(rank("2001:db8::1", "fd00::2") > ipv4);
  CHECK(rank("2001:db8::1", "fe80::2") > ipv4);
  CHECK(rank("192.0.2.1", "") > rank("fe80::1%2", "fe80::2"));
}

TEST_CASE("mDNS: only live addresses of the queried name are taken from a response") {
  const std::string header = "\0\0\x84\0\0\0\0\3\0\0\0\0"s;
  const std::string live = "\2Pi\5local\0\0\1\x80\1\0\0\0\x78\0\4\xc0\0\2\1"s;
  const std::string goodbye = "\xc0\x0c\0\1\0\1\0\0\0\0\0\4\xc0\0\2\2"s;
  const std::string other = "\2tv\xc0\x0f\0\1\0\1\0\0\0\x78\0\4\xc0\0\2\3"s;
  const std::string packet = header + live + goodbye + other;
  CHECK(addresses_text(parse_mdns_response(packet, 0, "pi.local")) == "192.0.2.1");
  CHECK(addresses_text(parse_mdns_response(packet, 0, "tv.local")) == "192.0.2.3");
  CHECK(parse_mdns_response(packet, 7, "pi.local").empty());
  CHECK(parse_mdns_response(header + "\xc0\x0c"s, 0, "pi.local").empty());  // a name that points at itself
  for (size_t size = 0; size < packet.size(); ++size)
    CHECK(parse_mdns_response(packet.substr(0, size), 0, "tv.local").empty());
}
