// Session: one end of a connection, free of I/O. Http2Session makes and reads the frames; gRPC's part is here:
// messages behind five bytes of length, and a status in the trailers.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "lib/base/clock.h"
#include "lib/base/result.h"
#include "lib/http/http2_session.h"
#include "node/plugins/grpc/status.h"

namespace skerry::grpc {

// What may have come on a connection and not been taken yet; so also the longest message.
inline constexpr size_t kMostUnread = 4 << 20;

class Session final : http::Http2Session::Listener {
 public:
  // What the peer has said of one call.
  struct Call {
    std::string path;
    std::string unread;
    bool ended = false;
    std::optional<Code> code;
    std::string description;

    Result<std::optional<std::string>> take_message();  // nothing: none is whole yet
    Status outcome() const;                             // of an answer that has ended
  };

  enum class Side { kClient, kServer };
  explicit Session(Side side, size_t most_unread = kMostUnread);

  // After an Error the connection is of no more use.
  Status feed(std::string_view bytes);
  // What is to be sent; the caller erases what he has sent.
  std::string& output();

  // A client's. The call lives as long as the session.
  Call& ask(std::string_view authority, std::string_view path, std::string_view message,
            std::optional<milliseconds> timeout);

  // A server's: a call that has come whole, with its stream; each is answered once.
  std::optional<std::pair<int32_t, Call>> take_request();
  void answer(int32_t stream, std::string_view message);
  void refuse(int32_t stream, Code code, std::string_view description);

 private:
  bool on_headers_begin(int32_t stream, bool opens_stream) override;
  bool on_header(int32_t stream, std::string_view name, std::string_view value) override;
  void on_data(int32_t stream, std::string_view data) override;
  void on_end_of_stream(int32_t stream) override;
  void on_stream_closed(int32_t stream, http::Http2Error error) override;
  Call* call_of(int32_t stream);

  const Side side_;
  const size_t most_unread_;
  http::Http2Session session_;
  std::map<int32_t, Call> calls_;                                 // by stream
  std::map<int32_t, std::unique_ptr<http::Http2Buffer>> unsent_;  // likewise
  std::string output_;
};

}  // namespace skerry::grpc
