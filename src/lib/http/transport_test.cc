#include "lib/http/transport.h"

#include <doctest/doctest.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include "lib/http/test_certificates.h"

using namespace skerry;
using namespace skerry::http;

namespace {

using TransportIo = Transport::Io;

std::string patterned_bytes(size_t size) {
  std::string bytes(size, '\0');
  for (size_t i = 0; i < size; i++) bytes[i] = static_cast<char>(i % 251);
  return bytes;
}

// A server's Transport, with OpenSSL as its client.
class OpenSslPair {
 public:
  OpenSslPair() {
    static const TestCertificate kCa = make_test_ca("ca"), kLeaf = make_test_certificate(kCa, "leaf");
    server_context = *make_server_context({kLeaf.cert_pem, kLeaf.key_pem, kCa.cert_pem});
    client_context_ = *make_client_context({kCa.cert_pem, kLeaf.cert_pem, kLeaf.key_pem});
    client = SSL_new(client_context_.get());
  }
  ~OpenSslPair() { SSL_free(client); }

  void shake_hands() {
    int pair[2];
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) == 0);
    server = Transport(pair[0]);
    client_socket_ = Transport(pair[1]);
    REQUIRE(server.use_tls(server_context, true));
    SSL_set_fd(client, pair[1]);
    SSL_set_connect_state(client);
    for (int i = 0; i < 3; i++) {
      SSL_do_handshake(client);
      server.handshake();
    }
    REQUIRE(server.handshake() == TransportIo::kDone);
    REQUIRE(server.peer()->verified);
  }

  std::string to_server(std::string_view bytes, size_t capacity) {
    std::string got, buffer(capacity, '\0');
    while (!bytes.empty()) {
      size_t n = 0;
      if (SSL_write_ex(client, bytes.data(), bytes.size(), &n) == 1) bytes.remove_prefix(n);
      TransportIo io;
      while ((io = server.read(buffer.data(), capacity, n)) == TransportIo::kDone) got.append(buffer, 0, n);
      REQUIRE(io == TransportIo::kWantRead);
    }
    return got;
  }

  // The client reads only when the socket is full, and at the end.
  std::string to_client(std::string_view bytes) {
    std::string got;
    char buffer[16 << 10];
    while (!bytes.empty()) {
      const size_t first = std::min<size_t>(bytes.size(), 100);
      char* const data = const_cast<char*>(bytes.data());
      const iovec parts[] = {{data, first}, {data + first, bytes.size() - first}};
      size_t n = 0;
      const TransportIo io = server.write(parts, 2, buffer, n);
      REQUIRE((io == TransportIo::kDone || io == TransportIo::kWantWrite));
      bytes.remove_prefix(n);
      full_sockets += io == TransportIo::kWantWrite;
      if (io == TransportIo::kDone && !bytes.empty()) continue;
      while (SSL_read_ex(client, buffer, sizeof buffer, &n) == 1) got.append(buffer, n);
      REQUIRE(SSL_get_error(client, 0) == SSL_ERROR_WANT_READ);
    }
    return got;
  }

  void check_both_directions() {
    for (const size_t size : {1UL, 16383UL, 16384UL, 16385UL, 1000000UL}) {
      const std::string bytes = patterned_bytes(size);
      CHECK((to_client(bytes) == bytes));
      for (const size_t capacity : {1000UL, 16384UL, 65536UL}) CHECK((to_server(bytes, capacity) == bytes));
    }
    CHECK(full_sockets > 0);
  }

  int full_sockets = 0;
  SslContext server_context;
  Transport server;
  SSL* client;

 private:
  SslContext client_context_;
  Transport client_socket_;
};

}  // namespace

TEST_CASE("transport: data of any size passes a full socket in each version of TLS") {
  for (const int version : {TLS1_2_VERSION, TLS1_3_VERSION}) {
    OpenSslPair pair;
    SSL_set_max_proto_version(pair.client, version);
    pair.shake_hands();
    pair.check_both_directions();
  }
}

TEST_CASE("transport: two Skerrys use the post-quantum key exchange, and the server sends its CA's certificate") {
  OpenSslPair pair;
  pair.shake_hands();
  CHECK(std::string(SSL_get0_group_name(pair.client)) == "X25519MLKEM768");
  CHECK(sk_X509_num(SSL_get_peer_cert_chain(pair.client)) == 2);
}

TEST_CASE("transport: half a record does not count as buffered, also after a write") {
  const TestCertificate ca = make_test_ca("ca"), leaf = make_test_certificate(ca, "leaf");
  int pair[2];
  REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) == 0);
  Transport server(pair[0]), client(pair[1]);
  REQUIRE(server.use_tls(*make_server_context({leaf.cert_pem, leaf.key_pem, ""}), true));
  REQUIRE(client.use_tls(*make_client_context({ca.cert_pem, "", ""}), false));
  for (int i = 0; i < 3; i++) {
    client.handshake();
    server.handshake();
  }
  REQUIRE(client.handshake() == TransportIo::kDone);
  const std::string_view half("\x17\x03\x03\x00\x40partial", 12);
  REQUIRE(::send(server.fd(), half.data(), half.size(), 0) == std::ssize(half));
  char buffer[64] = {};
  size_t n = 0;
  REQUIRE(client.read(buffer, sizeof buffer, n) == TransportIo::kWantRead);
  const iovec part{buffer, sizeof buffer};
  while (client.write(&part, 1, nullptr, n) == TransportIo::kDone) continue;
  CHECK(!client.has_buffered());  // or its stream would wake itself until the rest has come
}
