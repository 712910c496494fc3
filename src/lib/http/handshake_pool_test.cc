#include "lib/http/handshake_pool.h"

#include <doctest/doctest.h>
#include <openssl/ssl.h>

#include <future>

#include "lib/http/server_connection.h"
#include "lib/http/test_certificates.h"
#include "lib/http/test_http2.h"
#include "lib/http/test_sockets.h"

using namespace skerry;
using namespace skerry::http;

namespace {

ServerTls pool_test_certificate() {
  const TestCertificate leaf = make_test_certificate(make_test_ca("ca"), "server");
  return {leaf.cert_pem, leaf.key_pem};
}

void answer_hello(const Request&, ResponseWriter& writer) { writer.send(200, "text/plain", std::string("hello")); }

// Returns the client's end of a new connection.
int open_connection(Http2TestServer& server, const SslContext& tls) {
  int pair[2];
  REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) == 0);
  ::fcntl(pair[0], F_SETFL, O_NONBLOCK);
  Transport transport(pair[0]);
  if (tls) REQUIRE(transport.use_tls(tls, true));
  server.on_loop([&] {
    std::make_shared<ServerConnection>(server.shared, std::move(transport), "127.0.0.1:1", "127.0.0.1:2")->open();
  });
  return pair[1];
}

// A client on a blocking socket. Unless `finish` is set, it sends its ClientHello and reads nothing.
struct PoolTestClient {
  PoolTestClient(int fd, bool finish) : transport(fd) {
    static const SslContext kContext = *make_client_context({.insecure = true});
    REQUIRE(transport.use_tls(kContext, false));
    if (finish) {
      REQUIRE(transport.handshake() == Transport::Io::kDone);
      return;
    }
    ::fcntl(fd, F_SETFL, O_NONBLOCK);
    transport.handshake();
  }
  Transport transport;
};

}  // namespace

TEST_CASE("handshake pool: open connections are served while a handshake is being computed") {
  struct Gate {
    std::promise<void> reached, opened;
  } gate;
  const SslContext tls = *make_server_context(pool_test_certificate());
  SSL_CTX_set_client_hello_cb(
      tls.get(),
      [](SSL*, int*, void* at) {
        static_cast<Gate*>(at)->reached.set_value();
        static_cast<Gate*>(at)->opened.get_future().wait();
        return SSL_CLIENT_HELLO_SUCCESS;
      },
      &gate);
  Http2TestServer server({}, answer_hello);
  const PoolTestClient held_up(open_connection(server, tls), false);
  gate.reached.get_future().wait();

  const int plain = open_connection(server, nullptr);
  send_text(plain, "GET / HTTP/1.1\r\nHost: x\r\n\r\n");
  CHECK(read_to(plain, "hello").ends_with("hello"));
  ::close(plain);
  gate.opened.set_value();
}

TEST_CASE("handshake pool: stalled clients only delay others at their address, and the server stops amid them") {
  Server server({.tls = pool_test_certificate()}, answer_hello);
  REQUIRE(server.start());
  std::vector<PoolTestClient> stalled;
  const auto stall = [&] {
    for (size_t i = 0; i < 2 * HandshakeQueue::kShortWindow.size; i++)
      stalled.emplace_back(connect_to(server.port()), false);
  };
  stall();
  PoolTestClient client(connect_to(server.port()), true);
  std::string request = "GET / HTTP/1.1\r\nHost: x\r\n\r\n";
  const iovec part{request.data(), request.size()};
  char buffer[16 << 10];
  size_t n = 0;
  REQUIRE(client.transport.write(&part, 1, buffer, n) == Transport::Io::kDone);
  REQUIRE(client.transport.read(buffer, sizeof buffer, n) == Transport::Io::kDone);
  CHECK(std::string_view(buffer, n).starts_with("HTTP/1.1 200 "));

  stall();
  server.stop();
  CHECK(server.connections() == 0);
}
