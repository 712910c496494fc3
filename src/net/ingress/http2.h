// Http2Session: nghttp2 for both sides of the proxy, free of I/O.
#pragma once

#include <nghttp2/nghttp2.h>

#include "net/ingress/message.h"

namespace skerry::ingress {

// What waits to be sent on a stream. It outlives the stream.
struct Http2Body {
  std::string data{};
  bool whole = false;
  http::Headers trailers{};
};

class Http2Session {
 public:
  class Listener {
   public:
    virtual void on_field(int32_t stream, std::string_view name, std::string_view value) = 0;
    virtual void on_fields_end(int32_t stream) = 0;
    virtual void on_bytes(int32_t stream, std::string_view data) = 0;  // more come as these are consumed
    virtual void on_last(int32_t stream) = 0;
    virtual void on_stream_closed(int32_t stream, uint32_t error) = 0;

   protected:
    ~Listener() = default;
  };
  static constexpr size_t kOwnBytes = 32 << 10;

  Http2Session(Listener& listener, bool server);
  Http2Session(const Http2Session&) = delete;
  ~Http2Session() { nghttp2_session_del(session_); }

  // False: the connection is over.
  bool receive(std::string_view input);
  bool write_to(std::string& out);  // up to kBacklogBytes

  int32_t ask(const http::Headers& fields, Http2Body* body);  // the stream; negative: none
  void answer(int32_t stream, const http::Headers& fields, Http2Body* body);
  void go_on(int32_t stream);  // 100 Continue
  void body_grew(int32_t stream) { nghttp2_session_resume_data(session_, stream); }
  void consumed(int32_t stream, size_t bytes) { nghttp2_session_consume_stream(session_, stream, bytes); }
  void widen_window(int32_t stream, size_t more_bytes);  // once
  void reset(int32_t stream, uint32_t error) { nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, stream, error); }
  void say_goodbye() { nghttp2_session_terminate_session(session_, NGHTTP2_NO_ERROR); }
  // A GOAWAY that refuses no stream, so requests that are on their way are still served (RFC 9113, 6.8).
  void announce_shutdown() { nghttp2_submit_shutdown_notice(session_); }
  bool may_ask() const { return nghttp2_session_check_request_allowed(session_) != 0; }

 private:
  nghttp2_session* session_ = nullptr;
};

}  // namespace skerry::ingress
