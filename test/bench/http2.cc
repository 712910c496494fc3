#include "../bench/http2.h"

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
        return 0;
      });
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(
      c, [](nghttp2_session*, uint8_t, int32_t id, const uint8_t* bytes, size_t size, void* self) {
        static_cast<Http2Connection*>(self)->answers_[id].body.append(reinterpret_cast<const char*>(bytes), size);
        return 0;
      });
  nghttp2_session_callbacks_set_on_stream_close_callback(c, [](nghttp2_session*, int32_t id, uint32_t, void* self) {
    static_cast<Http2Connection*>(self)->answers_[id].ended = true;
    return 0;
  });
  nghttp2_session_client_new(&session_, c, this);
  nghttp2_session_callbacks_del(c);
  nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, nullptr, 0);
}

Http2Connection::~Http2Connection() { nghttp2_session_del(session_); }

Http2Connection::Answer& Http2Connection::ask(std::string_view method, const std::string& path, std::string_view body) {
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
      line("user-agent", "kubelet"),
      line("content-type", method == "PATCH" ? "application/merge-patch+json" : "application/json")};
  Answer& answer = answers_[static_cast<int32_t>(nghttp2_session_get_next_stream_id(session_))];
  answer.unsent = body;
  const nghttp2_data_provider provider{
      {.ptr = &answer.unsent},
      [](nghttp2_session*, int32_t, uint8_t* to, size_t room, uint32_t* flags, nghttp2_data_source* source, void*) {
        auto& unsent = *static_cast<std::string_view*>(source->ptr);
        const size_t n = unsent.copy(reinterpret_cast<char*>(to), room);
        unsent.remove_prefix(n);
        if (unsent.empty()) *flags |= NGHTTP2_DATA_FLAG_EOF;
        return static_cast<ssize_t>(n);
      }};
  nghttp2_submit_request(session_, nullptr, head, std::size(head), body.empty() ? nullptr : &provider, nullptr);
  return answer;
}

void Http2Connection::exchange() {
  std::string out;
  const uint8_t* frame = nullptr;
  for (ssize_t n; (n = nghttp2_session_mem_send(session_, &frame)) > 0;)
    out.append(reinterpret_cast<const char*>(frame), static_cast<size_t>(n));
  if (!out.empty() && SSL_write(socket_.ssl, out.data(), static_cast<int>(out.size())) <= 0)
    throw std::runtime_error("write failed");
  uint8_t in[16384];
  const int n = SSL_read(socket_.ssl, in, sizeof in);
  if (n <= 0 || nghttp2_session_mem_recv(session_, in, static_cast<size_t>(n)) < 0)
    throw std::runtime_error("connection closed");
}

int Http2Connection::request(const char* method, const std::string& path, const std::string& body) {
  Answer& answer = ask(method, path, body);
  while (!answer.ended) exchange();
  answer.body = std::string();
  return answer.status;
}

int Http2Connection::start_watch(const std::string& path, std::string_view until) {
  Answer& answer = ask("GET", path, "");
  while (!answer.ended && (answer.status == 0 || answer.body.find(until) == std::string::npos)) exchange();
  return answer.status;
}

}  // namespace skerry::bench
