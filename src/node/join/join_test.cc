#include "node/join/join.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <atomic>
#include <filesystem>

#include "kube/auth/pki.h"
#include "kube/auth/tokens.h"
#include "lib/http/server.h"
#include "lib/json/json.h"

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
std::string welcome(const auth::Pki& pki, const Clock& clock) {
  auto client = pki.issue_node_client("n1", "claim-1", clock), serving = pki.issue_node_serving("n1", clock);
  return json::dump({{"clientCertificate", client->cert_pem},
                     {"clientKey", client->key_pem},
                     {"servingCertificate", serving->cert_pem},
                     {"servingKey", serving->key_pem},
                     {"serverCA", pki.server_ca().cert_pem()},
                     {"clientCA", pki.kubelet_ca().cert_pem()}});
}

}  // namespace

TEST_CASE("joining: a clock that is far off is named, with the server's time") {
  const WallTime server = time_of("2026-12-17T16:05:00Z");
  CHECK(clock_complaint(time_of("1970-01-01T00:00:09Z"), server)
            .starts_with("this machine's clock says 1970-01-01T00:00:09Z, the server's 2026-12-17T16:05:00Z"));
  CHECK(!clock_complaint(time_of("2030-01-01T00:00:00Z"), server).empty());
  CHECK(clock_complaint(time_of("2026-12-17T16:30:00Z"), server).empty());
}

TEST_CASE("joining: a server that knows no keys is asked with the password, and then with the token") {
  const std::string dir =
      (std::filesystem::temp_directory_path() / ("skerry-renew-" + std::to_string(getpid()))).string();
  std::filesystem::create_directories(dir + "/agent");
  SystemClock clock;
  SystemRandom random;
  // What it shows has expired by this machine's clock.
  auto pki =
      auth::Pki::open({dir + "/tls", {}, "10.43.0.1", "cluster.local"}, ClockAt(time_of("2001-01-01T00:00:00Z")));
  REQUIRE(pki);
  std::atomic<bool> knows_machine{true};
  std::atomic<int> by_password{0}, by_token{0};
  http::ServerOptions options;
  options.tls = http::ServerTls{pki->serving().cert_pem, pki->serving().key_pem, ""};
  http::Server server(std::move(options), [&](const http::Request& request, http::ResponseWriter& writer) {
    if (request.path == "/cacerts") return writer.send(200, "text/plain", pki->server_ca().cert_pem());
    const std::string_view bearer = request.headers.get("Authorization");
    if (bearer.find("::node:") != bearer.npos) ++by_token;
    else if (knows_machine && bearer.find("::machine.n1:") != bearer.npos) ++by_password;
    else return writer.send(401, "application/json", R"({"kind":"Status","reason":"Unauthorized","code":401})");
    writer.send(200, "application/json", welcome(*pki, clock));
  });
  REQUIRE(server.start());
  Layout layout;
  layout.data_dir = dir;
  const std::string url = "https://127.0.0.1:" + std::to_string(server.port());
  const std::string token = auth::JoinToken{pki->ca_hash(), "node", "0123456789abcdef"}.format();
  const auto join = [&](const std::string& with, bool anew) {
    const auto identity = join_cluster(url, with, "n1", layout, clock, random, {.anew = anew});
    return identity ? identity->client.cert_pem : "";
  };
  const std::string first = join(token, false);
  CHECK(first != "");
  CHECK(join(token, false) == first);
  const std::string second = join(token, true);
  CHECK((second != "" && second != first));
  CHECK(by_password == 1);
  CHECK(by_token == 1);
  knows_machine = false;
  CHECK(join("", true) == "");
  CHECK(join("", false) == second);  // pods go on with that
  CHECK(join(token, true) != "");
  CHECK(by_token == 2);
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
