// What a client may send over HTTP/2, after the preface: whatever it is, the connection ends with its client, and every
// request that was begun comes to an end.
#include <cstddef>
#include <cstdint>
#include <cstdlib>

#include "lib/http/test_http2.h"

using namespace skerry::http;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static std::atomic<int> open{0};
  static Http2TestServer& server = *[] {
    ServerOptions options;
    options.max_body_bytes = 1000;
    options.max_waiting_bytes = 4000;
    options.gate = [](Request& request, ResponseWriter& writer) {
      return request.path.size() < 3 || (writer.send(401, "text/plain", std::string("no")), false);
    };
    return new Http2TestServer(options, [](const Request& request, ResponseWriter& writer) {
      if (request.method != "GET") return writer.send(200, "text/plain", std::string(request.body));
      auto stream = writer.stream(200, "text/plain", 2000);
      open++;
      stream->on_close([] { open--; });
      stream->write(std::string(1500, 'x'));
      if (request.path.size() % 2 == 0) stream->finish();
    });
  }();
  const int fd = server.connect();
  std::string bytes = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + std::string("\0\0\0\4\0\0\0\0\0", 9);
  bytes.append(reinterpret_cast<const char*>(data), size);
  ::send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  for (int i = 0; i < 3; i++) server.on_loop([] {});  // requests, and their answers
  ::shutdown(fd, SHUT_WR);
  char buffer[16384];
  while (::read(fd, buffer, sizeof buffer) > 0) continue;
  ::close(fd);
  while (server.shared->connections > 0 || open > 0) std::this_thread::yield();
  server.on_loop([] {
    if (server.shared->waiting_bytes != 0) abort();
  });
  return 0;
}
