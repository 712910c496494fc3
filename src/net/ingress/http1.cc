#include "net/ingress/http1.h"

#include <charconv>

#include "lib/base/strings.h"

namespace skerry::ingress {

Result<std::string_view> whole_head(std::string_view input, size_t& searched) {
  const std::string_view text = input.substr(0, kMostHeadBytes);
  for (size_t at = text.find('\n', searched); at != text.npos; at = text.find('\n', at + 1)) {
    const std::string_view head = text.substr(0, at + 1);
    if (head.ends_with("\n\r\n") || head.ends_with("\n\n")) return searched = 0, head;
  }
  searched = input.size();
  if (searched >= kMostHeadBytes) return Error(Reason::kBadRequest, "the HTTP headers are too large");
  return std::string_view();
}

Result<std::string_view> BodyReader::take(std::string_view& input, std::string& room) {
  if (!left_) {
    input.remove_prefix(TRY(chunks_.feed(input, room, SIZE_MAX)));
    return std::string_view(room);
  }
  const std::string_view data = input.substr(0, static_cast<size_t>(std::min<uint64_t>(*left_, input.size())));
  input.remove_prefix(data.size());
  if (!until_closed()) *left_ -= data.size();
  return data;
}

Result<BodyReader> body_of(Answer& answer, std::string_view method) {
  bool chunked = false, clear = true;
  for (const auto& [name, value] : answer.headers) {
    if (is_named(name, "Transfer-Encoding")) {
      clear = clear && !std::exchange(chunked, true) && is_named(value, "chunked");
    } else if (is_named(name, "Content-Length")) {
      const int64_t length = parse_int(value).value_or(-1);
      clear = clear && length >= 0 && answer.length.value_or(length) == static_cast<uint64_t>(length);
      answer.length = length;
    }
  }
  if (!clear || (chunked && answer.length)) return Error(Reason::kBadRequest, "the response's length is ambiguous");
  if (answer.status == 101 || answer.status == 204) answer.length.reset();
  if (!has_body(method, answer.status)) return BodyReader(0);
  if (chunked && answer.status != 101) return BodyReader(std::nullopt);
  return BodyReader(answer.length.value_or(BodyReader::kUntilClosed));
}

void add_chunk(std::string& out, std::string_view data) {
  char size[16];
  out.append(size, std::to_chars(size, std::end(size), data.size(), 16).ptr).append("\r\n").append(data).append("\r\n");
}

}  // namespace skerry::ingress
