// Whether the end of a response's body can be told from a connection that closed early.
#pragma once

#include "lib/http/headers.h"

namespace skerry::http {

// True for an HTTP/1 response whose body simply ends when the connection closes (RFC 9112, section 6.3). The client
// cannot detect that such a body was cut short, so a reader whose format has no end mark has to look for one itself.
inline bool is_close_delimited(const Headers& headers) {
  return !headers.has("Content-Length") && !headers.has("Transfer-Encoding");
}

}  // namespace skerry::http
