// One HTTP/2 connection with several watches, as an agent has it; blocking.
#pragma once

#include <nghttp2/nghttp2.h>

#include <map>
#include <string>
#include <string_view>

#include "../bench/http.h"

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

 private:
  struct Answer {
    int status = 0;
    bool ended = false;
    std::string body{};
    std::string_view unsent{};  // of the request's
  };
  Answer& ask(std::string_view method, const std::string& path, std::string_view body);
  void exchange();  // writes what is due and reads once

  Socket socket_;
  const std::string host_;
  nghttp2_session* session_ = nullptr;
  std::map<int32_t, Answer> answers_{};
};

}  // namespace skerry::bench
