// How the secrets of a server's TLS 1.3 handshake get from OpenSSL to TlsRecords. Internal to http.
#pragma once

#include <memory>

#include "lib/http/tls_records.h"

namespace skerry::http {

// From now on, each connection of this server context notes its traffic secrets during the handshake.
void collect_traffic_secrets(ssl_ctx_st* context);

// Call it before each read or write through OpenSSL. Only the first call can succeed, and `ssl` must then be freed
// without being used again. Null: OpenSSL has to go on with the connection, as with TLS 1.2.
std::unique_ptr<TlsRecords> take_over_records(ssl_st* ssl);

}  // namespace skerry::http
