#include "app/join.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <atomic>
#include <filesystem>

#include "auth/pki.h"
#include "auth/tokens.h"
#include "http/server.h"
#include "json/json.h"

using namespace skerry;
using namespace skerry::app;

namespace {

struct ClockAt final : Clock {
  explicit ClockAt(WallTime t) : time(t) {}
  WallTime time;
  WallTime now() const override { return time; }
  MonoTime mono() const override { return {}; }
};

WallTime time_of(const char* text) { return *parse_rfc3339(text); }

// What a server answers who may join as "n1".
std::string welcome(const auth::Pki& pki, const Clock& clock, const std::string& claim = "claim-1") {
  auto client = pki.issue_node_client("n1", claim, clock), serving = pki.issue_node_serving("n1", clock);
  return json::dump({{"clientCertificate", client->cert_pem},
                     {"clientKey", client->key_pem},
                     {"servingCertificate", serving->cert_pem},
                     {"servingKey", serving->key_pem},
                     {"serverCA", pki.server_ca().cert_pem()},
                     {"clientCA", pki.kubelet_ca().cert_pem()}});
}

}  // namespace

TEST_CASE("joining: a clock that is far off is named, with the server's time") {
  const char* server = "Thu, 17 Dec 2026 16:05:00 GMT";
  std::string text = clock_complaint(time_of("1970-01-01T00:00:09Z"), server);
  CHECK(text.find("clock is wrong: it says 1970-01-01T00:00:09Z, the server has 2026-12-17T16:05:00Z") !=
        std::string::npos);
  CHECK(!clock_complaint(time_of("2030-01-01T00:00:00Z"), server).empty());
  CHECK(clock_complaint(time_of("2026-12-17T16:30:00Z"), server).empty());
  CHECK(clock_complaint(time_of("1970-01-01T00:00:00Z"), "").empty());
  CHECK(clock_complaint(time_of("1970-01-01T00:00:00Z"), "yesterday").empty());
}

TEST_CASE("joining: with certificates that are not valid yet, the clock is to blame") {
  const std::string dir =
      (std::filesystem::temp_directory_path() / ("skerry-join-" + std::to_string(getpid()))).string();
  std::filesystem::create_directories(dir + "/agent");
  SystemClock real;
  SystemRandom random;
  auto pki =
      auth::Pki::open({dir + "/tls", {}, "10.43.0.1", "cluster.local"}, ClockAt(real.now() + std::chrono::days(2)));
  REQUIRE(pki);
  http::ServerOptions options;
  options.tls = http::ServerTls{pki->serving().cert_pem, pki->serving().key_pem, ""};
  http::Server server(std::move(options), [&](const http::Request&, http::ResponseWriter& writer) {
    writer.send(200, "text/plain", pki->server_ca().cert_pem());
  });
  REQUIRE(server.start());
  Layout layout;
  layout.data_dir = dir;
  const std::string token = auth::JoinToken{pki->ca_hash(), "node", "0123456789abcdef"}.format();
  auto joined = join_cluster("https://127.0.0.1:" + std::to_string(server.port()), token, "n1", layout,
                             ClockAt(time_of("1970-01-01T00:00:09Z")), random);
  REQUIRE(!joined);
  CHECK_MESSAGE(
      joined.error().message.find("this machine's clock is wrong: it says 1970-01-01T00:00:09Z, the server has 20") !=
          std::string::npos,
      joined.error().message);
  server.stop();
  std::filesystem::remove_all(dir);
}

TEST_CASE("joining: an agent that has lost its name says so and goes on, and joins again where it has a token") {
  const std::string dir =
      (std::filesystem::temp_directory_path() / ("skerry-renew-" + std::to_string(getpid()))).string();
  std::filesystem::create_directories(dir + "/agent");
  SystemClock real;
  SystemRandom random;
  auto pki = auth::Pki::open({dir + "/tls", {}, "10.43.0.1", "cluster.local"}, real);
  REQUIRE(pki);
  std::atomic<int> refused{0};
  std::string shown;  // the password that came with the certificate
  http::ServerOptions options;
  options.tls = http::ServerTls{pki->serving().cert_pem, pki->serving().key_pem, pki->client_ca().cert_pem()};
  http::Server server(std::move(options), [&](const http::Request& request, http::ResponseWriter& writer) {
    if (request.path == "/cacerts") return writer.send(200, "text/plain", pki->server_ca().cert_pem());
    if (request.headers.get("Authorization").empty()) {
      ++refused;
      shown = json::str(*json::parse_json(request.body), "nodePassword");
      return writer.send(
          403, "application/json",
          R"({"kind":"Status","status":"Failure","reason":"Forbidden","message":"rejected","code":403})");
    }
    writer.send(200, "application/json", welcome(*pki, real));
  });
  REQUIRE(server.start());
  Layout layout;
  layout.data_dir = dir;
  const std::string url = "https://127.0.0.1:" + std::to_string(server.port());
  const std::string token = auth::JoinToken{pki->ca_hash(), "node", "0123456789abcdef"}.format();
  auto first = join_cluster(url, token, "n1", layout, real, random);
  REQUIRE_MESSAGE(first, (first ? "" : first.error().message));
  const ClockAt later(real.now() + std::chrono::days(300));
  auto kept = join_cluster(url, "", "n1", layout, later, random);
  REQUIRE(kept);
  CHECK(kept->client.cert_pem == first->client.cert_pem);
  CHECK(refused == 1);
  CHECK(shown.size() >= 16);
  auto again = join_cluster(url, token, "n1", layout, later, random);
  REQUIRE(again);
  CHECK(again->client.cert_pem != first->client.cert_pem);
  server.stop();
  std::filesystem::remove_all(dir);
}

