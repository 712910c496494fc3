#include "lib/http/http1_head.h"

#include <utility>

namespace skerry::http {

std::string format_request_head(std::string_view method, std::string_view target, std::string_view host,
                                const Headers& headers) {
  std::string head(method);
  head.append(" ").append(target).append(" HTTP/1.1\r\nHost: ").append(host);
  for (const auto& [name, value] : headers) head.append("\r\n").append(name).append(": ").append(value);
  head += kHeadTerminator;
  return head;
}

Result<std::optional<ResponseHead>> take_response_head(std::string& input) {
  const size_t end = input.find(kHeadTerminator);
  if (end == std::string::npos) return std::optional<ResponseHead>();
  const size_t size = end + kHeadTerminator.size();
  ResponseHead head = TRY(parse_response_head(std::string_view(input).substr(0, size)));
  input.erase(0, size);
  return std::optional(std::move(head));
}

}  // namespace skerry::http
