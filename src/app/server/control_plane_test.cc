#include "app/server/control_plane.h"

#include <arpa/inet.h>
#include <doctest/doctest.h>
#include <openssl/ssl.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <thread>

#include "app/config/layout_settings.h"
#include "lib/os/files.h"

using namespace skerry;
using namespace skerry::app;

namespace {

struct LaterClock final : Clock {
  std::atomic<std::chrono::days> later{};
  WallTime now() const override { return SystemClock().now() + later.load(); }
  MonoTime mono() const override { return SystemClock().mono(); }
};

using Connection = std::unique_ptr<BIO, decltype(&BIO_free_all)>;
Connection connect(uint16_t port) {
  std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
  Connection bio(BIO_new_ssl_connect(context.get()), BIO_free_all);
  BIO_set_conn_hostname(bio.get(), ("127.0.0.1:" + std::to_string(port)).c_str());
  REQUIRE(BIO_do_connect(bio.get()) == 1);
  return bio;
}
bool answers(const Connection& connection) {
  constexpr std::string_view kRequest = "GET /ping HTTP/1.1\r\nHost: localhost\r\n\r\n";
  char answer[4096];
  return BIO_write(connection.get(), kRequest.data(), static_cast<int>(kRequest.size())) > 0 &&
         BIO_read(connection.get(), answer, sizeof answer) > 12 && std::string_view(answer, 12) == "HTTP/1.1 200";
}

// What is shown to a new connection.
auth::CertificateInfo shown_at(uint16_t port) {
  const Connection bio = connect(port);
  SSL* ssl = nullptr;
  BIO_get_ssl(bio.get(), &ssl);
  std::unique_ptr<X509, decltype(&X509_free)> certificate(SSL_get1_peer_certificate(ssl), X509_free);
  unsigned char* der = nullptr;
  const int size = i2d_X509(certificate.get(), &der);
  auto info = auth::parse_certificate({reinterpret_cast<char*>(der), static_cast<size_t>(size)});
  OPENSSL_free(der);
  REQUIRE(info);
  return *info;
}

uint16_t free_port() {
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  socklen_t size = sizeof address;
  REQUIRE(::bind(fd, reinterpret_cast<sockaddr*>(&address), size) == 0);
  REQUIRE(::getsockname(fd, reinterpret_cast<sockaddr*>(&address), &size) == 0);
  ::close(fd);
  return ntohs(address.sin_port);
}

}  // namespace

TEST_CASE("control plane: certificates are renewed while it runs, long before they end, and connections stay") {
  const std::string dir =
      (std::filesystem::temp_directory_path() / ("skerry-control-" + std::to_string(getpid()))).string();
  const uint16_t port = free_port();
  Options options(server_options());
  REQUIRE(options.load({"--config=/dev/null", "--data-dir=" + dir, "--run-dir=" + dir + "/run", "--disable-agent",
                        "--node-name=n1", "--bind-address=127.0.0.1", "--https-listen-port=" + std::to_string(port),
                        "--write-kubeconfig=" + dir + "/kubeconfig"},
                       {}));
  auto layout = make_layout(options);
  REQUIRE(layout);
  LaterClock clock;
  SystemRandom random;
  auto started = ControlPlaneProcess::start(options, *layout, "127.0.0.1", clock, random);
  REQUIRE_MESSAGE(started, (started ? "" : started.error().message));
  ControlPlaneProcess& server = **started;
  auto identity = server.node_identity("n1", {}, clock);
  REQUIRE(identity);
  const WallTime first = shown_at(port).not_after;
  const std::string kubeconfig = *os::read_file(dir + "/kubeconfig");

  const Connection open = connect(port);
  REQUIRE(answers(open));

  clock.later = std::chrono::days(200);
  CHECK(server.renew_certificates(options, *layout, clock));
  CHECK(shown_at(port).not_after == first);
  CHECK(server.node_identity("n1", *identity, clock)->serving.cert_pem == identity->serving.cert_pem);

  clock.later = std::chrono::days(300);
  CHECK(server.renew_certificates(options, *layout, clock));
  CHECK(shown_at(port).not_after - first > std::chrono::days(299));
  CHECK(*os::read_file(dir + "/kubeconfig") != kubeconfig);
  auto renewed = server.node_identity("n1", *identity, clock);
  REQUIRE(renewed);
  CHECK(renewed->serving.cert_pem != identity->serving.cert_pem);
  CHECK(answers(open));

  // What could not be done is said, and done the next time.
  const std::string serving = dir + "/server/tls/serving-kube-apiserver.crt";
  std::filesystem::remove(serving);
  std::filesystem::create_directories(serving + "/in the way");
  server.set_ip("192.0.2.7");
  CHECK(!server.renew_certificates(options, *layout, clock));
  std::filesystem::remove_all(serving);
  CHECK(server.renew_certificates(options, *layout, clock));
  const auto ips = shown_at(port).ips;
  CHECK(std::find(ips.begin(), ips.end(), "192.0.2.7") != ips.end());
  started->reset();
  std::filesystem::remove_all(dir);
}

