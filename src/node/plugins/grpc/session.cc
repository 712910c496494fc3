#include "node/plugins/grpc/session.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <new>

#include "lib/base/strings.h"

namespace skerry::grpc {
namespace {

constexpr size_t kPrefixBytes = 5;  // whether it is compressed, and its length
constexpr size_t kLongestDescription = 2048, kMostOutput = 64 << 10;
constexpr uint32_t kMostStreams = 8;

std::string with_prefix(std::string_view message) {
  std::string out(1, '\0');
  for (int shift = 24; shift >= 0; shift -= 8) out += static_cast<char>(message.size() >> shift);
  return out.append(message);
}

nghttp2_nv header(std::string_view name, std::string_view value) {
  auto bytes = [](std::string_view text) { return reinterpret_cast<uint8_t*>(const_cast<char*>(text.data())); };
  return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

std::string_view as_text(const uint8_t* bytes, size_t size) { return {reinterpret_cast<const char*>(bytes), size}; }

Code parse_code(std::string_view text) {
  const int64_t number = parse_int(text).value_or(-1);
  return number < 0 || number > static_cast<int>(Code::kUnauthenticated) ? Code::kUnknown : static_cast<Code>(number);
}

}  // namespace

Result<std::optional<std::string>> Session::Call::take_message() {
  if (unread.size() < kPrefixBytes) return std::nullopt;
  if (unread[0] != 0) return error(Code::kInternal, "a message is compressed");
  size_t size = 0;
  for (size_t i = 1; i < kPrefixBytes; ++i) size = size << 8 | static_cast<uint8_t>(unread[i]);
  if (size > unread.size() - kPrefixBytes) return std::nullopt;
  std::string message = unread.substr(kPrefixBytes, size);
  unread.erase(0, kPrefixBytes + size);
  return message;
}

Status Session::Call::outcome() const {
  if (!code) return error(Code::kUnavailable, "the call ended without a status");
  if (*code != Code::kOk) return error(*code, description);
  if (!unread.empty()) return error(Code::kInternal, "the call ended within a message");
  return {};
}

struct Session::Callbacks {
  static Session& self(void* user) { return *static_cast<Session*>(user); }
  static Call* call_of(void* user, int32_t stream) {
    const auto it = self(user).calls_.find(stream);
    return it == self(user).calls_.end() ? nullptr : &it->second;
  }

  static int on_begin(nghttp2_session*, const nghttp2_frame* frame, void* user) {
    if (frame->hd.type == NGHTTP2_HEADERS && frame->headers.cat == NGHTTP2_HCAT_REQUEST)
      self(user).calls_.try_emplace(frame->hd.stream_id);
    return 0;
  }

  static int on_header(nghttp2_session*, const nghttp2_frame* frame, const uint8_t* name_bytes, size_t name_size,
                       const uint8_t* value_bytes, size_t value_size, uint8_t, void* user) {
    Call* call = call_of(user, frame->hd.stream_id);
    if (!call) return 0;
    const std::string_view name = as_text(name_bytes, name_size), value = as_text(value_bytes, value_size);
    if (name == ":path") call->path = value;
    if (name == "grpc-status") call->code = parse_code(value);
    if (name == "grpc-message")
      call->description = url_decode(value).value_or(std::string(value)).substr(0, kLongestDescription);
    return 0;
  }

  static int on_data(nghttp2_session*, uint8_t, int32_t stream, const uint8_t* bytes, size_t size, void* user) {
    if (Call* call = call_of(user, stream)) call->unread += as_text(bytes, size);
    return 0;
  }

  static int on_frame(nghttp2_session*, const nghttp2_frame* frame, void* user) {
    const bool last = (frame->hd.type == NGHTTP2_HEADERS || frame->hd.type == NGHTTP2_DATA) &&
                      (frame->hd.flags & NGHTTP2_FLAG_END_STREAM);
    if (Call* call = call_of(user, frame->hd.stream_id); call && last) call->ended = true;
    return 0;
  }

  static int on_close(nghttp2_session*, int32_t stream, uint32_t, void* user) {
    self(user).unsent_.erase(stream);
    if (self(user).side_ == Side::kServer) self(user).calls_.erase(stream);
    else if (Call* call = call_of(user, stream)) call->ended = true;
    return 0;
  }

