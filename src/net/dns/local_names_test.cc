#include "net/dns/local_names.h"

#include <doctest/doctest.h>

#include "net/dns/answer_cache.h"

using namespace skerry;
using namespace skerry::dns;

TEST_CASE("settings: what is wrong is named with its line") {
  const std::pair<const char*, const char*> rows[] = {
      {R"({"Corefile":"."})", "\"Corefile\" is none of"},
      {R"({"upstreams":"1.1.1.1\ndns.example"})", "upstreams, line 2: "},
      {R"({"upstreams":"1.1.1.1:0"})", "upstreams, line 1: "},
      {R"({"upstreams":"[1.1.1.1]:53"})", "upstreams, line 1: "},
      {R"({"stubDomains":"corp"})", "stubDomains, line 1: "},
      {R"({"stubDomains":"1.1.1.1 2.2.2.2"})", "stubDomains, line 1: "},
      {R"({"hosts":"1.1.1.1 a..b"})", "hosts, line 1: "},
      {R"({"rewrites":"a *.b"})", "rewrites, line 1: "},
      {R"({"rewrites":"a b\nA. c"})", "rewrites, line 2: "},
  };
  for (const auto& [data, begins] : rows) {
    const auto parsed = api::DnsSettings::parse(*json::parse_json(data));
    REQUIRE(!parsed);
    CHECK(parsed.error().message.substr(0, std::string_view(begins).size()) == begins);
  }
}

TEST_CASE("local names: hosts, rewrites and the zone, of both families") {
  const auto settings = *api::DnsSettings::parse(*json::parse_json(R"({
      "hosts": "192.0.2.1 a.shop *.b.shop\n2001:db8::1 a.shop",
      "rewrites": "*.shop *.n.svc.cluster.local\nout.shop x.example\none two\ntwo one\n*.www x.www",
      "stubDomains": "example 192.0.2.53\nin.example 192.0.2.54"})"));
  Zone zone("cluster.local", {"10.43.0.10"});
  const Json web = *json::parse_json(R"({"spec":{"clusterIPs":["10.43.0.5","FD00:0::5"]}})");
  zone.set_service("n/web", &web);
  struct Case {
    const char* name;
    uint16_t type;
    int rcode;  // -1: upstream
    size_t answers;
    const char* goes_on_with = "";
  };
  const Case cases[] = {
      {"a.shop", kAaaa, kNoError, 1},
      {"a.shop", kSrv, kNoError, 0},
      {"x.y.b.shop", kA, kNoError, 1},
      {"web.shop", kAaaa, kNoError, 2},
      {"none.shop", kA, kNxDomain, 1},
      {"out.shop", kA, kNoError, 1, "x.example"},
      {"y.www", kA, kNoError, 1, "x.www"},
      {"shop", kA, -1, 0},
      {"one", kA, kServFail, 0},
      {"example", kAxfr, kRefused, 0},
      {"ns.dns.cluster.local", kA, kNoError, 1},
      {"fd00--7.n.pod.cluster.local", kAaaa, kNoError, 1},
      {"5.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.d.f.ip6.arpa", kPtr, kNoError, 1},
      {"6.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.d.f.ip6.arpa", kPtr, -1, 0},
  };
  for (const Case& c : cases) {
    INFO(std::string(c.name));
    const auto answer = answer_locally({c.name, c.type, 1}, settings, zone);
    CHECK((answer ? answer->rcode : -1) == c.rcode);
    CHECK(answer.value_or(Answer()).answers.size() == c.answers);
    CHECK(answer.value_or(Answer()).goes_on_with == c.goes_on_with);
  }
  CHECK(servers_for("a.in.example", settings).at(0).ip.str() == "192.0.2.54");
  CHECK(servers_for("ain.example", settings).at(0).ip.str() == "192.0.2.53");
  CHECK(servers_for("anexample", settings).empty());
}

TEST_CASE("messages: a dot within a label makes another name") {
  const auto parsed = parse_query(write_query(Query(), "www\\dexample.org"));
  REQUIRE(parsed);
  CHECK(parsed->query.question.name != "www.example.org");
  CHECK(encode_name(parsed->query.question.name) == std::string("\x0bwww.example\x03org\0", 17));
}

TEST_CASE("cache: times count down, then an answer is stale, then gone") {
  using std::chrono::seconds;
  AnswerCache cache;
  const MonoTime t{};
  cache.put("a", {.answers = {a_record("a", "192.0.2.1", 100)}}, {}, t);
  CHECK(cache.get("a", t + seconds(40))->answer.answers.at(0).ttl_s == 60);
  CHECK(!cache.get("a", t + seconds(99))->stale);
  CHECK(cache.get("a", t + seconds(100))->stale);
  CHECK(cache.get("a", t + seconds(9999))->answer.answers.at(0).ttl_s == AnswerCache::kStaleTtl);
  CHECK(!cache.get("a", t + AnswerCache::kLongestStale + seconds(101)));
  cache.put("a", {.rcode = kNxDomain, .authority = {soa_record("a", 1, 10)}}, {}, t);
  CHECK(cache.get("a", t + seconds(9))->answer.rcode == kNxDomain);
  CHECK(cache.get("a", t + seconds(10))->stale);
  cache.put("a", {.answers = {a_record("a", "192.0.2.1", 0)}}, {}, t);
  CHECK(!cache.get("a", t));
  CHECK(cache.bytes() == 0);
}

TEST_CASE("cache: who floods it loses his own entries") {
  AnswerCache cache(10'000);
  const Answer answer{.answers = {a_record("a", "192.0.2.1", 100)}};
  cache.put("needed", answer, IpAddress::v4(1), {});
  for (int i = 0; i < 1000; ++i) cache.put(std::to_string(i), answer, IpAddress::v4(2), {});
  CHECK(cache.bytes() <= 10'000);
  CHECK(cache.get("needed", {}));
  CHECK(cache.get("999", {}));
  CHECK(!cache.get("0", {}));
}

TEST_CASE("local names: a node's name with dots comes after the upstreams, and never takes an expanded public name") {
  Zone zone("cluster.local");
  for (const char* name : {"till", "till.shop.org", "pi.local", "bank.com", "bank.com.shop.org"})
    zone.set_node(name, {"192.0.2.7"});
  const std::vector<std::string> search{"shop.org"};
  const auto fallback = [&](const char* name) { return node_fallback({name, kA}, search, zone); };
  CHECK(fallback("till.shop.org").value().is_private);
  CHECK(fallback("pi.local").value().is_private);
  CHECK(!fallback("bank.com").value().is_private);
  CHECK(!fallback("bank.com.shop.org"));
  CHECK(!fallback("other.shop.org"));
  CHECK(classify_expansion("till.shop.org", search, {}, zone) == SearchExpansion::kOfLocalName);
  CHECK(classify_expansion("bank.com.shop.org", search, {}, zone) == SearchExpansion::kNone);
}
