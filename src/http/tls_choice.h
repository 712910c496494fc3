// What a proxy chooses in a TLS handshake: as a server its certificate, as a client its protocol.
#pragma once

#include <functional>
#include <string_view>

#include "http/tls.h"

namespace skerry::http {

// The context for the name that a client asks for (SNI; empty: none). Null: that with which the connection began.
using ContextByName = std::function<SslContext(std::string_view name)>;
// `choose` outlives the connections of `context`, and is called on their thread.
void choose_by_name(const SslContext& context, ContextByName& choose);

void ask_for_http2(const SslContext& client_context);

}  // namespace skerry::http
