#include "lib/http/tls_records.h"

#include <doctest/doctest.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include "lib/http/test_certificates.h"
#include "lib/http/test_records.h"

using namespace skerry;
using namespace skerry::http;
using namespace std::string_literals;

namespace {

using RecordsIo = Transport::Io;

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
    // OpenSSL frees the extra data of a connection together with it.
    SSL_CTX_set_app_data(server_context.get(), this);
    SSL_CTX_set_info_callback(server_context.get(), [](const SSL* ssl, int where, int) {
      auto* self = static_cast<OpenSslPair*>(SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl)));
      if (where != SSL_CB_HANDSHAKE_DONE) return;
      self->openssl_has_connection = true;
      static const int kIndex =
          SSL_get_ex_new_index(0, nullptr, nullptr, nullptr, [](void*, void* flag, CRYPTO_EX_DATA*, int, long, void*) {
            if (flag) *static_cast<bool*>(flag) = false;
          });
      SSL_set_ex_data(const_cast<SSL*>(ssl), kIndex, &self->openssl_has_connection);
    });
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
    REQUIRE(server.handshake() == RecordsIo::kDone);
    REQUIRE(server.peer()->verified);
  }

  std::string to_server(std::string_view bytes, size_t capacity) {
    std::string got, buffer(capacity, '\0');
    while (!bytes.empty()) {
      size_t n = 0;
      if (SSL_write_ex(client, bytes.data(), bytes.size(), &n) == 1) bytes.remove_prefix(n);
      RecordsIo io;
      while ((io = server.read(buffer.data(), capacity, n)) == RecordsIo::kDone) got.append(buffer, 0, n);
      REQUIRE(io == RecordsIo::kWantRead);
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
      const RecordsIo io = server.write(parts, 2, buffer, n);
      REQUIRE((io == RecordsIo::kDone || io == RecordsIo::kWantWrite));
      bytes.remove_prefix(n);
      full_sockets += io == RecordsIo::kWantWrite;
      if (io == RecordsIo::kDone && !bytes.empty()) continue;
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

  bool openssl_has_connection = false;
  int full_sockets = 0;
  SslContext server_context;
  Transport server;
  SSL* client;

 private:
  SslContext client_context_;
  Transport client_socket_;
};

// The description in the alert that the server has sent.
int alert_sent(TestRecords& pair) {
  char record[100], content[100];
  const ssize_t size = ::recv(pair.client_fd(), record, sizeof record, 0);
  REQUIRE(size > 0);
  const auto opened = pair.client.open({record, static_cast<size_t>(size)}, content);
  REQUIRE((opened && opened->type == RecordCipher::Type::kAlert && opened->size == 2));
  return content[1];
}

}  // namespace

TEST_CASE("tls records: with each suite, OpenSSL's state is freed and its client understands the connection") {
  for (const char* suite : {"TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256"}) {
    CAPTURE(suite);
    OpenSslPair pair;
    REQUIRE(SSL_set_ciphersuites(pair.client, suite) == 1);
    pair.shake_hands();
    CHECK(pair.openssl_has_connection);
    pair.check_both_directions();
    CHECK(!pair.openssl_has_connection);

    for (const int update : {SSL_KEY_UPDATE_NOT_REQUESTED, SSL_KEY_UPDATE_REQUESTED, SSL_KEY_UPDATE_REQUESTED}) {
      REQUIRE(SSL_key_update(pair.client, update) == 1);
      CHECK(pair.to_server("ping", 1) == "ping");
      CHECK(pair.to_client("pong") == "pong");
    }
    char byte = 0;
    size_t n = 0;
    SSL_shutdown(pair.client);
    CHECK(pair.server.read(&byte, 1, n) == RecordsIo::kEnd);
    pair.server.shutdown_write();
    CHECK(SSL_shutdown(pair.client) == 1);
  }
}

TEST_CASE("tls records: sequence numbers continue after session tickets, and padding is removed") {
  OpenSslPair pair;
  SSL_CTX_clear_options(pair.server_context.get(), SSL_OP_NO_TICKET);
  SSL_CTX_set_num_tickets(pair.server_context.get(), 2);
  SSL_set_block_padding(pair.client, 512);
  pair.shake_hands();
  pair.check_both_directions();
  CHECK(SSL_SESSION_has_ticket(SSL_get_session(pair.client)));
  CHECK(!pair.openssl_has_connection);
}

TEST_CASE("tls records: OpenSSL keeps TLS 1.2, and a connection with a limit on the size of records") {
  OpenSslPair pair;
  SUBCASE("TLS 1.2") { SSL_set_max_proto_version(pair.client, TLS1_2_VERSION); }
  SUBCASE("small records") { SSL_set_tlsext_max_fragment_length(pair.client, TLSEXT_max_fragment_length_1024); }
  pair.shake_hands();
  pair.check_both_directions();
  CHECK(pair.openssl_has_connection);
}

