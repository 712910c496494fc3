// One HTTP/2 connection with several watches, as an agent has it. It blocks until stop_blocking().
#pragma once

#include <nghttp2/nghttp2.h>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "../bench/http.h"
#include "lib/http/gzip_decoder.h"

namespace skerry::bench {

// Belongs to one thread at a time. Throws std::runtime_error when the connection breaks.
class Http2Connection {
 public:
  explicit Http2Connection(const Target& target);
  ~Http2Connection();
  Http2Connection(const Http2Connection&) = delete;

  // Status codes. A PATCH is a merge patch.
  int request(const char* method, const std::string& path, const std::string& body = "");
  // Reads on until `until` has come, if it is given; what follows is dropped.
  int start_watch(const std::string& path, std::string_view until = "");

  // For an event loop. The handlers run in poll(), and may call send().
  using OnData = std::function<bool(std::string_view)>;  // After false, the rest is received but not decoded.
  struct Handlers {
    OnData data{};
    std::function<void(int status)> end{};
  };
  int stop_blocking();  // Returns the socket.
  void send(const char* method, const std::string& path, std::string body, Handlers handlers);
  // Reads and writes as much as the socket allows. Returns the number of bytes read.
  size_t poll();

 private:
  struct Answer {
    int status = 0;
    bool ended = false, blocking = true;
    std::string body{};
    std::string request{};
    size_t sent = 0;  // of the request
    Handlers handlers{};
    std::unique_ptr<http::GzipDecoder> decoder{};
  };
  Answer& ask(std::string_view method, const std::string& path, std::string body);
  bool would_block(int result) const;
  void flush();
  size_t read_once();

  Socket socket_;
  const std::string host_;
  nghttp2_session* session_ = nullptr;
  std::map<int32_t, Answer> answers_{};
  std::string out_{};
};

}  // namespace skerry::bench
