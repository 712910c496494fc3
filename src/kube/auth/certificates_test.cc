#include "kube/auth/certificates.h"

#include <doctest/doctest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "kube/auth/pki.h"

using namespace skerry;
using namespace skerry::auth;

namespace {

struct FakeClock final : Clock {
  WallTime time{std::chrono::seconds(1800000000)};
  WallTime now() const override { return time; }
  MonoTime mono() const override { return {}; }
};

struct TempDir {
  std::string path = (std::filesystem::temp_directory_path() / ("skerry-auth-" + std::to_string(getpid()))).string();
  TempDir() { std::filesystem::create_directories(path); }
  ~TempDir() { std::filesystem::remove_all(path); }
};

}  // namespace

TEST_CASE("certificates: an issued certificate says what was asked and is signed by its authority alone") {
  FakeClock clock;
  auto ca = Authority::create("a"), other = Authority::create("b");
  REQUIRE(ca);
  REQUIRE(other);
  CertificateSpec spec;
  spec.common_name = "system:node:n1";
  spec.organizations = {"system:nodes"};
  spec.uid = "claim-1";
  spec.dns_names = {"n1,IP:6.6.6.6"};  // no name smuggles in another
  spec.ips = {"10.0.0.1", "::1"};
  spec.client = true;
  auto pair = ca->issue(spec, clock.now());
  REQUIRE(pair);
  auto info = parse_certificate(pair->cert_pem);
  REQUIRE(info);
  CHECK(info->common_name == "system:node:n1");
  CHECK(info->uid == "claim-1");
  CHECK(info->dns_names == spec.dns_names);
  CHECK(info->ips == spec.ips);
  CHECK(info->client);
  CHECK(!info->server);
  CHECK(!info->ca);
  CHECK(ca->signed_this(pair->cert_pem));
  CHECK(!other->signed_this(pair->cert_pem));
  CHECK(!parse_certificate("garbage"));
}

TEST_CASE("pki: files are kept, renewed when little time is left, and private") {
  TempDir dir;
  FakeClock clock;
  PkiOptions options;
  options.dir = dir.path + "/tls";
  options.tls_sans = {"10.1.2.3", "box"};
  auto first = Pki::open(options, clock);
  REQUIRE(first);
  auto again = Pki::open(options, clock);
  REQUIRE(again);
  CHECK(first->serving().cert_pem == again->serving().cert_pem);
  struct stat st {};
  REQUIRE(stat((options.dir + "/serving-kube-apiserver.key").c_str(), &st) == 0);
  CHECK((st.st_mode & 0777) == 0600);
  auto info = parse_certificate(again->serving().cert_pem);
  REQUIRE(info);
  CHECK(std::find(info->ips.begin(), info->ips.end(), "10.1.2.3") != info->ips.end());

  clock.time += std::chrono::days(300);
  auto renewed = Pki::open(options, clock);
  REQUIRE(renewed);
  CHECK(renewed->serving().cert_pem != first->serving().cert_pem);
  CHECK(renewed->server_ca().cert_pem() == first->server_ca().cert_pem());

  options.tls_sans.push_back("another");
  auto renamed = Pki::open(options, clock);
  REQUIRE(renamed);
  CHECK(renamed->serving().cert_pem != renewed->serving().cert_pem);

  std::filesystem::remove(options.dir + "/client-ca.key");
  CHECK(!Pki::open(options, clock));  // never a new authority beside an old certificate
}

