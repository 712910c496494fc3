// A watch over a WebSocket, as browsers and the fabric8 client open it. Each event is one message.
#pragma once

#include <memory>

#include "lib/http/server.h"

namespace skerry::apiserver {

// A WebSocket subprotocol with this prefix carries a token.
inline constexpr std::string_view kBearerProtocol = "base64url.bearer.authorization.k8s.io.";

// Answers the handshake. Write to the result what EventRenderer makes of whole events.
Result<std::shared_ptr<http::ResponseStream>> accept_watch_socket(const http::Request& request,
                                                                  http::ResponseWriter& writer, bool is_protobuf);

}  // namespace skerry::apiserver
