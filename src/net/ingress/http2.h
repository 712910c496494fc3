// The settings of HTTP/2 on both sides of the proxy.
#pragma once

#include "lib/http/http2_session.h"

namespace skerry::ingress {

// The connection's window holds no memory: the windows of the streams do.
constexpr http::Http2Session::Options http2_options(bool is_server) {
  return {.is_server = is_server, .max_streams = 100, .connection_window = 4 << 20};
}

}  // namespace skerry::ingress
