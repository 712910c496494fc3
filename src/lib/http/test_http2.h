// For tests: a server that speaks HTTP/2 on plain socket pairs, and a client of nghttp2 that does what it is told.
#pragma once

#include <fcntl.h>
#include <nghttp2/nghttp2.h>
#include <sys/socket.h>
#include <unistd.h>

#include <functional>
#include <future>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "lib/http/http2_connection.h"
#include "lib/http/workers.h"

namespace skerry::http {

class Http2TestServer {
 public:
  Http2TestServer(ServerOptions options, Handler handler) {
    shared->options = std::move(options);
    shared->handler = std::move(handler);
    shared->loop = std::make_shared<EventLoop>();
    shared->workers = &workers_;
    shared->urgent_workers = &workers_;
    (void)shared->loop->start();
  }
  ~Http2TestServer() {
    workers_.stop();
    shared->loop->stop();
  }

  int connect() {
    int pair[2] = {-1, -1};
    (void)::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair);
    on_loop([&] {
      int fd = pair[0];
      ::fcntl(fd, F_SETFL, O_NONBLOCK);
      std::make_shared<Http2Connection>(shared, Transport(fd), nullptr, "127.0.0.1:1", "127.0.0.1:2")->open();
    });
    timeval timeout{60, 0};
    setsockopt(pair[1], SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    setsockopt(pair[1], SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
    return pair[1];
  }
  void on_loop(const std::function<void()>& work) {
    std::promise<void> done;
    shared->loop->post([&] {
      work();
      done.set_value();
    });
    done.get_future().wait();
  }

  const std::shared_ptr<ServerShared> shared = std::make_shared<ServerShared>();

 private:
  SystemClock clock_;
  Workers workers_{4, 4, clock_};
};

class Http2TestClient {
 public:
  struct Answer {
    int status = 0;
    Headers headers{};
    std::string body{};
    bool ended = false;
    uint32_t error = 0;
  };

  // With `windows` false it takes what comes and never says that there is room for more.
  explicit Http2TestClient(int fd, bool windows = true) : fd_(fd) {
    nghttp2_session_callbacks* c = nullptr;
    nghttp2_session_callbacks_new(&c);
    nghttp2_session_callbacks_set_on_header_callback(c, header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(c, data);
    nghttp2_session_callbacks_set_on_stream_close_callback(c, closed);
    nghttp2_session_callbacks_set_on_frame_recv_callback(c, frame);
    nghttp2_option* o = nullptr;
    nghttp2_option_new(&o);
    nghttp2_option_set_no_auto_window_update(o, windows ? 0 : 1);
    nghttp2_session_client_new2(&session, c, this, o);
    nghttp2_option_del(o);
    nghttp2_session_callbacks_del(c);
    nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, nullptr, 0);
  }
  ~Http2TestClient() {
    nghttp2_session_del(session);
    ::close(fd_);
  }

  // `ends`: false for a body of which the rest never comes.
  int32_t ask(const std::string& method, const std::string& path, const Headers& headers = {},
              const std::string* body = nullptr, bool ends = true) {
    std::vector<nghttp2_nv> lines{line(":method", method), line(":scheme", "https"), line(":authority", "x"),
                                  line(":path", path)};
    for (const auto& [name, value] : headers) lines.push_back(line(name, value));
    const int32_t id = nghttp2_session_get_next_stream_id(session);
    nghttp2_data_provider provider{{.ptr = &bodies_[id]}, take};
    if (body) bodies_[id] = {*body, 0, ends};
    nghttp2_submit_request(session, nullptr, lines.data(), lines.size(), body ? &provider : nullptr, this);
    answers[id];
    return id;
  }
  // Sends and receives until `done`; false: the server has closed the connection.
  bool until(const std::function<bool()>& done) {
    while (!done()) {
      if (!send()) return done();
      char buffer[16384];
      const ssize_t n = ::read(fd_, buffer, sizeof buffer);
      if (n <= 0) return done();
      if (nghttp2_session_mem_recv(session, reinterpret_cast<uint8_t*>(buffer), static_cast<size_t>(n)) < 0)
        return done();
    }
    return send();
  }
  Answer& answer(int32_t id) {
    until([&] { return answers[id].ended; });
    return answers[id];
  }
  bool send() {
    const uint8_t* bytes = nullptr;
    for (ssize_t n; (n = nghttp2_session_mem_send(session, &bytes)) > 0;)
      if (::send(fd_, bytes, static_cast<size_t>(n), MSG_NOSIGNAL) != n) return false;
    return true;
  }
  int fd() const { return fd_; }

  nghttp2_session* session = nullptr;
  std::map<int32_t, Answer> answers{};
  bool said_goodbye = false;

 private:
  struct Body {
    std::string bytes{};
    size_t sent = 0;
    bool ends = true;
  };
  static nghttp2_nv line(std::string_view name, std::string_view value) {
    return {reinterpret_cast<uint8_t*>(const_cast<char*>(name.data())),
            reinterpret_cast<uint8_t*>(const_cast<char*>(value.data())), name.size(), value.size(), 0};
  }
  static Http2TestClient& self(void* p) { return *static_cast<Http2TestClient*>(p); }
  static int header(nghttp2_session*, const nghttp2_frame* f, const uint8_t* name, size_t name_size,
                    const uint8_t* value, size_t value_size, uint8_t, void* p) {
    Answer& a = self(p).answers[f->hd.stream_id];
    std::string n(reinterpret_cast<const char*>(name), name_size), v(reinterpret_cast<const char*>(value), value_size);
    if (n == ":status") a.status = std::stoi(v);
    else a.headers.add(n, v);
    return 0;
  }
  static int data(nghttp2_session*, uint8_t, int32_t id, const uint8_t* bytes, size_t size, void* p) {
    self(p).answers[id].body.append(reinterpret_cast<const char*>(bytes), size);
    return 0;
  }
  static int closed(nghttp2_session*, int32_t id, uint32_t error, void* p) {
    self(p).answers[id].ended = true;
    self(p).answers[id].error = error;
    return 0;
  }
  static int frame(nghttp2_session*, const nghttp2_frame* f, void* p) {
    if (f->hd.type == NGHTTP2_GOAWAY) self(p).said_goodbye = true;
    return 0;
  }
  static ssize_t take(nghttp2_session*, int32_t, uint8_t* to, size_t room, uint32_t* flags, nghttp2_data_source* source,
                      void*) {
    Body& body = *static_cast<Body*>(source->ptr);
    const size_t n = std::min(room, body.bytes.size() - body.sent);
    body.bytes.copy(reinterpret_cast<char*>(to), n, body.sent);
    body.sent += n;
    if (body.sent == body.bytes.size() && body.ends) *flags |= NGHTTP2_DATA_FLAG_EOF;
    else if (n == 0) return NGHTTP2_ERR_DEFERRED;
    return static_cast<ssize_t>(n);
  }

  const int fd_;
  std::map<int32_t, Body> bodies_{};
};

}  // namespace skerry::http
