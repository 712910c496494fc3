// Http2Session: one end of an HTTP/2 connection, without I/O. It is the only user of nghttp2, which frames the messages
// and limits floods of settings, pings and CONTINUATION frames. Not thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "lib/http/headers.h"

struct nghttp2_session;

namespace skerry::http {

// RFC 9113, section 7. A peer may send other values.
enum class Http2Error : uint32_t { kNone = 0, kInternal = 2, kRefusedStream = 7, kCancel = 8, kEnhanceYourCalm = 11 };

struct Http2Field {
  std::string_view name, value;
  bool is_indexed = true;  // Whether HPACK may keep it in its table.
};
// The fields refer to `headers`.
std::vector<Http2Field> http2_fields(const Headers& headers);

// What a stream sends. It outlives the stream.
class Http2Body {
 public:
  struct Piece {
    size_t bytes = 0;
    bool is_last = false;
    const Headers* trailers = nullptr;  // After the last piece.
  };
  // An empty piece that is not the last pauses the stream until Http2Session::resume().
  virtual Piece take(std::span<char> into) = 0;

 protected:
  ~Http2Body() = default;
};

struct Http2Buffer final : Http2Body {
  std::string data;
  bool whole = false;
  Headers trailers;

  Piece take(std::span<char> into) override;
};

class Http2Session {
 public:
  // It is called inside receive() and next_frame(), and may use all other methods.
  class Listener {
   public:
    // Returning false from either of these two resets the stream. Trailers are reported like headers.
    virtual bool on_headers_begin(int32_t /*stream*/, bool /*opens_stream*/) { return true; }
    virtual bool on_header(int32_t stream, std::string_view name, std::string_view value) = 0;
    virtual void on_headers_end(int32_t /*stream*/) {}
    // The stream's window opens again with consume().
    virtual void on_data(int32_t stream, std::string_view data) = 0;
    virtual void on_end_of_stream(int32_t stream) = 0;
    virtual void on_reset() {}  // For each RST_STREAM, also of a closed stream.
    virtual void on_stream_closed(int32_t stream, Http2Error error) = 0;

   protected:
    ~Listener() = default;
  };

  static constexpr int32_t kInitialWindow = 65'535;

  struct Options {
    bool is_server = false;
    uint32_t max_streams = 100;          // That a server accepts at once.
    uint32_t max_header_list_bytes = 0;  // It is only announced, and 0 is not.
    int32_t connection_window = kInitialWindow;
    size_t header_table_bytes = 4096;  // For the headers that it sends.
    bool round_robin = false;          // The streams take turns, whatever their priorities.
    bool limits_resets = true;         // nghttp2's rate limit for RST_STREAM.
    bool validates_messages = true;    // The rules of RFC 9113, section 8.
  };

  static constexpr size_t kMaxFrameBytes = (16 << 10) + 9;
  static constexpr size_t kMemoryBytes = 32 << 10;  // Of nghttp2's state.

  Http2Session(Listener& listener, const Options& options);
  ~Http2Session();
  Http2Session(const Http2Session&) = delete;
  Http2Session& operator=(const Http2Session&) = delete;

  // Returns the cause if the connection cannot continue.
  [[nodiscard]] std::optional<std::string_view> receive(std::string_view input);
  // It is valid until the next call, and empty if there is none. Nothing means that the connection cannot continue.
  std::optional<std::string_view> next_frame();
  // Appends frames while `out` is shorter than `limit`. Returns whether the connection continues.
  bool write_to(std::string& out, size_t limit);
  bool wants_read() const;
  bool wants_write() const;
  size_t queued_frames() const;  // Except DATA.
  bool is_send_window_closed() const;

  // Fields are copied, with their names in lower case. `body` is null if there is none.
  bool may_request() const;
  int32_t request(std::span<const Http2Field> fields, Http2Body* body);  // Returns the stream, or a negative number.
  bool respond(int32_t stream, std::span<const Http2Field> fields, Http2Body* body);
  void send_continue(int32_t stream);
  void resume(int32_t stream);
  void consume(int32_t stream, size_t bytes);
  void set_window(int32_t stream, int32_t bytes);
  void reset(int32_t stream, Http2Error error);

  // Three kinds of GOAWAY. The first refuses no stream, so requests that are in transit are served (RFC 9113, 6.8).
  void announce_shutdown();
  void refuse_new_streams(Http2Error error);
  void terminate(Http2Error error);

 private:
  struct Callbacks;

  Listener& listener_;
  const bool is_server_, round_robin_;
  nghttp2_session* session_ = nullptr;
};

}  // namespace skerry::http
