#include "control/apiserver/watch_socket.h"

#include "lib/http/websocket.h"

namespace skerry::apiserver {
namespace {

constexpr size_t kEventLengthBytes = 4;

class WatchSocket final : public http::ResponseStream {
 public:
  WatchSocket(std::shared_ptr<http::WebSocket> socket, bool is_protobuf)
      : socket_(std::move(socket)), is_protobuf_(is_protobuf) {}

  // A protobuf event is one part that begins with its length. A JSON event ends with its only line break.
  bool write(std::span<const Bytes> parts) override {
    std::string event;
    for (const Bytes& part : parts) {
      event.append(*part, is_protobuf_ ? kEventLengthBytes : 0);
      if (!is_protobuf_ && !event.ends_with('\n')) continue;
      if (!socket_->send(is_protobuf_ ? http::WsOpcode::kBinary : http::WsOpcode::kText, event)) return false;
      event.clear();
    }
    return true;
  }
  size_t pending() const override { return socket_->stream().pending(); }
  bool closed() const override { return socket_->stream().closed(); }
  bool wait_pending_at_most(size_t bytes) override { return socket_->stream().wait_pending_at_most(bytes); }
  // WatchSession sets the two callbacks in this order.
  void on_drain(std::function<void()> callback) override { on_drain_ = std::move(callback); }
  void on_close(std::function<void()> callback) override {
    socket_->start({.on_drain = std::move(on_drain_), .on_close = std::move(callback)});
  }
  void finish() override { socket_->close(); }
  void abort() override { socket_->stream().abort(); }

 private:
  const std::shared_ptr<http::WebSocket> socket_;
  const bool is_protobuf_;
  std::function<void()> on_drain_;
};

}  // namespace

Result<std::shared_ptr<http::ResponseStream>> accept_watch_socket(const http::Request& request,
                                                                  http::ResponseWriter& writer, bool is_protobuf) {
  // A browser passes its token as one subprotocol, and needs another one confirmed, whatever its name.
  std::vector<std::string> protocols{""};
  for (const auto& offered : request.headers.tokens("Sec-WebSocket-Protocol"))
    if (!offered.starts_with(kBearerProtocol)) protocols.emplace_back(offered);
  auto socket = TRY(http::WebSocket::accept(request, writer, protocols));
  return std::shared_ptr<http::ResponseStream>(std::make_shared<WatchSocket>(std::move(socket), is_protobuf));
}

}  // namespace skerry::apiserver