TEST_CASE("joining: a certificate that does not say the machine's claim to its name is renewed at once") {
  const std::string dir =
      (std::filesystem::temp_directory_path() / ("skerry-claim-" + std::to_string(getpid()))).string();
  std::filesystem::create_directories(dir + "/agent");
  SystemClock real;
  SystemRandom random;
  auto pki = auth::Pki::open({dir + "/tls", {}, "10.43.0.1", "cluster.local"}, real);
  REQUIRE(pki);
  std::string claim;  // as an older server answers
  std::atomic<int> renewed{0};
  http::ServerOptions options;
  options.tls = http::ServerTls{pki->serving().cert_pem, pki->serving().key_pem, pki->client_ca().cert_pem()};
  http::Server server(std::move(options), [&](const http::Request& request, http::ResponseWriter& writer) {
    if (request.path == "/cacerts") return writer.send(200, "text/plain", pki->server_ca().cert_pem());
    renewed += request.peer && request.peer->verified;
    writer.send(200, "application/json", welcome(*pki, real, claim));
  });
  REQUIRE(server.start());
  Layout layout;
  layout.data_dir = dir;
  const std::string url = "https://127.0.0.1:" + std::to_string(server.port());
  const std::string token = auth::JoinToken{pki->ca_hash(), "node", "0123456789abcdef"}.format();
  REQUIRE(join_cluster(url, token, "n1", layout, real, random));
  const ClockAt later(real.now() + std::chrono::days(1));
  REQUIRE(join_cluster(url, "", "n1", layout, real, random));
  CHECK(renewed == 0);  // this server has just shown that it knows no better
  claim = "claim-1";
  auto anew = join_cluster(url, "", "n1", layout, later, random);
  REQUIRE(anew);
  CHECK(renewed == 1);
  CHECK(auth::parse_certificate(anew->client.cert_pem)->uid == "claim-1");
  REQUIRE(join_cluster(url, "", "n1", layout, later, random));
  CHECK(renewed == 1);
  server.stop();
  std::filesystem::remove_all(dir);
}

TEST_CASE("joining: a token of another authority leads there; the node stays where it is as long as it cannot join") {
  const std::string dir =
      (std::filesystem::temp_directory_path() / ("skerry-anew-" + std::to_string(getpid()))).string();
  std::filesystem::create_directories(dir + "/agent");
  SystemClock clock;
  SystemRandom random;
  Layout layout;
  layout.data_dir = dir;
  // A server, and the one that was begun anew after its disk had died.
  struct Site {
    Site(const std::string& dir, const Clock& clock)
        : pki(auth::Pki::open({dir, {}, "10.43.0.1", "cluster.local"}, clock)),
          server(
              [&] {
                http::ServerOptions options;
                options.tls = http::ServerTls{pki->serving().cert_pem, pki->serving().key_pem, ""};
                return options;
              }(),
              [&](const http::Request& request, http::ResponseWriter& writer) {
                if (request.path == "/cacerts") return writer.send(200, "text/plain", pki->server_ca().cert_pem());
                ++joined;
                writer.send(200, "application/json", welcome(*pki, clock));
              }) {
      REQUIRE(server.start());
    }
    std::string url() const { return "https://127.0.0.1:" + std::to_string(server.port()); }
    std::string token() const { return auth::JoinToken{pki->ca_hash(), "node", "0123456789abcdef"}.format(); }
    Result<auth::Pki> pki;
    std::atomic<int> joined{0};
    http::Server server;
  };
  Site old(dir + "/old", clock), anew(dir + "/new", clock);
  auto first = join_cluster(old.url(), old.token(), "n1", layout, clock, random);
  REQUIRE(first);
  // No server there, or not the one that the token names: pods must not wait for that.
  for (const std::string& url : {std::string("https://127.0.0.1:1"), old.url()}) {
    auto kept = join_cluster(url, anew.token(), "n1", layout, clock, random);
    REQUIRE(kept);
    CHECK(kept->server_ca_pem == first->server_ca_pem);
  }
  auto moved = join_cluster(anew.url(), anew.token(), "n1", layout, clock, random);
  REQUIRE(moved);
  CHECK(moved->server_ca_pem == anew.pki->server_ca().cert_pem());
  CHECK(join_cluster(anew.url(), anew.token(), "n1", layout, clock, random)->client.cert_pem == moved->client.cert_pem);
  CHECK(old.joined == 1);
  CHECK(anew.joined == 1);
  old.server.stop();
  anew.server.stop();
  std::filesystem::remove_all(dir);
}
