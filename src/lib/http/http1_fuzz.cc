// Any bytes from an HTTP/1 client. The connection ends after the client has closed it, and nothing stays queued.
#include <cstdint>
#include <cstdlib>

#include "lib/http/server_connection.h"
#include "lib/http/test_http2.h"
#include "lib/http/websocket.h"

using namespace skerry;
using namespace skerry::http;

namespace {

void answer(const Request& request, ResponseWriter& writer) {
  if (WebSocket::wanted(request))
    if (const auto socket = WebSocket::accept(request, writer, {"v5.channel.k8s.io", ""})) return (*socket)->start({});
  if (request.path != "/stream") return writer.send(200, "text/plain", std::string(request.body));
  const auto stream = writer.stream(200, "text/plain", 2000);
  stream->write(std::string(100, 'x'));
  stream->finish();
}

ServerOptions small_limits() {
  ServerOptions options;
  options.max_body_bytes = 1000;
  options.max_waiting_bytes = 4000;
  options.gate = [](Request& request, ResponseWriter& writer) {
    if (request.path != "/denied") return true;
    writer.send(401, "text/plain", std::string("no"));
    return false;
  };
  return options;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  // Only its event loop and workers are used, which serve both protocols.
  static Http2TestServer& server = *new Http2TestServer(small_limits(), answer);
  int pair[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) != 0) abort();
  const auto send = [&](size_t from, size_t to) { ::send(pair[1], data + from, to - from, MSG_NOSIGNAL); };
  send(0, size / 2);
  server.on_loop([&] {
    ::fcntl(pair[0], F_SETFL, O_NONBLOCK);
    std::make_shared<ServerConnection>(server.shared, Transport(pair[0]), "127.0.0.1:1", "127.0.0.1:2")->open();
  });
  server.on_loop([] {});
  send(size / 2, size);
  for (int i = 0; i < 3; i++) server.on_loop([] {});  // The requests are read and answered.
  ::shutdown(pair[1], SHUT_WR);
  for (char buffer[16384]; ::read(pair[1], buffer, sizeof buffer) > 0;) continue;
  ::close(pair[1]);
  while (server.shared->connections > 0) server.on_loop([] {});
  server.on_loop([] {
    if (server.shared->waiting_bytes != 0) abort();
  });
  return 0;
}
