// BlockingConnection: blocking writes, reads and HTTP/1.1 responses on a Transport. It is for exchanges that Client
// cannot make, because the caller checks the peer's certificate itself or keeps the connection for another protocol.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "lib/base/clock.h"
#include "lib/base/result.h"
#include "lib/http/headers.h"
#include "lib/http/parser.h"
#include "lib/http/transport.h"

namespace skerry::http {

// Waits for poll events on `fd`. A readable `stop_fd` takes precedence over them, and they take precedence over a
// readable `wake_fd`. Either may be -1.
enum class SocketWait { kReady, kTimedOut, kStopped, kWoken };
Result<SocketWait> wait_for_socket(int fd, short events, MonoTime deadline, int stop_fd, int wake_fd = -1);

// Owned by one thread.
class BlockingConnection {
 public:
  // The errors to return, so that a caller can name its peer. All but timeouts are ServiceUnavailable.
  struct Errors {
    const char* eof = "unexpected EOF";
    const char* reset = "connection reset by peer";
    const char* read_timeout = "timed out waiting for the server's answer";
    const char* write_timeout = "timed out waiting for the server's answer";
    const char* stopped = "stopped";
    const char* head_too_large = "the answer's head is too large";
    Reason timeout_reason = Reason::kTimeout;
  };
  struct Options {
    size_t max_head_bytes = 16 << 10;  // A head that is still incomplete beyond this size is an error.
    int stop_fd = -1;                  // Once it is readable, every read and every wait fails.
    // If false, reads byte by byte, so that what follows a proxy's response stays in the socket.
    bool read_ahead = true;
    Errors errors{};
  };
  // A deadline for the whole call, or the longest time without progress.
  using Timeout = std::variant<MonoTime, milliseconds>;
  // The body of a response that has neither Content-Length nor chunks.
  enum class Unframed { kEmpty, kUntilEof };
  using BodySink = std::function<Status(std::string_view)>;

  BlockingConnection(Transport transport, const Options& options)
      : transport_(std::move(transport)), options_(options) {}

  Status write(std::string_view bytes, Timeout timeout);

  // Returns the next head, which may be an interim one. Only a malformed head is a BadRequest error.
  Result<ResponseHead> read_head(Timeout timeout);
  // Passes the body to `sink` in non-empty pieces. The sink limits the size: its error ends the call.
  Status read_body(const Headers& headers, Unframed unframed, Timeout timeout, const BodySink& sink);
  Result<std::string> read_exactly(size_t size, Timeout timeout);
  // Appends to input(). Returns false if nothing arrived before the timeout or before `wake_fd` became readable.
  Result<bool> read_some(Timeout timeout, int wake_fd = -1);

  // Bytes that have been read but not consumed. The caller erases what it consumes.
  std::string& input() { return input_; }
  // Hands the connection over. Only input() may be called afterwards.
  Transport release() { return std::move(transport_); }

 private:
  Result<bool> wait(Transport::Io io, Timeout timeout, int wake_fd);
  Status read_more(Timeout timeout);
  Status read_chunks(Timeout timeout, const BodySink& sink);

  Transport transport_;
  Options options_;
  std::string input_;
  bool at_eof_ = false;
};

}  // namespace skerry::http
