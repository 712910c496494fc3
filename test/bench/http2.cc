#include "../bench/http2.h"

#include <fcntl.h>

#include <cstdlib>
#include <stdexcept>
#include <string_view>

namespace skerry::bench {

Http2Connection::Http2Connection(const Target& target) : socket_(target, true), host_(target.host) {
  nghttp2_session_callbacks* c = nullptr;
  nghttp2_session_callbacks_new(&c);
  nghttp2_session_callbacks_set_on_header_callback(
      c, [](nghttp2_session*, const nghttp2_frame* frame, const uint8_t* name, size_t size, const uint8_t* value,
            size_t value_size, uint8_t, void* self) {
        if (std::string_view(reinterpret_cast<const char*>(name), size) == ":status")
          static_cast<Http2Connection*>(self)->answers_[frame->hd.stream_id].status =
              std::atoi(std::string(reinterpret_cast<const char*>(value), value_size).c_str());
        if (std::string_view(reinterpret_cast<const char*>(name), size) == "content-encoding")
          static_cast<Http2Connection*>(self)->answers_[frame->hd.stream_id].decoder =
              std::make_unique<http::GzipDecoder>();
        return 0;
      });
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(
      c, [](nghttp2_session*, uint8_t, int32_t id, const uint8_t* bytes, size_t size, void* self) {
        Answer& answer = static_cast<Http2Connection*>(self)->answers_[id];
        const std::string_view data(reinterpret_cast<const char*>(bytes), size);
        if (!answer.blocking && !answer.handlers.data) return 0;
        const auto take = [&](std::string_view plain) {
          if (answer.blocking) answer.body.append(plain);
          else if (answer.handlers.data && !answer.handlers.data(plain)) answer.handlers.data = nullptr;
          return Status();
        };
        return (answer.decoder ? answer.decoder->feed(data, take) : take(data)) ? 0 : int{NGHTTP2_ERR_CALLBACK_FAILURE};
      });
  nghttp2_session_callbacks_set_on_stream_close_callback(c, [](nghttp2_session*, int32_t id, uint32_t, void* self) {
    auto& answers = static_cast<Http2Connection*>(self)->answers_;
    Answer& answer = answers[id];
    answer.ended = true;
    if (answer.handlers.end) answer.handlers.end(answer.status);
    if (!answer.blocking) answers.erase(id);
    return 0;
  });
  nghttp2_session_client_new(&session_, c, this);
  nghttp2_session_callbacks_del(c);
  nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, nullptr, 0);
}

Http2Connection::~Http2Connection() { nghttp2_session_del(session_); }

Http2Connection::Answer& Http2Connection::ask(std::string_view method, const std::string& path, std::string body) {
  auto line = [](std::string_view name, std::string_view value) {
    return nghttp2_nv{reinterpret_cast<uint8_t*>(const_cast<char*>(name.data())),
                      reinterpret_cast<uint8_t*>(const_cast<char*>(value.data())), name.size(), value.size(), 0};
  };
  const nghttp2_nv head[] = {
      line(":method", method),
      line(":scheme", "https"),
      line(":authority", host_),
      line(":path", path),
      line("accept", "application/json"),
      line("accept-encoding", "gzip"),
      line("user-agent", "kubelet"),
      line("content-type", method == "PATCH" ? "application/merge-patch+json" : "application/json")};
  Answer& answer = answers_[static_cast<int32_t>(nghttp2_session_get_next_stream_id(session_))];
  answer.request = std::move(body);
  const nghttp2_data_provider provider{
      {.ptr = &answer},
      [](nghttp2_session*, int32_t, uint8_t* to, size_t room, uint32_t* flags, nghttp2_data_source* source, void*) {
        Answer& asked = *static_cast<Answer*>(source->ptr);
        const size_t n = asked.request.copy(reinterpret_cast<char*>(to), room, asked.sent);
        asked.sent += n;
        if (asked.sent == asked.request.size()) *flags |= NGHTTP2_DATA_FLAG_EOF;
        return static_cast<ssize_t>(n);
      }};
  nghttp2_submit_request(session_, nullptr, head, std::size(head), answer.request.empty() ? nullptr : &provider,
                         nullptr);
  return answer;
}

bool Http2Connection::would_block(int result) const {
  const int error = SSL_get_error(socket_.ssl, result);
  return error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE;
}

void Http2Connection::flush() {
  const uint8_t* frame = nullptr;
  for (ssize_t n; (n = nghttp2_session_mem_send(session_, &frame)) > 0;)
    out_.append(reinterpret_cast<const char*>(frame), static_cast<size_t>(n));
  if (out_.empty()) return;
  const int n = SSL_write(socket_.ssl, out_.data(), static_cast<int>(out_.size()));
  if (n > 0) out_ = std::string();
  else if (!would_block(n)) throw std::runtime_error("write failed");
}

size_t Http2Connection::read_once() {
  uint8_t in[16384];
  const int n = SSL_read(socket_.ssl, in, sizeof in);
  if (n <= 0 && would_block(n)) return 0;
  if (n <= 0 || nghttp2_session_mem_recv(session_, in, static_cast<size_t>(n)) < 0)
    throw std::runtime_error("connection closed");
  return static_cast<size_t>(n);
}

int Http2Connection::stop_blocking() {
  constexpr int32_t kWindow = 32 << 20;  // as libcurl's
  const nghttp2_settings_entry window{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, kWindow};
  nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, &window, 1);
  nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, 0, kWindow);
  SSL_set_mode(socket_.ssl, SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  fcntl(socket_.fd, F_SETFL, O_NONBLOCK);
  return socket_.fd;
}

void Http2Connection::send(const char* method, const std::string& path, std::string body, Handlers handlers) {
  Answer& answer = ask(method, path, std::move(body));
  answer.blocking = false;
  answer.handlers = std::move(handlers);
}

size_t Http2Connection::poll() {
  size_t bytes = 0;
  for (size_t n; (n = read_once()) > 0;) bytes += n;
  flush();
  return bytes;
}

int Http2Connection::request(const char* method, const std::string& path, const std::string& body) {
  Answer& answer = ask(method, path, body);
  while (!answer.ended) {
    flush();
    read_once();
  }
  answer.body = std::string();
  return answer.status;
}

int Http2Connection::start_watch(const std::string& path, std::string_view until) {
  Answer& answer = ask("GET", path, "");
  while (!answer.ended && (answer.status == 0 || answer.body.find(until) == std::string::npos)) {
    flush();
    read_once();
  }
  return answer.status;
}

}  // namespace skerry::bench
