// Any bytes on an upgraded connection, in both roles: SPDY, WebSocket, and SPDY tunneled through a WebSocket. Every
// stream and every connection is closed exactly once.
#include <cassert>
#include <cstdint>
#include <utility>

#include "lib/http/spdy.h"
#include "lib/http/websocket.h"

using namespace skerry;
using namespace skerry::http;

namespace {

// Discards what is written.
class MemoryStream final : public ByteStream {
 public:
  void start(Callbacks callbacks) override { callbacks_ = std::move(callbacks); }
  bool write(Bytes) override { return !closed_; }
  size_t pending() const override { return 0; }
  bool closed() const override { return closed_; }
  bool wait_pending_at_most(size_t) override { return !closed_; }
  void pause() override {}
  void resume() override {}
  void close() override { closed_ = true; }
  void abort() override { closed_ = true; }

  // The peer sends the bytes in two pieces and disconnects.
  void receive(std::string_view bytes) {
    for (const std::string_view piece : {bytes.substr(0, bytes.size() / 2), bytes.substr(bytes.size() / 2)})
      if (!closed_ && !piece.empty()) callbacks_.on_data(piece);
    closed_ = true;
    std::exchange(callbacks_, {}).on_close();
  }

 private:
  Callbacks callbacks_;
  bool closed_ = false;
};

void run_spdy(std::string_view bytes, SpdyRole role, bool tunneled) {
  const auto wire = std::make_shared<MemoryStream>();
  std::shared_ptr<ByteStream> transport = wire;
  if (tunneled) {
    const WsRole ws_role = role == SpdyRole::kServer ? WsRole::kServer : WsRole::kClient;
    transport = std::make_shared<WsTunnel>(std::make_shared<WebSocket>(wire, ws_role));
  }
  int open = 1;
  const auto ended = [&open] { --open; };
  const auto accept = [&](const std::shared_ptr<SpdyStream>& stream) {
    if (stream->id() % 8 == 7) return false;
    ++open;
    stream->on_data = [echo = stream.get()](std::string_view piece) { echo->write(piece); };
    stream->on_end = ended;
    if (stream->id() % 8 == 3) stream->end();
    return true;
  };
  const auto connection = std::make_shared<SpdyConnection>(transport, role);
  connection->start({.on_stream = accept, .on_close = ended});
  if (role == SpdyRole::kClient && connection->open({}, nullptr, ended)) ++open;
  wire->receive(bytes);
  assert(open == 0);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  // The first byte chooses the role and the tunnel.
  const SpdyRole role = (data[0] & 1) != 0 ? SpdyRole::kClient : SpdyRole::kServer;
  run_spdy({reinterpret_cast<const char*>(data) + 1, size - 1}, role, (data[0] & 2) != 0);
  return 0;
}
