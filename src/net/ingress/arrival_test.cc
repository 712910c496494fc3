#include <doctest/doctest.h>

#include "net/ingress/entry.h"
#include "net/ingress/hello.h"
#include "net/ingress/proxy_protocol.h"
#include "net/ingress/visit.h"

using namespace skerry;
using namespace skerry::ingress;
using namespace std::string_literals;

namespace {

IpAddress address_at(const char* text) { return *IpAddress::parse(text); }

std::string behind_length(int bytes, const std::string& text) {
  std::string length;
  while (bytes-- > 0) length += static_cast<char>(text.size() >> 8 * bytes);
  return length + text;
}
std::string host_name(const std::string& name) { return "\0"s + behind_length(2, name); }
std::string name_extension(const std::string& names) { return "\0\0"s + behind_length(2, behind_length(2, names)); }

std::string hello_with(const std::string& extensions, size_t record_bytes = 16384) {
  const std::string message =
      "\1" + behind_length(3, std::string(34, 'r') + "\0\0\2\x13\1\1\0"s + behind_length(2, extensions));
  std::string records;
  for (size_t at = 0; at < message.size(); at += record_bytes)
    records += "\x16\3\1" + behind_length(2, message.substr(at, record_bytes));
  return records;
}

}  // namespace

TEST_CASE("hello: it is partial until its last byte, however it is cut into records") {
  const std::string protocols = "\0\x10"s + behind_length(2, behind_length(2, "\2h2\012acme-tls/1"));
  for (size_t record_bytes : {1u, 3u, 50u, 16384u}) {
    const std::string bytes = hello_with(protocols + name_extension(host_name("shop")), record_bytes);
    for (size_t size = 0; size < bytes.size(); size++)
      REQUIRE(parse_client_hello(bytes.substr(0, size)).state == ClientHello::State::kPartial);
    const ClientHello hello = parse_client_hello(bytes + "\x17 early data");
    CHECK(hello.server_name == "shop");
    CHECK(hello.protocols == std::vector<std::string>{"h2", "acme-tls/1"});
  }
  CHECK(parse_client_hello(hello_with("")).state == ClientHello::State::kWhole);
}

TEST_CASE("hello: what could be read in two ways, or has no end, is bad") {
  const std::string one = name_extension(host_name("a"));
  for (const std::string& bytes :
       {"G"s, "\x16\3\1\0\0"s, "\x16\3\1\0\1\2"s, hello_with(one + one), hello_with(one + "\0"s),
        hello_with(name_extension(host_name("a") + host_name("b"))), hello_with(name_extension("\0\0\5a"s)),
        hello_with("\0\x15"s + behind_length(2, std::string(kMostHelloBytes, '\0')))})
    CHECK(parse_client_hello(bytes).state == ClientHello::State::kBad);
}

TEST_CASE("PROXY protocol: what is written is read, and nothing after it") {
  for (int version : {1, 2})
    for (const char* from : {"10.0.0.7", "fd00::7"})
      for (const char* to : {"10.0.0.1", "fd00::1"}) {
        const Ends ends{{address_at(from), 65535}, {address_at(to), 443}};
        const std::string bytes = write_proxy_header(version, ends);
        for (size_t size = 0; size < bytes.size(); size++)
          REQUIRE(parse_proxy_header(bytes.substr(0, size)).state == ProxyHeader::State::kPartial);
        const ProxyHeader header = parse_proxy_header(bytes + "GET /\r\n");
        CHECK((header.ends == ends && header.size == bytes.size()));
      }
}

