// Session: one end of a connection, free of I/O. nghttp2 makes and reads the frames of HTTP/2; gRPC's part is here:
// messages behind five bytes of length, and a status in the trailers.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "lib/base/clock.h"
#include "lib/base/result.h"
#include "node/plugins/grpc/status.h"

struct nghttp2_session;

namespace skerry::grpc {

// What may have come on a connection and not been taken yet; so also the longest message.
inline constexpr size_t kMostUnread = 4 << 20;

class Session {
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
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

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
  struct Callbacks;

  const Side side_;
  const size_t most_unread_;
  nghttp2_session* session_ = nullptr;
  std::map<int32_t, Call> calls_;          // by stream
  std::map<int32_t, std::string> unsent_;  // likewise
  std::string output_;
};

}  // namespace skerry::grpc
