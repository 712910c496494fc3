#include <doctest/doctest.h>

#include "lib/http/retry_after.h"

#include "kube/api/gateway.h"
#include "lib/base/strings.h"
#include "lib/json/yaml.h"
#include "net/certificates/acme.h"
#include "net/certificates/keys.h"
#include "net/certificates/ledger.h"
#include "net/certificates/plan.h"
#include "net/certificates/secret.h"

using namespace skerry;
using namespace skerry::issuer;
using namespace std::chrono_literals;

namespace {

Json from_yaml(std::string_view text) { return json::parse_yaml(text).value(); }
const WallTime kSomeDay = *parse_rfc3339("2030-01-01T00:00:00Z");

}  // namespace

TEST_CASE("issuer: settings are refused with the reason") {
  const std::pair<const char*, const char*> cases[] = {
      {"{}", "a list"},
      {"[7]", "a name must consist of"},
      {"[{name: a}, {name: a}]", "twice"},
      {"[{name: a, directry: x}]", "directry is unknown"},
      {"[{name: a, email: a@b}]", "needs a directory"},
      {"[{name: a, directory: 'http://x/'}]", "https://"},
      {"[{name: a, directory: 'https://x/', challenge: dns-01}]", "challenge"},
      {"[{name: a, directory: 'https://x/', keyID: k}]", "must be set together"},
      {"[{name: a, domains: []}]", "domains"},
      {"[{name: a, domains: ['*.x']}]", "not a valid domain"}};
  for (const auto& [file, why] : cases) {
    const auto read = read_issuers(from_yaml(file), "");
    CHECK((read ? "" : read.error().message).find(why) != std::string::npos);
  }
  CHECK(read_issuers({}, "")->size() == 1);
  CHECK(read_issuers({}, "a@b")->back().directory.starts_with("https://"));
}

TEST_CASE("issuer: which annotation counts") {
  const Settings settings{*read_issuers({}, "a@b")};
  const struct {
    const char *notes, *alone, *beside_cert_manager;
  } cases[] = {{"{skerry.io/issuer: x}", "x", "x"},
               {"{kubernetes.io/tls-acme: 'true'}", "acme", ""},
               {"{cert-manager.io/cluster-issuer: acme}", "acme", ""},
               {"{cert-manager.io/cluster-issuer: theirs}", "", ""},
               {"{skerry.io/issuer: x, cert-manager.io/issuer: z}", "x", ""}};
  for (const auto& c : cases) {
    Json object;
    object["metadata"]["annotations"] = from_yaml(c.notes);
    CHECK(issuer_named_by(object, settings, false) == c.alone);
    CHECK(issuer_named_by(object, settings, true) == c.beside_cert_manager);
  }
}

TEST_CASE("issuer: a Gateway has only Secrets of its own namespace filled") {
  const auto secrets = secrets_named_by(from_yaml(R"({metadata: {namespace: a}, spec: {listeners: [
      {hostname: x, tls: {certificateRefs: [{name: s}, {name: t, namespace: b}, {name: u, kind: Other}]}},
      {hostname: z, tls: {mode: Passthrough, certificateRefs: [{name: s}]}}]}})"));
  CHECK(secrets == std::map<std::string, std::vector<std::string>>{{"s", {"x"}}});
}

TEST_CASE("issuer: a namespace gets only its own names") {
  const auto issuers = *read_issuers({}, "a@b");
  const Owners owners{{"shop.lan", "a"}, {"*.a.lan", "a"},     {"*.mixed.lan", "a"}, {"b.mixed.lan", "b"},
                      {"bank.com", "a"}, {"notlan.xlan", "a"}, {"till", "a"},        {"db.b.svc.cluster.local", "a"}};
  const struct {
    const char* host;
    bool cluster, acme;
  } cases[] = {{"shop.lan", true, true},    {"x.a.lan", true, true},       {"*.a.lan", true, false},
               {"x.y.a.lan", false, false}, {"*.mixed.lan", false, false}, {"b.mixed.lan", false, false},
               {"a.mixed.lan", true, true}, {"bank.com", false, true},     {"notlan.xlan", false, true},
               {"till", true, true},        {"free.lan", false, false},    {"db.b.svc.cluster.local", false, false},
               {"a b.a.lan", false, false}};
  for (const auto& c : cases) {
    CAPTURE(std::string(c.host));
    CHECK(why_not("a", c.host, issuers[0], owners, "cluster.local").empty() == c.cluster);
    CHECK(why_not("a", c.host, issuers[1], owners, "cluster.local").empty() == c.acme);
  }
  CHECK(!why_not("a", "shop.lan", {.namespaces = {"b"}}, owners, "cluster.local").empty());
}