  static ssize_t give_body(nghttp2_session* session, int32_t stream, uint8_t* buffer, size_t room, uint32_t* flags,
                           nghttp2_data_source*, void* user) {
    std::string& unsent = self(user).unsent_[stream];
    const size_t size = unsent.copy(reinterpret_cast<char*>(buffer), room);
    unsent.erase(0, size);
    if (unsent.empty()) *flags |= NGHTTP2_DATA_FLAG_EOF;
    if (unsent.empty() && self(user).side_ == Side::kServer) {
      *flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
      const nghttp2_nv status = header("grpc-status", "0");
      nghttp2_submit_trailer(session, stream, &status, 1);
    }
    return static_cast<ssize_t>(size);
  }
  static constexpr nghttp2_data_provider kBody{{}, give_body};
};

Session::Session(Side side, size_t most_unread) : side_(side), most_unread_(most_unread) {
  nghttp2_session_callbacks* callbacks = nullptr;
  nghttp2_option* option = nullptr;
  if (nghttp2_session_callbacks_new(&callbacks) != 0 || nghttp2_option_new(&option) != 0) throw std::bad_alloc();
  nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, Callbacks::on_begin);
  nghttp2_session_callbacks_set_on_header_callback(callbacks, Callbacks::on_header);
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, Callbacks::on_data);
  nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, Callbacks::on_frame);
  nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, Callbacks::on_close);
  // Clients in Go name the socket's path as :authority, which HTTP forbids.
  nghttp2_option_set_no_http_messaging(option, 1);
  const auto make = side == Side::kClient ? nghttp2_session_client_new2 : nghttp2_session_server_new2;
  const int failed = make(&session_, callbacks, this, option);
  nghttp2_session_callbacks_del(callbacks);
  nghttp2_option_del(option);
  if (failed) throw std::bad_alloc();
  const auto setting = side == Side::kClient
                           ? nghttp2_settings_entry{NGHTTP2_SETTINGS_ENABLE_PUSH, 0}
                           : nghttp2_settings_entry{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, kMostStreams};
  nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, &setting, 1);
}

Session::~Session() { nghttp2_session_del(session_); }

Status Session::feed(std::string_view bytes) {
  const ssize_t read = nghttp2_session_mem_recv(session_, reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size());
  if (read < 0) return error(Code::kUnavailable, nghttp2_strerror(static_cast<int>(read)));
  size_t unread = 0;
  for (auto& [stream, call] : calls_) unread += call.unread.size();
  if (unread > most_unread_) return error(Code::kResourceExhausted, "received message larger than max");
  return {};
}

// For a peer that does not read, frames stay with nghttp2, which bounds them.
std::string& Session::output() {
  while (output_.size() < kMostOutput) {
    const uint8_t* bytes = nullptr;
    const ssize_t size = nghttp2_session_mem_send(session_, &bytes);
    if (size <= 0) break;
    output_ += as_text(bytes, static_cast<size_t>(size));
  }
  return output_;
}

Session::Call& Session::ask(std::string_view authority, std::string_view path, std::string_view message,
                            std::optional<milliseconds> timeout) {
  constexpr milliseconds kLongest(99'999'999);  // eight digits
  const std::string time = timeout ? std::to_string(std::min(*timeout, kLongest).count()) + "m" : "";
  std::vector<nghttp2_nv> headers = {header(":method", "POST"),
                                     header(":scheme", "http"),
                                     header(":path", path),
                                     header(":authority", authority),
                                     header("content-type", "application/grpc"),
                                     header("te", "trailers")};
  if (timeout) headers.push_back(header("grpc-timeout", time));
  const int32_t stream =
      nghttp2_submit_request(session_, nullptr, headers.data(), headers.size(), &Callbacks::kBody, nullptr);
  unsent_[stream] = with_prefix(message);
  calls_[stream].ended = stream < 0;
  return calls_[stream];
}

std::optional<std::pair<int32_t, Session::Call>> Session::take_request() {
  const auto it = std::find_if(calls_.begin(), calls_.end(), [](auto& entry) { return entry.second.ended; });
  if (it == calls_.end()) return std::nullopt;
  auto taken = calls_.extract(it);
  return std::pair(taken.key(), std::move(taken.mapped()));
}

void Session::answer(int32_t stream, std::string_view message) {
  const nghttp2_nv headers[] = {header(":status", "200"), header("content-type", "application/grpc")};
  unsent_[stream] = with_prefix(message);
  nghttp2_submit_response(session_, stream, headers, std::size(headers), &Callbacks::kBody);
}

void Session::refuse(int32_t stream, Code code, std::string_view description) {
  const std::string number = std::to_string(static_cast<int>(code)),
                    text = url_encode(description.substr(0, kLongestDescription));
  const nghttp2_nv headers[] = {header(":status", "200"), header("content-type", "application/grpc"),
                                header("grpc-status", number), header("grpc-message", text)};
  nghttp2_submit_response(session_, stream, headers, std::size(headers), nullptr);
}

}  // namespace skerry::grpc