TEST_CASE("tls records: the server still sends its authority's certificate after its own") {
  OpenSslPair pair;
  pair.shake_hands();
  CHECK(sk_X509_num(SSL_get_peer_cert_chain(pair.client)) == 2);
}

// Such a socket keeps the boundaries of system calls.
TEST_CASE("tls records: one system call carries several records, in both directions") {
  TestRecords pair(SOCK_SEQPACKET);
  std::string bytes = patterned_bytes(100000);
  const iovec part{bytes.data(), bytes.size()};
  size_t n = 0;
  REQUIRE(pair.server.write(&part, 1, n) == RecordsIo::kDone);
  CHECK(n == 64 << 10);
  CHECK(::recv(pair.client_fd(), bytes.data(), bytes.size(), 0) == n + 4 * RecordCipher::kOverheadBytes);

  const std::string head = pair.seal(23, "head ");
  pair.send(head + pair.seal(23, "body"));
  REQUIRE(pair.server.read(bytes.data(), bytes.size(), n) == RecordsIo::kDone);
  CHECK(bytes.substr(0, n) == "head body");
  CHECK(!pair.server.has_buffered());
}

TEST_CASE("tls records: records may arrive byte by byte, and a KeyUpdate may span several and is answered") {
  TestRecords pair;
  std::string wire = pair.seal(23, "one");
  wire += pair.seal(22, "\x18\0"s);
  wire += pair.seal(22, "\0\1\1"s);
  REQUIRE(pair.client.update_writing_key());
  wire += pair.seal(23, "two");
  std::string data;
  for (const char byte : wire) {
    pair.send({&byte, 1});
    REQUIRE(pair.read_all(data, 2) == RecordsIo::kWantRead);
    REQUIRE(!pair.server.has_buffered());
  }
  CHECK(data == "onetwo");

  const iovec part{data.data(), data.size()};
  size_t n = 0;
  REQUIRE(pair.server.write(&part, 1, n) == RecordsIo::kDone);
  char record[5 + RecordCipher::kOverheadBytes], content[sizeof record];
  REQUIRE(::recv(pair.client_fd(), record, sizeof record, 0) == sizeof record);
  const auto reply = pair.client.open({record, sizeof record}, content);
  REQUIRE((reply && reply->type == RecordCipher::Type::kHandshake));
  CHECK(std::string(content, reply->size) == "\x18\0\0\1\0"s);
}

TEST_CASE("tls records: the server updates its key before it has protected too many records") {
  TestRecords pair(SOCK_STREAM, TlsRecords::kRecordsPerKey - 1);
  std::string data = "12345";  // as long as a KeyUpdate
  const iovec part{data.data(), data.size()};
  for (size_t i = 0, n = 0; i < 3; i++) REQUIRE(pair.server.write(&part, 1, n) == RecordsIo::kDone);
  const auto next_record = [&] {
    char record[5 + RecordCipher::kOverheadBytes], content[sizeof record];
    REQUIRE(::recv(pair.client_fd(), record, sizeof record, 0) == sizeof record);
    const auto opened = pair.client.open({record, sizeof record}, content);
    REQUIRE(opened);
    return std::string(content, opened->size);
  };
  CHECK(next_record() == data);
  REQUIRE(next_record() == "\x18\0\0\1\0"s);
  REQUIRE(pair.client.update_reading_key());
  CHECK(next_record() == data);
  CHECK(next_record() == data);
}

TEST_CASE("tls records: a client may answer each record with a KeyUpdate, but not send many more") {
  TestRecords pair;
  std::string data = "x";
  const iovec part{data.data(), 1};
  for (size_t i = 0, n = 0; i < 100; i++) REQUIRE(pair.server.write(&part, 1, n) == RecordsIo::kDone);
  const auto send_updates = [&] {
    std::string wire;
    for (int i = 0; i < 100; i++) {
      wire += pair.seal(22, "\x18\0\0\1\1"s);
      REQUIRE(pair.client.update_writing_key());
    }
    pair.send(wire + pair.seal(23, "y"));
    return pair.read_all(data, 64 << 10);
  };
  CHECK(send_updates() == RecordsIo::kWantRead);
  CHECK(send_updates() == RecordsIo::kFailed);
  CHECK(data == "xy");
}