TEST_CASE("pki: authorities made with a wrong clock are good when it is right, and what they issued is made anew") {
  using std::chrono::days;
  const WallTime right{std::chrono::seconds(1800000000)};  // January 2027
  struct Row {
    const char* what;
    WallTime first;
  };
  const Row rows[] = {
      {"1970: no battery", WallTime(std::chrono::seconds(40))},
      {"the local time was taken for UTC", right + std::chrono::hours(2)},
      {"two years behind", right - days(730)},
      {"ten years ahead", right + days(3650)},
  };
  for (const Row& row : rows) {
    CAPTURE(row.what);
    TempDir dir;
    FakeClock clock;
    clock.time = row.first;
    PkiOptions options;
    options.dir = dir.path + "/tls";
    options.earliest = right - days(100);
    auto pki = Pki::open(options, clock);
    REQUIRE(pki);
    const auto good = [](const std::string& pem, WallTime at) {
      auto info = parse_certificate(pem);
      REQUIRE(info);
      return info->not_before <= at && at < info->not_after;
    };
    auto node = pki->issue_node_client("n1", "claim-1", clock);
    REQUIRE(node);
    for (const std::string& pem :
         {pki->server_ca().cert_pem(), pki->client_ca().cert_pem(), pki->kubelet_ca().cert_pem(),
          pki->serving().cert_pem, pki->admin().cert_pem, pki->kubelet_client().cert_pem, node->cert_pem}) {
      CHECK(good(pem, row.first));
      CHECK(good(pem, right));
    }
    // A program that is older than its certificates would last: they are made anew when the clock is set.
    clock.time = right + days(400);
    REQUIRE(pki->renew(clock));
    for (const std::string& pem : {pki->serving().cert_pem, pki->admin().cert_pem, pki->kubelet_client().cert_pem})
      CHECK(good(pem, clock.time + days(89)));
    CHECK(good(pki->server_ca().cert_pem(), clock.time + days(365 * 200)));
  }
}

TEST_CASE("certificates: older ones that are not valid yet are due, as are those that end soon") {
  const WallTime now{std::chrono::seconds(1800000000)};
  CertificateInfo info;
  info.not_before = now - std::chrono::minutes(5), info.not_after = now + kValidity;
  CHECK(!info.is_due(now));
  CHECK(info.is_due(now - std::chrono::hours(2)));
  CHECK(info.is_due(now + std::chrono::days(276)));
  CHECK(info.is_due(now + std::chrono::days(3650)));
}

TEST_CASE("pki: what the API server and kubelets show each other is good for nothing else, also after an upgrade") {
  TempDir dir;
  FakeClock clock;
  PkiOptions options;
  options.dir = dir.path + "/tls";
  std::filesystem::create_directories(options.dir);
  // As the first versions left it: an identity that could do everything.
  auto client_ca = Authority::load_or_create(options.dir + "/client-ca", "skerry-client-ca");
  REQUIRE(client_ca);
  CertificateSpec master;
  master.common_name = "kube-apiserver-kubelet-client";
  master.organizations = {"system:masters"};
  master.client = true;
  REQUIRE(client_ca->load_or_issue(options.dir + "/client-kube-apiserver", master, clock.now()));

  auto pki = Pki::open(options, clock);
  REQUIRE(pki);
  CHECK(pki->client_ca().cert_pem() == client_ca->cert_pem());
  auto shown = parse_certificate(pki->kubelet_client().cert_pem);
  REQUIRE(shown);
  CHECK(shown->organizations.empty());
  CHECK(!pki->client_ca().signed_this(pki->kubelet_client().cert_pem));
  CHECK(pki->kubelet_ca().signed_this(pki->kubelet_client().cert_pem));

  auto serving = pki->issue_node_serving("n1", clock);
  REQUIRE(serving);
  auto info = parse_certificate(serving->cert_pem);
  REQUIRE(info);
  CHECK(info->dns_names == std::vector<std::string>{"n1"});
  CHECK(info->ips.empty());
  CHECK(!info->client);
  CHECK(!pki->server_ca().signed_this(serving->cert_pem));  // which all clients trust
  CHECK(signed_by(serving->cert_pem, pki->kubelet_ca().cert_pem()));
}

TEST_CASE("secret files: what holds the content already is not written again, so that a full disk stops no start") {
  TempDir dir;
  const std::string path = dir.path + "/token";
  const auto inode = [&] {
    struct stat st {};
    REQUIRE(::stat(path.c_str(), &st) == 0);
    return st.st_ino;
  };
  REQUIRE(write_secret_file(path, "a", 0600, false));
  const auto first = inode();
  REQUIRE(::link(path.c_str(), (path + ".kept").c_str()) == 0);  // or its number might be given to the next file
  REQUIRE(write_secret_file(path, "a", 0600, false));
  CHECK(inode() == first);
  REQUIRE(write_secret_file(path, "a", 0640, false));  // another mode is another file
  CHECK(inode() != first);
  REQUIRE(write_secret_file(path, "b", 0640, false));
  CHECK(*read_secret_file(path) == "b");
}
