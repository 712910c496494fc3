#include "delivery/render/channel.h"

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>

#include "delivery/render/objects.h"

namespace skerry::render {
namespace {

using Type = Json::value_t;

constexpr size_t kLongestError = 4096;

template <class Number>
void put_number(std::string& out, Number number) {
  out.append(reinterpret_cast<const char*>(&number), sizeof number);
}

void put_text(std::string& out, const std::string& text) {
  put_number(out, static_cast<uint32_t>(text.size()));
  out += text;
}

void put_value(std::string& out, const Json& value) {
  put_number(out, value.type());
  if (value.is_boolean()) put_number<uint8_t>(out, value.get<bool>());
  else if (value.is_number_unsigned()) put_number(out, value.get<uint64_t>());
  else if (value.is_number_integer()) put_number(out, value.get<int64_t>());
  else if (value.is_number_float()) put_number(out, value.get<double>());
  else if (value.is_string()) put_text(out, value.get_ref<const std::string&>());
  if (!value.is_structured()) return;
  put_number(out, static_cast<uint32_t>(value.size()));
  for (auto it = value.begin(); it != value.end(); ++it) {
    if (value.is_object()) put_text(out, it.key());
    put_value(out, *it);
  }
}

Error malformed_message() { return {Reason::kBadRequest, "a message is malformed"}; }
Error oversized_message() { return {Reason::kRequestEntityTooLarge, "a message is too large"}; }

struct MessageReader {
  std::string_view left;
  size_t& room;

  Status spend(size_t weight) {
    if (weight > room) return oversized_message();
    room -= weight;
    return {};
  }

  template <class Number>
  Result<Number> number() {
    Number out;
    if (left.size() < sizeof out) return malformed_message();
    std::memcpy(&out, left.data(), sizeof out);
    left.remove_prefix(sizeof out);
    return out;
  }

  Result<std::string> text() {
    const size_t size = TRY(number<uint32_t>());
    if (size > left.size()) return malformed_message();
    const std::string_view bytes = left.substr(0, size);
    left.remove_prefix(size);
    // Objects are kept as JSON, where a control character takes six bytes.
    TRY(spend(size + 5 * std::ranges::count_if(bytes, [](unsigned char c) { return c < ' ' && c != '\n'; })));
    return std::string(bytes);
  }

  Status value(Json& out, int depth) {
    if (depth > 2 * json::kMaxDepth) return malformed_message();
    TRY(spend(kWeightOfAValue));
    const Type type = TRY(number<Type>());
    if (type == Type::null) out = nullptr;
    else if (type == Type::boolean) out = TRY(number<uint8_t>()) != 0;
    else if (type == Type::number_unsigned) out = TRY(number<uint64_t>());
    else if (type == Type::number_integer) out = TRY(number<int64_t>());
    else if (type == Type::number_float) out = TRY(number<double>());
    else if (type == Type::string) out = TRY(text());
    else if (type == Type::array || type == Type::object) return members(out = Json(type), depth + 1);
    else return malformed_message();
    return {};
  }

  Status members(Json& out, int depth) {
    for (uint32_t count = TRY(number<uint32_t>()); count > 0; --count) {
      const std::string key = out.is_object() ? TRY(text()) : "";
      TRY(value(out.is_object() ? out[key] : out.emplace_back(), depth));
    }
    return {};
  }
};

}  // namespace

std::string encode_message(const Json& message) {
  std::string out;
  put_value(out, message);
  return out;
}

Result<Json> decode_message(std::string_view bytes, size_t& room) {
  MessageReader reader{bytes, room};
  Json message;
  TRY(reader.value(message, 0));
  if (!reader.left.empty()) return malformed_message();
  return message;
}

Status Channel::send(const Json& message) {
  std::string bytes = encode_message(message);
  auto size = static_cast<uint32_t>(bytes.size());
  TRY(transfer(POLLOUT, reinterpret_cast<char*>(&size), sizeof size));
  return transfer(POLLOUT, bytes.data(), size);
}

Result<Json> Channel::receive(size_t& room) {
  uint32_t size = 0;
  TRY(transfer(POLLIN, reinterpret_cast<char*>(&size), sizeof size));
  if (size > room) return oversized_message();  // no message weighs less than its bytes
  std::string bytes(size, '\0');
  TRY(transfer(POLLIN, bytes.data(), size));
  return decode_message(bytes, room);
}

Status Channel::transfer(short direction, char* bytes, size_t size) {
  while (size > 0) {
    if (wait_) TRY(wait_(direction));
    const ssize_t n = direction == POLLIN ? ::read(socket_, bytes, size) : ::send(socket_, bytes, size, MSG_NOSIGNAL);
    if (n < 0 && (errno == EINTR || errno == EAGAIN)) continue;
    if (n <= 0) return Error(Reason::kGone, "the other process has ended");
    bytes += n;
    size -= static_cast<size_t>(n);
  }
  return {};
}

Json error_message(const Error& error) {
  Json message;
  message["reason"] = reason_name(error.reason);
  message["error"] = error.message.substr(0, kLongestError);
  return message;
}

Error error_in(const Json& message) {
  return {reason_from_name(json::str(message, "reason")), json::str(message, "error").substr(0, kLongestError)};
}

}  // namespace skerry::render
