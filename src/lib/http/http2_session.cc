#include "lib/http/http2_session.h"

#include <nghttp2/nghttp2.h>

#include <memory>
#include <new>

#include "lib/base/byte_search.h"

namespace skerry::http {
namespace {

std::string_view text_of_bytes(const uint8_t* bytes, size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

// RFC 9113 forbids spaces and tabs around a value, but Go sends and accepts them. They are no part of the value in
// HTTP/1.1, so they are removed in both directions: listeners see the same in both versions, and strict peers accept
// it.
std::string_view without_padding(std::string_view value) {
  while (value.starts_with(' ') || value.starts_with('\t')) value.remove_prefix(1);
  while (value.ends_with(' ') || value.ends_with('\t')) value.remove_suffix(1);
  return value;
}

std::vector<nghttp2_nv> name_value_pairs(std::span<const Http2Field> fields) {
  const auto bytes = [](std::string_view text) { return reinterpret_cast<uint8_t*>(const_cast<char*>(text.data())); };
  std::vector<nghttp2_nv> pairs;
  pairs.reserve(fields.size());
  for (const auto& [name, padded, is_indexed] : fields) {
    const std::string_view value = without_padding(padded);
    pairs.push_back({bytes(name), bytes(value), name.size(), value.size(),
                     static_cast<uint8_t>(is_indexed ? NGHTTP2_NV_FLAG_NONE : NGHTTP2_NV_FLAG_NO_INDEX)});
  }
  return pairs;
}

bool ends_stream(const nghttp2_frame& frame) {
  return (frame.hd.type == NGHTTP2_HEADERS || frame.hd.type == NGHTTP2_DATA) &&
         (frame.hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
}

auto library_options(const Http2Session::Options& options) {
  nghttp2_option* made = nullptr;
  if (nghttp2_option_new(&made) != 0) throw std::bad_alloc();
  nghttp2_option_set_no_auto_window_update(made, 1);
  nghttp2_option_set_no_closed_streams(made, 1);
  nghttp2_option_set_no_http_messaging(made, options.validates_messages ? 0 : 1);
  nghttp2_option_set_no_rfc9113_leading_and_trailing_ws_validation(made, 1);
  nghttp2_option_set_max_deflate_dynamic_table_size(made, options.header_table_bytes);
  if (!options.limits_resets) nghttp2_option_set_stream_reset_rate_limit(made, UINT64_MAX, 0);
  return std::unique_ptr<nghttp2_option, void (*)(nghttp2_option*)>(made, nghttp2_option_del);
}

std::vector<nghttp2_settings_entry> initial_settings(const Http2Session::Options& options) {
  std::vector<nghttp2_settings_entry> settings;
  if (options.is_server) settings.push_back({NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, options.max_streams});
  else settings.push_back({NGHTTP2_SETTINGS_ENABLE_PUSH, 0});
  if (options.max_header_list_bytes > 0)
    settings.push_back({NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, options.max_header_list_bytes});
  if (options.round_robin) settings.push_back({NGHTTP2_SETTINGS_NO_RFC7540_PRIORITIES, 1});
  return settings;
}

}  // namespace

std::vector<Http2Field> http2_fields(const Headers& headers) {
  std::vector<Http2Field> fields;
  fields.reserve(headers.size());
  for (const auto& [name, value] : headers) fields.push_back({name, value});
  return fields;
}

Http2Body::Piece Http2Buffer::take(std::span<char> into) {
  const size_t bytes = data.copy(into.data(), into.size());
  data.erase(0, bytes);
  return {bytes, data.empty() && whole, &trailers};
}

struct Http2Session::Callbacks {
  static Http2Session& self(void* user) { return *static_cast<Http2Session*>(user); }

  static int headers_begin(nghttp2_session* session, const nghttp2_frame* frame, void* user) {
    const bool opens_stream = frame->hd.type == NGHTTP2_HEADERS && frame->headers.cat == NGHTTP2_HCAT_REQUEST;
    if (!self(user).listener_.on_headers_begin(frame->hd.stream_id, opens_stream))
      return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    constexpr nghttp2_extpri kIncremental{NGHTTP2_EXTPRI_DEFAULT_URGENCY, 1};
    if (opens_stream && self(user).round_robin_)
      nghttp2_session_change_extpri_stream_priority(session, frame->hd.stream_id, &kIncremental, 1);
    return 0;
  }

  static int header(nghttp2_session* /*session*/, const nghttp2_frame* frame, const uint8_t* name, size_t name_size,
                    const uint8_t* value_bytes, size_t value_size, uint8_t /*flags*/, void* user) {
    const std::string_view value = without_padding(text_of_bytes(value_bytes, value_size));
    // A proxy may write the value as HTTP/1.1.
    const auto breaks_line = [](auto c) { return (c == '\r') | (c == '\n'); };
    const bool is_accepted = frame->hd.type == NGHTTP2_HEADERS &&
                             find_byte(value.begin(), value.end(), breaks_line) == value.end() &&
                             self(user).listener_.on_header(frame->hd.stream_id, text_of_bytes(name, name_size), value);
    return is_accepted ? 0 : NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
  }

  static int data(nghttp2_session* session, uint8_t /*flags*/, int32_t stream, const uint8_t* bytes, size_t size,
                  void* user) {
    nghttp2_session_consume_connection(session, size);  // One body that waits does not stop the others.
    self(user).listener_.on_data(stream, text_of_bytes(bytes, size));
    return 0;
  }

  static int frame_received(nghttp2_session* /*session*/, const nghttp2_frame* frame, void* user) {
    Listener& listener = self(user).listener_;
    if (frame->hd.type == NGHTTP2_RST_STREAM) listener.on_reset();
    if (frame->hd.type == NGHTTP2_HEADERS) listener.on_headers_end(frame->hd.stream_id);
    if (ends_stream(*frame)) listener.on_end_of_stream(frame->hd.stream_id);
    return 0;
  }

  // After a complete response, the client need not send the rest of its request.
  static int frame_sent(nghttp2_session* session, const nghttp2_frame* frame, void* user) {
    if (self(user).is_server_ && ends_stream(*frame) &&
        nghttp2_session_get_stream_remote_close(session, frame->hd.stream_id) == 0)
      self(user).reset(frame->hd.stream_id, Http2Error::kNone);
    return 0;
  }

  static int stream_closed(nghttp2_session* /*session*/, int32_t stream, uint32_t error, void* user) {
    self(user).listener_.on_stream_closed(stream, static_cast<Http2Error>(error));
    return 0;
  }

  static ssize_t take_body(nghttp2_session* session, int32_t stream, uint8_t* into, size_t size, uint32_t* flags,
                           nghttp2_data_source* source, void* /*user*/) {
    const Http2Body::Piece piece = static_cast<Http2Body*>(source->ptr)->take({reinterpret_cast<char*>(into), size});
    if (piece.bytes == 0 && !piece.is_last) return NGHTTP2_ERR_DEFERRED;
    if (piece.is_last) *flags |= NGHTTP2_DATA_FLAG_EOF;
    if (piece.is_last && piece.trailers != nullptr && piece.trailers->size() > 0) {
      const auto pairs = name_value_pairs(http2_fields(*piece.trailers));
      if (nghttp2_submit_trailer(session, stream, pairs.data(), pairs.size()) == 0)
        *flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
    }
    return static_cast<ssize_t>(piece.bytes);
  }

  static auto all() {
    nghttp2_session_callbacks* made = nullptr;
    if (nghttp2_session_callbacks_new(&made) != 0) throw std::bad_alloc();
    nghttp2_session_callbacks_set_on_begin_headers_callback(made, headers_begin);
    nghttp2_session_callbacks_set_on_header_callback(made, header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(made, data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(made, frame_received);
    nghttp2_session_callbacks_set_on_frame_send_callback(made, frame_sent);
    nghttp2_session_callbacks_set_on_stream_close_callback(made, stream_closed);
    using Owner = std::unique_ptr<nghttp2_session_callbacks, void (*)(nghttp2_session_callbacks*)>;
    return Owner(made, nghttp2_session_callbacks_del);
  }
};

Http2Session::Http2Session(Listener& listener, const Options& options)
    : listener_(listener), is_server_(options.is_server), round_robin_(options.round_robin) {
  const auto settings = initial_settings(options);
  const auto create = is_server_ ? nghttp2_session_server_new2 : nghttp2_session_client_new2;
  if (create(&session_, Callbacks::all().get(), this, library_options(options).get()) != 0) throw std::bad_alloc();
  nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, settings.data(), settings.size());
  set_window(0, options.connection_window);
}

Http2Session::~Http2Session() { nghttp2_session_del(session_); }

std::optional<std::string_view> Http2Session::receive(std::string_view input) {
  if (input.empty()) return std::nullopt;
  const ssize_t read = nghttp2_session_mem_recv(session_, reinterpret_cast<const uint8_t*>(input.data()), input.size());
  if (read >= 0) return std::nullopt;
  return nghttp2_strerror(static_cast<int>(read));
}

std::optional<std::string_view> Http2Session::next_frame() {
  const uint8_t* bytes = nullptr;
  const ssize_t size = nghttp2_session_mem_send(session_, &bytes);
  if (size < 0) return std::nullopt;
  return text_of_bytes(bytes, static_cast<size_t>(size));
}

bool Http2Session::write_to(std::string& out, size_t limit) {
  while (out.size() < limit) {
    const auto frame = next_frame();
    if (!frame) return false;
    if (frame->empty()) break;
    out += *frame;
  }
  return wants_read() || wants_write();
}

bool Http2Session::wants_read() const { return nghttp2_session_want_read(session_) != 0; }
bool Http2Session::wants_write() const { return nghttp2_session_want_write(session_) != 0; }
size_t Http2Session::queued_frames() const { return nghttp2_session_get_outbound_queue_size(session_); }
bool Http2Session::is_send_window_closed() const { return nghttp2_session_get_remote_window_size(session_) <= 0; }
bool Http2Session::may_request() const { return nghttp2_session_check_request_allowed(session_) != 0; }

int32_t Http2Session::request(std::span<const Http2Field> fields, Http2Body* body) {
  const auto pairs = name_value_pairs(fields);
  const nghttp2_data_provider provider{{.ptr = body}, Callbacks::take_body};
  return nghttp2_submit_request(session_, nullptr, pairs.data(), pairs.size(), body ? &provider : nullptr, nullptr);
}

bool Http2Session::respond(int32_t stream, std::span<const Http2Field> fields, Http2Body* body) {
  const auto pairs = name_value_pairs(fields);
  const nghttp2_data_provider provider{{.ptr = body}, Callbacks::take_body};
  return nghttp2_submit_response(session_, stream, pairs.data(), pairs.size(), body ? &provider : nullptr) == 0;
}

void Http2Session::send_continue(int32_t stream) {
  constexpr Http2Field kStatus[] = {{":status", "100"}};
  nghttp2_submit_headers(session_, NGHTTP2_FLAG_NONE, stream, nullptr, name_value_pairs(kStatus).data(), 1, nullptr);
}

void Http2Session::resume(int32_t stream) { nghttp2_session_resume_data(session_, stream); }
void Http2Session::consume(int32_t stream, size_t bytes) { nghttp2_session_consume_stream(session_, stream, bytes); }

void Http2Session::set_window(int32_t stream, int32_t bytes) {
  nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, stream, bytes);
}

void Http2Session::reset(int32_t stream, Http2Error error) {
  nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, stream, static_cast<uint32_t>(error));
}

void Http2Session::announce_shutdown() { nghttp2_submit_shutdown_notice(session_); }

void Http2Session::refuse_new_streams(Http2Error error) {
  nghttp2_submit_goaway(session_, NGHTTP2_FLAG_NONE, nghttp2_session_get_last_proc_stream_id(session_),
                        static_cast<uint32_t>(error), nullptr, 0);
}

void Http2Session::terminate(Http2Error error) {
  nghttp2_session_terminate_session(session_, static_cast<uint32_t>(error));
}

}  // namespace skerry::http
