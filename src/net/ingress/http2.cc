#include "net/ingress/http2.h"

#include <cassert>

namespace skerry::ingress {
namespace {

constexpr uint32_t kMostStreams = 100;
constexpr int32_t kConnectionWindow = 4 << 20;  // it holds no memory: the windows of the streams do

Http2Session::Listener& listener_at(void* pointer) { return *static_cast<Http2Session::Listener*>(pointer); }
std::string_view text_at(const uint8_t* bytes, size_t size) { return {reinterpret_cast<const char*>(bytes), size}; }

// nghttp2 copies them, and writes names in lower case.
std::vector<nghttp2_nv> pairs_of(const http::Headers& fields) {
  const auto bytes = [](const std::string& text) { return reinterpret_cast<uint8_t*>(const_cast<char*>(text.data())); };
  std::vector<nghttp2_nv> pairs;
  for (const auto& [name, value] : fields)
    pairs.push_back({bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE});
  return pairs;
}

bool ends_stream(const nghttp2_frame* frame) {
  return (frame->hd.type == NGHTTP2_HEADERS || frame->hd.type == NGHTTP2_DATA) &&
         (frame->hd.flags & NGHTTP2_FLAG_END_STREAM);
}

int field_came(nghttp2_session*, const nghttp2_frame* frame, const uint8_t* name, size_t name_size,
               const uint8_t* value, size_t value_size, uint8_t, void* listener) {
  if (frame->hd.type != NGHTTP2_HEADERS || text_at(value, value_size).find_first_of("\r\n") != std::string_view::npos)
    return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
  listener_at(listener).on_field(frame->hd.stream_id, text_at(name, name_size), text_at(value, value_size));
  return 0;
}

int bytes_came(nghttp2_session* session, uint8_t, int32_t stream, const uint8_t* bytes, size_t size, void* listener) {
  nghttp2_session_consume_connection(session, size);  // one body that waits does not stop the others
  listener_at(listener).on_bytes(stream, text_at(bytes, size));
  return 0;
}

int frame_came(nghttp2_session*, const nghttp2_frame* frame, void* listener) {
  if (frame->hd.type == NGHTTP2_HEADERS) listener_at(listener).on_fields_end(frame->hd.stream_id);
  if (ends_stream(frame)) listener_at(listener).on_last(frame->hd.stream_id);
  return 0;
}

// Once all is answered, the rest of the request is of no use.
int answer_went(nghttp2_session* session, const nghttp2_frame* frame, void*) {
  if (ends_stream(frame) && nghttp2_session_get_stream_remote_close(session, frame->hd.stream_id) == 0)
    nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, frame->hd.stream_id, NGHTTP2_NO_ERROR);
  return 0;
}

int stream_closed(nghttp2_session*, int32_t stream, uint32_t error, void* listener) {
  listener_at(listener).on_stream_closed(stream, error);
  return 0;
}

ssize_t next_of_body(nghttp2_session* session, int32_t stream, uint8_t* to, size_t room, uint32_t* flags,
                     nghttp2_data_source* source, void*) {
  Http2Body& body = *static_cast<Http2Body*>(source->ptr);
  if (body.data.empty() && !body.whole) return NGHTTP2_ERR_DEFERRED;
  const size_t size = body.data.copy(reinterpret_cast<char*>(to), room);
  body.data.erase(0, size);
  if (body.data.empty() && body.whole) {
    *flags |= NGHTTP2_DATA_FLAG_EOF;
    const auto pairs = pairs_of(body.trailers);
    if (!pairs.empty() && nghttp2_submit_trailer(session, stream, pairs.data(), pairs.size()) == 0)
      *flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
  }
  return static_cast<ssize_t>(size);
}

}  // namespace

Http2Session::Http2Session(Listener& listener, bool server) {
  nghttp2_session_callbacks* callbacks = nullptr;
  nghttp2_option* options = nullptr;
  nghttp2_session_callbacks_new(&callbacks);
  nghttp2_option_new(&options);
  assert(callbacks && options);
  nghttp2_session_callbacks_set_on_header_callback(callbacks, field_came);
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, bytes_came);
  nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, frame_came);
  nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, stream_closed);
  if (server) nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, answer_went);
  nghttp2_option_set_no_auto_window_update(options, 1);
  nghttp2_option_set_no_closed_streams(options, 1);
  (server ? nghttp2_session_server_new2 : nghttp2_session_client_new2)(&session_, callbacks, &listener, options);
  nghttp2_option_del(options);
  nghttp2_session_callbacks_del(callbacks);
  assert(session_);
  const nghttp2_settings_entry setting{server ? NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS : NGHTTP2_SETTINGS_ENABLE_PUSH,
                                       server ? kMostStreams : 0};
  nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, &setting, 1);
  nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, 0, kConnectionWindow);
}

bool Http2Session::receive(std::string_view input) {
  return input.empty() ||
         nghttp2_session_mem_recv(session_, reinterpret_cast<const uint8_t*>(input.data()), input.size()) >= 0;
}

bool Http2Session::write_to(std::string& out) {
  while (out.size() < kBacklogBytes) {
    const uint8_t* bytes = nullptr;
    const ssize_t size = nghttp2_session_mem_send(session_, &bytes);
    if (size < 0) return false;
    if (size == 0) break;
    out += text_at(bytes, static_cast<size_t>(size));
  }
  return nghttp2_session_want_read(session_) || nghttp2_session_want_write(session_);
}

int32_t Http2Session::ask(const http::Headers& fields, Http2Body* body) {
  const auto pairs = pairs_of(fields);
  const nghttp2_data_provider provider{{.ptr = body}, next_of_body};
  return nghttp2_submit_request(session_, nullptr, pairs.data(), pairs.size(), body ? &provider : nullptr, nullptr);
}

void Http2Session::answer(int32_t stream, const http::Headers& fields, Http2Body* body) {
  const auto pairs = pairs_of(fields);
  const nghttp2_data_provider provider{{.ptr = body}, next_of_body};
  nghttp2_submit_response(session_, stream, pairs.data(), pairs.size(), body ? &provider : nullptr);
}

void Http2Session::widen_window(int32_t stream, size_t more_bytes) {
  nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, stream,
                                        NGHTTP2_INITIAL_WINDOW_SIZE + static_cast<int32_t>(more_bytes));
}

void Http2Session::go_on(int32_t stream) {
  const http::Headers fields{{":status", "100"}};
  nghttp2_submit_headers(session_, NGHTTP2_FLAG_NONE, stream, nullptr, pairs_of(fields).data(), 1, nullptr);
}

}  // namespace skerry::ingress
