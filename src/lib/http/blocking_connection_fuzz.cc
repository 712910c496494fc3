// The input is all that a server sends before it closes. Reading it at once and byte by byte gives the same outcome.
#include <sys/socket.h>

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "lib/http/blocking_connection.h"

namespace {

using skerry::http::BlockingConnection;
using skerry::http::Transport;

std::string response_outcome(std::string_view sent, bool read_ahead) {
  constexpr skerry::milliseconds kTimeout{1000};
  int fds[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds) != 0) abort();
  BlockingConnection connection(Transport(fds[0]), {.read_ahead = read_ahead});
  Transport server(fds[1]);
  if (::send(server.fd(), sent.data(), sent.size(), 0) != std::ssize(sent)) abort();
  server.close();

  const auto head = connection.read_head(kTimeout);
  if (!head) return head.error().message;
  std::string outcome = std::to_string(head->status);
  const auto collect = [&](std::string_view bytes) {
    if (bytes.empty()) abort();
    outcome += bytes;
    return skerry::Status();
  };
  const auto read = connection.read_body(head->headers, BlockingConnection::Unframed::kUntilEof, kTimeout, collect);
  return read ? outcome : outcome + read.error().message;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  // The input has to fit into the socket's buffer.
  const auto sent = std::string_view(reinterpret_cast<const char*>(data), size).substr(0, 4096);
  if (response_outcome(sent, /*read_ahead=*/true) != response_outcome(sent, /*read_ahead=*/false)) abort();
  return 0;
}