TEST_CASE("PROXY protocol: bad headers") {
  const std::string start = "\r\n\r\n\0\r\nQUIT\n"s;
  for (const std::string& bytes :
       {"GET"s, "PROXY \r\n"s, "PROXY TCP4 ::1 ::1 1 2\r\n"s, "PROXY TCP4 1.1.1.1 1.1.1.2 1 65536\r\n"s,
        "PROXY TCP4 1.1.1.1 1.1.1.2 1\r\n"s, "PROXY UNKNOWN " + std::string(100, 'x'), start + "\x11\x11\0\0"s,
        start + "\x21\x11\0\4abcd"s, start + "\x21\x11\xff\xff", start + "\x21\x12\0\14abcdabcdabcd"s})
    CHECK_MESSAGE(parse_proxy_header(bytes).state == ProxyHeader::State::kBad, bytes);
}

TEST_CASE("visit: the client is the last hop that is not trusted") {
  const char* cases[][3] = {{"10.0.0.1", "6.6.6.6, 1.2.3.4, 10.0.0.2", "1.2.3.4"},
                            {"10.0.0.1", "10.0.0.3, 10.0.0.2", "10.0.0.3"},
                            {"10.0.0.1", "6.6.6.6, unknown, 10.0.0.2", "10.0.0.2"},
                            {"10.0.0.1", "1.2.3.4:5000", "1.2.3.4"},
                            {"10.0.0.1", "[fd00::7]:5000", "fd00::7"},
                            {"10.0.0.1", "::ffff:1.2.3.4", "1.2.3.4"},
                            {"1.2.3.4", "10.0.0.2", "1.2.3.4"}};
  for (const auto& [peer, hops, client] : cases) {
    Visitor visitor{.address = address_at(peer)};
    believe_proxies(visitor, {{"X-Forwarded-For", hops}}, {*IpRange::parse("10.0.0.0/8")});
    CHECK(visitor.address.str() == client);
  }
}

TEST_CASE("entry: a request stays with the listener that its connection has asked for") {
  Table table;
  table.hosts["old.test"];
  table.sites.resize(4);
  Door shared{.port = {443}, .tls = true}, own{.port = {443}, .addresses = {address_at("10.0.0.9")}, .tls = true};
  shared.listeners[""].site = 0;
  shared.listeners["*.example"].site = 1;
  shared.listeners["a.example"].site = 2;
  shared.listeners["raw.example"].kind = Listener::Kind::kPassthrough;
  shared.listeners["till.example"].clients.emplace();
  own.listeners["a.example"].site = 3;
  table.doors = {shared, own};
  open_to_ingresses(table, 80, 443);
  const char* cases[][4] = {{"10.0.0.1", "a.example", "a.example", "2"},
                            {"10.0.0.1", "b.example", "c.d.example", "1"},
                            {"10.0.0.1", "b.example", "a.example", "421"},
                            {"10.0.0.1", "a.example", "other", "421"},
                            {"10.0.0.1", "", "other", "0"},
                            {"10.0.0.1", "old.test", "old.test", "Ingresses"},
                            {"10.0.0.1", "raw.example", "raw.example", "421"},
                            {"10.0.0.1", "till.example", "till.example", "421"},
                            {"10.0.0.9", "a.example", "a.example", "3"},
                            {"10.0.0.9", "a.example", "old.test", "404"}};
  for (const auto& [local, sni, host, fate] : cases) {
    const Entry entry = entry_for(
        table, {.tls = true, .local = address_at(local), .door = 443, .door_tls = true, .server_name = sni}, host);
    CHECK((entry.site == &table ? "Ingresses"
                                : std::to_string(entry.site ? entry.site - table.sites.data() : entry.status)) == fate);
  }
}

TEST_CASE("stream: any hundred connections in a row are shared by weight") {
  const Stream stream{{{0, 700'000}, {1, 0}, {2, 200'000}, {std::nullopt, 100'000}}};
  for (int round = 0; round < 20; round++) {
    int got[4] = {};
    for (int i = 0; i < 100; i++) got[stream.next_target().value_or(3)]++;
    CHECK((std::abs(got[0] - 70) <= 3 && got[1] == 0 && std::abs(got[3] - 10) <= 3));
  }
}
