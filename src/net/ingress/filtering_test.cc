#include "net/ingress/filtering.h"

#include <doctest/doctest.h>

#include "lib/base/strings.h"
#include "lib/http/parser.h"
#include "net/ingress/decide.h"
#include "net/ingress/limiter.h"
#include "net/ingress/session.h"

using namespace skerry;
using namespace skerry::ingress;

namespace {

http::Request request_of(const std::string& line, const std::string& fields = "", const std::string& host = "h:81") {
  http::Request request;
  REQUIRE(http::parse_request_head(line + " HTTP/1.1\r\nHost: " + host + "\r\n" + fields + "\r\n", request));
  return request;
}

Passwords passwords_with(const std::string& hash) {
  Json secret;
  secret["data"]["auth"] = base64_encode("ann:" + hash + "\n");
  return Passwords(secret);
}

}  // namespace

TEST_CASE("ingress: a request that fits no route of its host goes on to wider ones") {
  using enum Condition::On;
  Table table;
  table.layered = true;
  const auto add = [&](const char* host, const char* name, std::vector<Condition> conditions) {
    table.hosts[host].routes.push_back({.conditions = conditions, .ns = name, .policy = std::make_shared<Policy>()});
  };
  add("a.b.x", "both", {{kMethod, "", "POST"}, {kHeader, "v", "1"}});
  add("a.b.x", "list", {{kHeader, "v", "1,2"}});
  add("*.b.x", "query", {{kQuery, "q", "a b"}});
  add("*.x", "pattern", {{kHeader, "v", "", std::make_shared<Regex>(*Regex::compile(whole_pattern("2|3")))}});
  add("", "rest", {});
  const Setup setup{.table = std::make_shared<Table>(table)};
  const char* const cases[][4] = {
      {"a.b.x", "POST /", "V: 1\r\n", "both"},         {"a.b.x", "GET /", "V: 1\r\n", "rest"},
      {"a.b.x", "GET /", "V: 1\r\nv: 2\r\n", "list"},  {"a.b.x", "GET /?q=a%20b&q=c", "", "query"},
      {"c.d.b.x", "GET /?q=a+b", "", "query"},         {"b.x", "GET /?q=a+b", "", "rest"},
      {"a.b.x", "GET /?Q=a+b", "V: 3\r\n", "pattern"}, {"a.b.x", "GET /", "V: 23\r\n", "rest"}};
  for (const auto& c : cases) CHECK(decide(setup, request_of(c[1], c[2], c[0]), {}).route->ns == c[3]);
}

TEST_CASE("ingress: weights are kept exactly, also that of a backend which is not to be had") {
  Route route;
  route.split({{0, {70}}, {1, {0}}, {kNoTarget, {10}}, {2, {20}}});
  std::map<TargetId, int> got;
  for (int i = 0; i < 100; i++) got[route.next_target()]++;
  CHECK(got == std::map<TargetId, int>{{0, 70}, {2, 20}, {kNoTarget, 10}});
  route.split({{0, {0}}});
  CHECK(route.next_target() == kNoTarget);
}

TEST_CASE("ingress: a prefix is replaced segment by segment, and the rest stays as it was sent") {
  const char* const cases[][4] = {{"/foo", "/xyz", "/foo/bar?q", "/xyz/bar?q"},
                                  {"/foo", "/xyz/", "/foo/bar", "/xyz/bar"},
                                  {"/foo", "/xyz", "/foo", "/xyz"},
                                  {"/foo", "/xyz", "/foo/", "/xyz/"},
                                  {"/foo", "", "/foo/bar", "/bar"},
                                  {"/foo", "", "/foo", "/"},
                                  {"/foo", "/", "/foo/", "/"},
                                  {"", "/xyz", "/bar", "/xyz/bar"},
                                  {"/a/b", "/x", "//%61%2f/b/c%2Fd", "/x/c%2Fd"},
                                  {"/a", "/x", "/a%2Fb", "/x/b"},
                                  {"/a", "/x y\r\n?", "/a", "/x%20y%0D%0A%3F"}};
  for (const auto& c : cases) {
    Question question;
    edit_question({.path = {NewPath::Of::kPrefix, c[1]}}, {.path = c[0]}, request_of(std::string("GET ") + c[2]),
                  question);
    CHECK(question.target == c[3]);
  }
}

