// Deviations from HTTP/1.1 that nginx or Traefik accept, turned into the standard form. Pure.
//
// The strict parser is asked first. A connection on which a message needed one of these carries no further message, so
// a peer that reads the message differently cannot smuggle another one behind it.
#pragma once

#include "lib/http/parser.h"

namespace skerry::ingress {

// As http::parse_request_head. It also accepts lines that end in LF alone and extra spaces in the request line, and
// drops headers whose names have punctuation, unless the body is chunked or `rest` holds more than the body.
Result<http::HeadInfo> parse_client_head(std::string_view head, std::string_view rest, http::Request& request);

// As http::parse_response_head. It also accepts LF alone, any version, extra spaces and folded lines, and drops lines
// that are not headers. Such a head is reported as HTTP/1.0, whose connections are not reused.
Result<http::ResponseHead> parse_pod_head(std::string_view head);

// Reduces a response's repeated, redundant or invalid Transfer-Encoding and Content-Length to what they mean. Two
// different lengths stay. A length beside chunked encoding is removed only if `chunks_override_length`.
void repair_framing(http::Headers& headers, bool chunks_override_length);

// Resolves the segments "." and ".." in the request's path, if they are not escaped. Returns whether it had any.
bool resolve_dot_segments(http::Request& request);

}  // namespace skerry::ingress
