// For tests: TlsRecords on one end of a socket pair, and a peer that seals whatever it is told to.
#pragma once

#include <sys/socket.h>

#include <cstdlib>
#include <string>
#include <utility>

#include "lib/http/tls_records.h"

namespace skerry::http {

class TestRecords {
 public:
  explicit TestRecords(int socket_type = SOCK_STREAM, uint64_t sent_by_server = 0)
      : sockets_(make_sockets(socket_type)),
        server(sockets_.first.fd(), kSuite, kOfClient, {kOfServer.bytes, sent_by_server}),
        client(kSuite, {kOfServer.bytes, sent_by_server}, kOfClient) {}

  std::string seal(uint8_t type, std::string_view content) {
    std::string record(content.size() + RecordCipher::kOverheadBytes, '\0');
    content.copy(record.data() + RecordCipher::kHeaderBytes, content.size());
    if (!client.seal(static_cast<RecordCipher::Type>(type), record.data(), content.size())) abort();
    return record;
  }
  void send(std::string_view bytes) const {
    if (::send(client_fd(), bytes.data(), bytes.size(), MSG_NOSIGNAL) != std::ssize(bytes)) abort();
  }
  // Appends to `data` until the server has to wait or its input has ended, and returns which.
  Transport::Io read_all(std::string& data, size_t capacity) {
    std::string buffer(capacity, '\0');
    for (size_t n = 0;;) {
      const Transport::Io io = server.read(buffer.data(), capacity, n);
      if (io != Transport::Io::kDone) return io;
      data.append(buffer, 0, n);
    }
  }
  int server_fd() const { return sockets_.first.fd(); }
  int client_fd() const { return sockets_.second.fd(); }

 private:
  static constexpr uint16_t kSuite = 0x1301;
  static constexpr TrafficSecret kOfClient{{1}}, kOfServer{{2}};

  static std::pair<Transport, Transport> make_sockets(int type) {
    int pair[2];
    if (::socketpair(AF_UNIX, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) != 0) abort();
    return {Transport(pair[0]), Transport(pair[1])};
  }

  std::pair<Transport, Transport> sockets_;

 public:
  TlsRecords server;
  RecordCipher client;
};

}  // namespace skerry::http