TEST_CASE("tls records: a write reports progress whenever a slow reader has made room") {
  TestRecords pair;
  const int room = 4 << 10;
  REQUIRE(::setsockopt(pair.server_fd(), SOL_SOCKET, SO_SNDBUF, &room, sizeof room) == 0);
  std::string bytes = patterned_bytes(200000), wire;
  for (size_t written = 0; written < bytes.size();) {
    const iovec part{bytes.data() + written, bytes.size() - written};
    size_t n = 0;
    REQUIRE(pair.server.write(&part, 1, n) == RecordsIo::kDone);
    written += n;
    char buffer[4096];
    for (ssize_t got; (got = ::recv(pair.client_fd(), buffer, sizeof buffer, 0)) > 0;)
      wire.append(buffer, static_cast<size_t>(got));
    REQUIRE(written <= wire.size());
  }
  std::string received, content(RecordCipher::kMaxRecordBytes, '\0');
  constexpr size_t kFullRecord = RecordCipher::kMaxContentBytes + RecordCipher::kOverheadBytes;
  for (size_t at = 0; at < wire.size(); at += kFullRecord) {
    const auto opened = pair.client.open(std::string_view(wire).substr(at, kFullRecord), content.data());
    REQUIRE(opened);
    received.append(content, 0, opened->size);
  }
  CHECK((received == bytes));
}

TEST_CASE("tls records: a bad record ends the connection with an alert, after the data before it") {
  TestRecords pair;
  std::string wire = pair.seal(23, "good");
  int alert = SSL_AD_UNEXPECTED_MESSAGE;
  SUBCASE("changed") {
    wire += pair.seal(23, "evil");
    wire[wire.size() - 20] ^= 1;
    alert = SSL_AD_BAD_RECORD_MAC;
  }
  SUBCASE("replayed") {
    wire += wire;
    alert = SSL_AD_BAD_RECORD_MAC;
  }
  SUBCASE("after a lost one") {
    pair.seal(23, "lost");
    wire += pair.seal(23, "evil");
    alert = SSL_AD_BAD_RECORD_MAC;
  }
  SUBCASE("shorter than a tag") {
    wire += "\x17\3\3\0\2ab"s;
    alert = SSL_AD_BAD_RECORD_MAC;
  }
  SUBCASE("announced as too long") {
    wire += "\x17\3\3\x41\1";
    alert = SSL_AD_RECORD_OVERFLOW;
  }
  SUBCASE("too long inside") {
    wire += pair.seal(23, std::string(16385, 'x'));
    alert = SSL_AD_RECORD_OVERFLOW;
  }
  SUBCASE("an unprotected close_notify") { wire += "\x15\3\3\0\2\1\0"s; }
  SUBCASE("only padding") { wire += pair.seal(0, "\0\0"s); }
  SUBCASE("another handshake message") { wire += pair.seal(22, "\4\0\0\1\0"s); }
  SUBCASE("two KeyUpdates in one record") { wire += pair.seal(22, "\x18\0\0\1\0\x18\0\0\1\0"s); }
  SUBCASE("data inside a KeyUpdate") { wire += pair.seal(22, "\x18"); }
  SUBCASE("a KeyUpdate with an unknown request") {
    wire += pair.seal(22, "\x18\0\0\1\2"s);
    alert = SSL_AD_ILLEGAL_PARAMETER;
  }
  SUBCASE("an empty alert") { wire += pair.seal(21, ""); }
  SUBCASE("an alert of the wrong size") {
    wire += pair.seal(21, "\1");
    alert = SSL_AD_DECODE_ERROR;
  }
  SUBCASE("too many empty ones") {
    for (int i = 0; i < 33; i++) wire += pair.seal(23, "");
  }
  pair.send(wire + pair.seal(23, "late"));
  std::string data;
  CHECK(pair.read_all(data, 64 << 10) == RecordsIo::kFailed);
  CHECK(data == "good");
  CHECK(!pair.server.has_buffered());
  CHECK(alert_sent(pair) == alert);
  const iovec part{data.data(), data.size()};
  size_t n = 0;
  CHECK(pair.server.write(&part, 1, n) == RecordsIo::kFailed);
}

TEST_CASE("tls records: an end that arrives with data is announced, and nothing after it is read") {
  TestRecords pair;
  std::string wire = pair.seal(23, "last");
  wire += pair.seal(21, "\1\0"s);
  pair.send(wire + pair.seal(23, "late"));
  char buffer[1000];
  size_t n = 0;
  REQUIRE(pair.server.read(buffer, sizeof buffer, n) == RecordsIo::kDone);
  CHECK(std::string_view(buffer, n) == "last");
  CHECK(pair.server.has_buffered());
  CHECK(pair.server.read(buffer, sizeof buffer, n) == RecordsIo::kEnd);
  CHECK(!pair.server.has_buffered());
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
  REQUIRE(client.handshake() == RecordsIo::kDone);
  const std::string_view half("\x17\x03\x03\x00\x40partial", 12);
  REQUIRE(::send(server.fd(), half.data(), half.size(), 0) == std::ssize(half));
  char buffer[64] = {};
  size_t n = 0;
  REQUIRE(client.read(buffer, sizeof buffer, n) == RecordsIo::kWantRead);
  const iovec part{buffer, sizeof buffer};
  while (client.write(&part, 1, nullptr, n) == RecordsIo::kDone) continue;
  CHECK(!client.has_buffered());  // or its stream would wake itself until the rest has come
}
