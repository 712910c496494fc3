// The TLS policy of this process, which follows RFC 9325. Thread-safe.
#pragma once

#include <cstdint>

struct ssl_ctx_st;

namespace skerry::tls_policy {

struct Settings {
  bool requires_tls13 = false;
  // Adds the suites of TLS 1.2 with CBC or without forward secrecy, and keeps the ClientHello within one packet.
  bool allows_legacy_ciphers = false;
};

// It affects only contexts that are configured afterwards.
void set(Settings settings);
Settings get();

// An event loop that does its own handshakes cannot afford P-521, which a client could choose at no cost to itself.
enum class Groups : uint8_t { kAll, kFast };
void apply(ssl_ctx_st* context, Groups groups = Groups::kAll, Settings settings = get());
// For a client. One that verifies no certificate, such as a pod's probe, gains nothing from refusing an old server.
inline void apply_to_client(ssl_ctx_st* context, bool verifies) {
  apply(context, Groups::kAll, verifies ? get() : Settings{.allows_legacy_ciphers = true});
}

}  // namespace skerry::tls_policy