TEST_CASE("issuer: neither an Ingress nor an older Gateway takes a Gateway's host away") {
  using api::settle_hosts;
  const Owners first = settle_hosts({{"*.i", "i"}, {"old.i", "j"}}, {{"*.g", "a"}, {"x.i", "b"}}, {});
  CHECK(first == Owners{{"*.i", "i"}, {"old.i", "j"}, {"*.g", "a"}});
  CHECK(settle_hosts({{"*.g", "i"}, {"x.g", "i"}}, {{"*.g", "b"}, {"*.g", "a"}}, first) == Owners{{"*.g", "a"}});
  CHECK(settle_hosts({}, {{"*.g", "b"}}, first) == Owners{{"*.g", "b"}});
  const Owners wide{{"*.g", "a"}, {"*.s.g", "a"}, {"*.s.i", "a"}};
  const Owners deep = settle_hosts({{"*.s.i", "a"}, {"x.y.s.i", "b"}, {"x.y.s.g", "b"}, {"x.y.g", "b"}},
                                   {{"*.g", "a"}, {"*.s.g", "a"}}, wide);
  CHECK((deep.contains("x.y.s.i") && deep.contains("x.y.g") && !deep.contains("x.y.s.g")));
}

TEST_CASE("issuer: failures wait longer and longer, and a week's orders are counted, all through the ledger's text") {
  std::string text;
  WallTime now = kSomeDay;
  const auto with = [&](const std::function<void(Ledger&)>& change) {
    Ledger ledger = Ledger::read(text, now);
    change(ledger);
    text = ledger.text();
  };
  const auto hold = [&](const Ledger::Order& order) { return Ledger::read(text, now).hold(order, 2).time; };
  const Ledger::Order bad{"a", {"bad"}}, good{"a", {"good"}}, third{"a", {"third"}}, others{"a-b", {"x"}};
  for (seconds expected : {60s, 240s, 960s, 3840s, 15360s, 28800s, 28800s}) {
    CHECK(hold(bad) == 0s);
    with([&](Ledger& ledger) { ledger.begin(bad); });
    CHECK(hold(bad) == expected);
    now += expected;
  }
  with([&](Ledger& ledger) { ledger.failed(bad, 100000s); });
  CHECK(hold(bad) == 100000s);

  CHECK(hold(good) == 0s);
  with([&](Ledger& ledger) { ledger.begin(good), ledger.succeeded(good, now + 1h); });
  CHECK(hold(third) > 100h);
  CHECK(hold(good) > 100h);  // its Secret was deleted
  CHECK(hold(others) == 0s);
  now += 1h;
  CHECK(hold(good) == 0s);  // a renewal
  with([&](Ledger& ledger) { ledger.pause(10s); });
  CHECK(hold(others) == 10s);
  now += 168h;
  CHECK(hold(third) == 0s);
  now = kSomeDay - 24h * 365;  // the clock had been a year ahead
  CHECK((hold(bad) == 0s && hold(third) == 0s));
}

TEST_CASE("issuer: a Secret is due after two thirds, or when it is not what is wished") {
  const IssuerSettings own{.name = "cluster"};
  const auto authority = auth::Authority::from_pem(*make_authority("x"));
  auth::CertificateSpec spec;
  spec.common_name = "a", spec.dns_names = {"a", "b"}, spec.server = true;
  const std::string& pem = authority->cert_pem();
  Json secret = filled({}, "s", own, *authority->issue(spec, kSomeDay), pem);
  CHECK(is_ours(secret));
  CHECK(term_of(secret, own, {"a"}, pem).due == kSomeDay + 24h * 244);
  CHECK(term_of(secret, own, {"a", "c"}, pem).due == WallTime());
  CHECK(term_of(secret, own, {"a"}, "another").due == WallTime());
  secret["data"]["tls.key"] = base64_encode(*auth::make_private_key());
  CHECK((is_ours(secret) && term_of(secret, own, {"a"}, pem).due == WallTime()));
  secret["data"]["tls.crt"] = base64_encode(pem);
  CHECK(!is_ours(secret));
  CHECK(abs(renewal_time(kSomeDay, kSomeDay + 90h) - (kSomeDay + 60h)) < 1s);
}

