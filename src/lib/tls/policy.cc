#include "lib/tls/policy.h"

#include <openssl/ssl.h>
#include <sys/auxv.h>

#include <atomic>
#include <new>
#include <string>

namespace skerry::tls_policy {
namespace {

constinit std::atomic<bool> g_requires_tls13{false}, g_allows_legacy_ciphers{false};

// A Raspberry Pi 4 has none, and runs ChaCha20 several times as fast as AES.
bool has_aes_instructions() {
#if defined(__aarch64__)
  return (getauxval(AT_HWCAP) & (1 << 3)) != 0;
#elif defined(__arm__)
  return (getauxval(AT_HWCAP2) & 1) != 0;
#elif defined(__x86_64__)
  return __builtin_cpu_supports("aes");
#else
  return false;
#endif
}

std::string fastest_first(const std::string& aes, const std::string& chacha) {
  return has_aes_instructions() ? aes + ":" + chacha : chacha + ":" + aes;
}

}  // namespace

void set(Settings settings) {
  g_requires_tls13 = settings.requires_tls13;
  g_allows_legacy_ciphers = settings.allows_legacy_ciphers;
}

Settings get() { return {g_requires_tls13, g_allows_legacy_ciphers}; }

void apply(ssl_ctx_st* context, Groups groups, Settings settings) {
  const bool legacy = settings.allows_legacy_ciphers;
  const std::string tls13 =
      fastest_first("TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256");
  const std::string tls12 = fastest_first("ECDHE+AESGCM+AES128:ECDHE+AESGCM", "ECDHE+CHACHA20") +
                            (legacy ? ":ECDHE+AES:DHE+aRSA+AES:kRSA+AES:!AESCCM" : "");
  // A client sends a key share for each group with a star. Finite fields would cost a server up to 0.2 s.
  const std::string group_list = std::string(legacy ? "*X25519:X25519MLKEM768" : "*X25519MLKEM768:*X25519") +
                                 ":P-256:P-384" + (groups == Groups::kAll ? ":P-521" : "");
  SSL_CTX_set_options(context, SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_PRIORITIZE_CHACHA | SSL_OP_NO_COMPRESSION |
                                   SSL_OP_NO_RX_CERTIFICATE_COMPRESSION | SSL_OP_NO_TX_CERTIFICATE_COMPRESSION);
  // With these constants, only an allocation can fail.
  if (SSL_CTX_set_min_proto_version(context, settings.requires_tls13 ? TLS1_3_VERSION : TLS1_2_VERSION) != 1 ||
      SSL_CTX_set_ciphersuites(context, tls13.c_str()) != 1 || SSL_CTX_set_cipher_list(context, tls12.c_str()) != 1 ||
      SSL_CTX_set1_groups_list(context, group_list.c_str()) != 1)
    throw std::bad_alloc();
}

}  // namespace skerry::tls_policy