TEST_CASE("ingress: a redirect has the port that is named, else that of its scheme, else the listener's") {
  const struct {
    Redirect to;
    Visitor visitor;
    const char* location;
  } cases[] = {{{.host = "n"}, {.port = 80}, "http://n/p?q"},
               {{}, {.port = 8080}, "http://h:8080/p?q"},
               {{}, {.tls = true, .port = 443}, "https://h/p?q"},
               {{.scheme = "https"}, {.port = 8080}, "https://h/p?q"},
               {{.scheme = "http", .port = 80}, {.tls = true, .port = 443}, "http://h/p?q"},
               {{.port = 443, .path = {NewPath::Of::kAll, "/n"}}, {.port = 80}, "http://h:443/n?q"}};
  for (const auto& c : cases)
    CHECK(own_answer({.redirect = c.to}, {}, request_of("GET /p?q"), c.visitor).headers.get("Location") == c.location);
}

TEST_CASE("ingress: headers are set, added and removed, but never those of the framing") {
  const HeaderEdits edits{.set = {{"a", "new"}, {"Content-Length", "0"}, {"Host", "n"}, {"x", "1\r\nEvil: 1"}},
                          .add = {{"B", "2"}, {"Transfer-Encoding", "chunked"}, {"y: 1\r\nz", "1"}},
                          .remove = {"c"}};
  Question question{.fields = "A: 1\r\nB: 1\r\nC: 1\r\nCc: 1\r\nA: 2\r\n"};
  edit_question({.request = edits}, {}, request_of("GET /"), question);
  CHECK(question.fields == "B: 1\r\nCc: 1\r\na: new\r\nB: 2\r\n");
  CHECK(question.host == "n");
  const auto request = request_of("GET /", "A_b: 1\r\nX_Forwarded_For: 6\r\nTransfer_Encoding: chunked\r\n");
  CHECK(forwarded_fields(request, {}, {.underscores = true}).starts_with("A_b: 1\r\nX-Real-IP"));
}

TEST_CASE("ingress: the CORS filter answers preflights, and names only origins that are allowed") {
  const Filters filters{.cors =
                            CorsFilter{{"https://a.x:443", "https://*.y", "http://*"}, {"*"}, {"A", "B"}, {}, true}};
  const std::pair<std::string, bool> cases[] = {
      {"https://a.x", true},    {"https://c.b.y", true},  {"http://any", true},        {"https://y", false},
      {"https://a.x:1", false}, {"http://any:81", false}, {"https://a.x.evil", false}, {"null", false}};
  for (const auto& [origin, allowed] : cases) {
    const auto request = request_of("OPTIONS /", "Origin: " + origin + "\r\nAccess-Control-Request-Method: PUT\r\n");
    Answer answer = own_answer(filters, {}, request, {});
    edit_answer(filters, request, answer.headers);
    CHECK(answer.status == 200);
    CHECK(answer.headers.get("Access-Control-Allow-Origin") == (allowed ? origin : ""));
    CHECK(answer.headers.get("Access-Control-Allow-Methods") == (allowed ? "PUT" : ""));
    CHECK(answer.headers.get("Access-Control-Allow-Headers") == (allowed ? "A, B" : ""));
    CHECK(answer.headers.has("Access-Control-Allow-Credentials") == allowed);
  }
  CHECK(own_answer(filters, {}, request_of("OPTIONS /"), {}).status == 0);
}

TEST_CASE("ingress: a session ends when it is too old, or was idle for too long") {
  const Policy policy{.session_header = "S", .session_lasts = seconds(100), .session_idles = seconds(10)};
  const auto next = [&](const char* said, int64_t now_s) {
    const http::Headers request{{"S", said}};
    http::Headers answer;
    Session::of(policy, request, now_s).renew(policy, "7", now_s, answer);
    return std::string(answer.get("S"));
  };
  CHECK(next("", 1000) == "7.1000.1000");
  CHECK(next("7.1000.1000", 1000) == "");
  CHECK(next("7.1000.1000", 1010) == "7.1000.1010");
  CHECK(next("7.1000.1000", 1011) == "7.1011.1011");
  CHECK(next("7.1000.1100", 1101) == "7.1101.1101");
}