TEST_CASE("issuer: a ca.crt that the user adds to a certificate from ACME stays") {
  const IssuerSettings own{.name = "cluster"}, acme{.name = "acme", .directory = "https://acme.example/dir"};
  const auto authority = auth::Authority::from_pem(*make_authority("x"));
  auth::CertificateSpec spec;
  spec.common_name = "a", spec.dns_names = {"a"}, spec.server = true;
  const auth::KeyPair pair = *authority->issue(spec, kSomeDay);
  Json secret = filled(filled({}, "s", own, pair, authority->cert_pem()), "s", acme, pair, "");
  CHECK_FALSE(secret["data"].contains("ca.crt"));
  secret["data"]["ca.crt"] = base64_encode("the clients' CA");
  CHECK(term_of(secret, acme, {"a"}, "").due != WallTime());
  CHECK(filled(secret, "s", acme, pair, "") == secret);
}

TEST_CASE("issuer: Retry-After is a number or a date, and bounded") {
  CHECK(http::parse_http_date("Tue, 01 Jan 2030 00:00:00 GMT") == kSomeDay);
  CHECK(!http::parse_http_date("Tue, 01 anF 2030 00:00:00 GMT"));
  CHECK(http::retry_after({{"Retry-After", "7"}}) == 7s);
  CHECK(http::retry_after({{"Retry-After", "-7"}}) == 0s);
  CHECK(http::retry_after({{"Retry-After", "9223372036854775807"}}) == 168h);
  CHECK(http::retry_after(
            {{"Retry-After", "Tue, 01 Jan 2030 01:00:00 GMT"}, {"Date", "Tue, 01 Jan 2030 00:00:00 GMT"}}) == 1h);
}

TEST_CASE("issuer: a directory that misbehaves ends the order with an error") {
  const struct {
    const char *path, *answer;
    int status;
    const char* says;
  } cases[] = {
      {"dir", "<html>", 200, "not an ACME directory"},
      {"dir", R"({"newOrder":"x","newNonce":"http://d/nonce"})", 200, "not https"},
      {"new", R"({"type":"urn:ietf:params:acme:error:badNonce"})", 400, "badNonce"},
      {"new", R"({"type":"urn:ietf:params:acme:error:rateLimited","detail":"enough"})", 429, "enough"},
      {"authz", R"({"identifier":{"value":"bank"}})", 200, "not asked for"},
      {"authz", R"({"identifier":{"value":"a"},"challenges":[{"type":"http-01","token":"a\nb"}]})", 200, "not offered"},
      {"order", R"({"status":"pending"})", 200, "still pending"},
      {"order", R"({"status":"invalid"})", 200, "not ready"}};
  const IssuerSettings settings{.directory = "https://d/dir"};
  for (const auto& c : cases) {
    std::map<std::string, std::string> pages{
        {"dir", R"({"newOrder":"https://d/new","newNonce":"https://d/nonce","newAccount":"https://d/account"})"},
        {"new", R"({"authorizations":["https://d/authz"]})"},
        {"authz", R"({"status":"valid"})"}};
    pages[c.path] = c.answer;
    const auto send = [&](const http::ClientRequest& request) -> Result<http::ClientResponse> {
      const std::string path = request.url.substr(10);
      return http::ClientResponse{path == c.path ? c.status : 200, {{"Location", "https://d/order"}}, pages[path]};
    };
    Acme acme(settings, *auth::make_private_key(),
              {send, [](auto) { return Status(); }, [](auto&) { return Status(); }});
    const Status opened = acme.open();
    const Error error = opened ? acme.order({"a"}).error() : opened.error();
    CHECK_MESSAGE(error.message.find(c.says) != std::string::npos, error.message);
    CHECK(error.retry_after_s == (c.status == 429 ? 3600 : 0));
  }
}
