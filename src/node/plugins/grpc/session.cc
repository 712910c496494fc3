#include "node/plugins/grpc/session.h"

#include <algorithm>

#include "lib/base/strings.h"

namespace skerry::grpc {
namespace {

constexpr size_t kPrefixBytes = 5;  // whether it is compressed, and its length
constexpr size_t kLongestDescription = 2048, kMostOutput = 64 << 10;
constexpr uint32_t kMostStreams = 8;

std::unique_ptr<http::Http2Buffer> body_with(std::string_view message) {
  auto body = std::make_unique<http::Http2Buffer>();
  body->data = std::string(1, '\0');
  for (int shift = 24; shift >= 0; shift -= 8) body->data += static_cast<char>(message.size() >> shift);
  body->data += message;
  body->whole = true;
  return body;
}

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

Session::Call* Session::call_of(int32_t stream) {
  const auto it = calls_.find(stream);
  return it == calls_.end() ? nullptr : &it->second;
}

bool Session::on_headers_begin(int32_t stream, bool opens_stream) {
  if (opens_stream) calls_.try_emplace(stream);
  return true;
}

bool Session::on_header(int32_t stream, std::string_view name, std::string_view value) {
  Call* call = call_of(stream);
  if (!call) return true;
  if (name == ":path") call->path = value;
  if (name == "grpc-status") call->code = parse_code(value);
  if (name == "grpc-message")
    call->description = url_decode(value).value_or(std::string(value)).substr(0, kLongestDescription);
  return true;
}

void Session::on_data(int32_t stream, std::string_view data) {
  session_.consume(stream, data.size());
  if (Call* call = call_of(stream)) call->unread += data;
}

void Session::on_end_of_stream(int32_t stream) {
  if (Call* call = call_of(stream)) call->ended = true;
}

void Session::on_stream_closed(int32_t stream, http::Http2Error /*error*/) {
  unsent_.erase(stream);
  if (side_ == Side::kServer) calls_.erase(stream);
  else on_end_of_stream(stream);
}

// Clients in Go name the socket's path as :authority, which HTTP forbids. So messages are not validated.
Session::Session(Side side, size_t most_unread)
    : side_(side),
      most_unread_(most_unread),
      session_(*this, {.is_server = side == Side::kServer, .max_streams = kMostStreams, .validates_messages = false}) {}

Status Session::feed(std::string_view bytes) {
  if (const auto failure = session_.receive(bytes)) return error(Code::kUnavailable, std::string(*failure));
  size_t unread = 0;
  for (auto& [stream, call] : calls_) unread += call.unread.size();
  if (unread > most_unread_) return error(Code::kResourceExhausted, "received message larger than max");
  return {};
}

// For a peer that does not read, frames stay with nghttp2, which bounds them.
std::string& Session::output() {
  session_.write_to(output_, kMostOutput);
  return output_;
}

Session::Call& Session::ask(std::string_view authority, std::string_view path, std::string_view message,
                            std::optional<milliseconds> timeout) {
  constexpr milliseconds kLongest(99'999'999);  // eight digits
  const std::string time = timeout ? std::to_string(std::min(*timeout, kLongest).count()) + "m" : "";
  std::vector<http::Http2Field> headers = {{":method", "POST"},
                                           {":scheme", "http"},
                                           {":path", path},
                                           {":authority", authority},
                                           {"content-type", "application/grpc"},
                                           {"te", "trailers"},
                                           {"grpc-timeout", time}};
  if (!timeout) headers.pop_back();
  auto body = body_with(message);
  const int32_t stream = session_.request(headers, body.get());
  unsent_[stream] = std::move(body);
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
  constexpr http::Http2Field kHeaders[] = {{":status", "200"}, {"content-type", "application/grpc"}};
  http::Http2Buffer& body = *unsent_.try_emplace(stream, body_with(message)).first->second;
  body.trailers = {{"grpc-status", "0"}};
  session_.respond(stream, kHeaders, &body);
}

void Session::refuse(int32_t stream, Code code, std::string_view description) {
  const std::string number = std::to_string(static_cast<int>(code)),
                    text = url_encode(description.substr(0, kLongestDescription));
  const http::Http2Field headers[] = {
      {":status", "200"}, {"content-type", "application/grpc"}, {"grpc-status", number}, {"grpc-message", text}};
  session_.respond(stream, headers, nullptr);
}

}  // namespace skerry::grpc