TEST_CASE("control plane: a server that began in 1970 serves when the clock is right, and keeps its networks") {
  const std::string dir =
      (std::filesystem::temp_directory_path() / ("skerry-control-" + std::to_string(getpid()))).string();
  const uint16_t port = free_port();
  LaterClock clock;
  SystemRandom random;
  const auto start = [&](std::vector<std::string> more) {
    std::vector<std::string> args = {"--config=/dev/null",
                                     "--data-dir=" + dir,
                                     "--run-dir=" + dir + "/run",
                                     "--disable-agent",
                                     "--node-name=n1",
                                     "--bind-address=127.0.0.1",
                                     "--https-listen-port=" + std::to_string(port),
                                     "--write-kubeconfig=" + dir + "/kubeconfig"};
    args.insert(args.end(), more.begin(), more.end());
    Options options(server_options());
    REQUIRE(options.load(args, {}));
    auto layout = make_layout(options);
    REQUIRE(layout);
    return ControlPlaneProcess::start(options, *layout, "127.0.0.1", clock, random);
  };
  const WallTime right = SystemClock().now();
  clock.later = -std::chrono::floor<std::chrono::days>(right.time_since_epoch());
  {
    auto server = start({});
    REQUIRE_MESSAGE(server, (server ? "" : server.error().message));
    const auto shown = shown_at(port);
    CHECK(shown.not_before <= clock.now());
    CHECK(shown.not_after > right - std::chrono::days(1));  // this program may be a year old
    auto client = (*server)->node_client("n1");
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(1);
    while (!client->get(api::kServices, "default", "kubernetes") && std::chrono::steady_clock::now() < deadline)
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    REQUIRE(client->get(api::kServices, "default", "kubernetes"));
  }
  clock.later = std::chrono::days(0);
  auto moved = start({"--service-cidr=10.44.0.0/16"});
  REQUIRE(!moved);
  CHECK(moved.error().message.starts_with("service-cidr: in this cluster the first address of Services is 10.43.0.1"));
  CHECK(start({}));
  std::filesystem::remove_all(dir);
}

TEST_CASE("control plane: what is wrong with a setting is an error, not the end of the process") {
  const std::string dir =
      (std::filesystem::temp_directory_path() / ("skerry-control-" + std::to_string(getpid()))).string();
  Options options(server_options());
  REQUIRE(options.load({"--config=/dev/null", "--data-dir=" + dir, "--service-cidr=nonsense"}, {}));
  SystemClock clock;
  SystemRandom random;
  CHECK(!ControlPlaneProcess::start(options, layout_of(options), "127.0.0.1", clock, random));
  CHECK(!std::filesystem::exists(dir));
}