TEST_CASE("ingress: each client has its rate, its burst and its places") {
  Limiter limiter;
  Limits limits{.burst = 3};
  limits.rates[0].requests = 2;
  MonoTime now{seconds(100)};
  const auto enter = [&](const char* client) { return limiter.enter(limits, *IpAddress::parse(client), now); };
  const auto passing = [&](const char* client) {
    int count = 0;
    for (int i = 0; i < 20; i++) count += enter(client) != nullptr;
    return count;
  };
  CHECK(passing("2001:db8::1") == 7);
  CHECK(passing("2001:db8::2") == 0);
  CHECK(passing("10.0.0.1") == 7);
  now += seconds(1);
  CHECK(passing("10.0.0.1") == 2);
  limits = {.scope = 1, .at_once = 1};
  auto place = enter("10.0.0.1");
  now += seconds(60);
  CHECK(passing("10.0.0.1") == 0);
  place.reset();
  CHECK(passing("10.0.0.1") == 20);
}

TEST_CASE("ingress: the hashes of htpasswd are checked as crypt(3) and OpenSSL make them") {
  const std::string password = "a password longer than the digest of SHA-512, which has sixty-four bytes, and more";
  for (const char* hash :
       {"$2y$04$abcdefghijklmnopqrstuux3a5NiCxa29wO/t.ZqOGZDEV/vSNx1q",
        "$2b$05$./0189AZaz./0189AZaz.eYf0NmqcUUHjq42gHGYBBkTp8QXaMUDi", "$1$salt$RxHwh8kzM91pSA1GGiu8s1",
        "$5$sixteensignssalt$diLVztiCZMb.ujfydIzRb3Y2FtdE.wj8gyYIqRBIRUB",
        "$5$rounds=1001$s$M5.6stI4Z7iLruJe1Lv/GOGoRE9YIbJlgje698w9z2.",
        "$6$salt$A2QEvsNbCdND1k/2t.uCYC8gfwVo8a6h61HpDXMT1etsMeNOWl6qFDTJpaYn7ffFtqcwRZAUg0lGYIjZzjbpT/",
        "$apr1$12345678$Ry82SNO2/PnXMXSgoscih/",
        "{SHA}44H7wvJ7aaB7RqlDpA5j1lpHthg=", "{SSHA}xugzY7+3mMUAwSHbw4rF05UXQ/BzYWx0"}) {
    const auto admits = [&](const std::string& said) {
      return passwords_with(hash).claim_of("Basic " + base64_encode(said))->holds();
    };
    CHECK_MESSAGE(admits("ann:" + password), std::string(hash));
    CHECK(!admits("ann:A" + password.substr(1)));
    CHECK(!admits("ann:"));
  }
  for (const std::string& hash :
       {"$2y$31$" + std::string(53, 'a'), std::string("$6$rounds=999999999$s$x"), std::string("plain")})
    CHECK(!passwords_with(hash).all_understood());
}

TEST_CASE("ingress: pods are taken from one family, and the node's own addresses are no pods") {
  const auto chosen = [](const char* first, const char* v4, const char* v6) {
    Json service;
    service["spec"]["ports"][0]["port"] = 80;
    service["spec"]["ipFamilies"][0] = first;
    std::vector<Json> slices(2);
    for (size_t i : {0, 1}) {
      slices[i]["addressType"] = i ? "IPv6" : "IPv4";
      slices[i]["ports"][0]["port"] = 8080;
      slices[i]["endpoints"][0]["addresses"][0] = i ? v6 : v4;
    }
    std::string all;
    const auto endpoints = endpoints_of(service, slices, "80");
    for (const Endpoint& endpoint : *endpoints) all += endpoint.address.str();
    return all;
  };
  CHECK(chosen("IPv4", "10.0.0.1", "fd00::1") == "10.0.0.1");
  CHECK(chosen("IPv6", "10.0.0.1", "fd00::1") == "fd00::1");
  CHECK(chosen("IPv4", "169.254.169.254", "fd00::1") == "fd00::1");
  for (const char* own : {"::1", "::", "::ffff:127.0.0.1", "fe80::1"}) CHECK(chosen("IPv6", "127.0.0.1", own) == "");
}
