// The client's side of HTTP/1.1 message heads, without I/O. Code on an event loop uses these functions directly; code
// that may block uses BlockingConnection.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "lib/base/result.h"
#include "lib/http/headers.h"
#include "lib/http/parser.h"

namespace skerry::http {

inline constexpr std::string_view kHeadTerminator = "\r\n\r\n";

// Returns the request line, Host, `headers` in their order, and the empty line. Nothing is escaped or validated.
std::string format_request_head(std::string_view method, std::string_view target, std::string_view host,
                                const Headers& headers);

// Removes a response head from the start of `input` and parses it. While the head is incomplete, returns nullopt and
// leaves `input` unchanged; the caller limits how far it may grow. A malformed head is a BadRequest error.
Result<std::optional<ResponseHead>> take_response_head(std::string& input);

// Whether another head follows this one, as after 100 Continue.
inline bool is_interim_response(const ResponseHead& head) { return head.status < 200 && head.status != 101; }

}  // namespace skerry::http
