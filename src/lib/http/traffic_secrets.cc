#include "lib/http/traffic_secrets.h"

#include <openssl/ssl.h>

#include <optional>
#include <string_view>

namespace skerry::http {
namespace {

struct CollectedSecrets {
  std::optional<TrafficSecret> client, server;
};

void discard_secrets(void* secrets) {
  if (secrets) OPENSSL_cleanse(secrets, sizeof(CollectedSecrets));
  delete static_cast<CollectedSecrets*>(secrets);
}

int secrets_index() {
  static const int index =
      SSL_get_ex_new_index(0, nullptr, nullptr, nullptr,
                           [](void*, void* secrets, CRYPTO_EX_DATA*, int, long, void*) { discard_secrets(secrets); });
  return index;
}

CollectedSecrets* secrets_of(const SSL* ssl) {
  return static_cast<CollectedSecrets*>(SSL_get_ex_data(ssl, secrets_index()));
}

// OpenSSL reports a secret at the moment when it begins to use it, as "LABEL client-random secret".
void note_secret(const SSL* ssl, const char* text) {
  const std::string_view line(text);
  const bool of_client = line.starts_with("CLIENT_TRAFFIC_SECRET_0 ");
  if (!of_client && !line.starts_with("SERVER_TRAFFIC_SECRET_0 ")) return;
  if (!secrets_of(ssl)) {
    auto* made = new CollectedSecrets;
    if (SSL_set_ex_data(const_cast<SSL*>(ssl), secrets_index(), made) != 1) return discard_secrets(made);
  }
  std::optional<TrafficSecret>& secret = of_client ? secrets_of(ssl)->client : secrets_of(ssl)->server;
  secret.emplace();
  if (OPENSSL_hexstr2buf_ex(secret->bytes.data(), secret->bytes.size(), nullptr, text + line.rfind(' ') + 1, 0) != 1)
    secret.reset();
}

// Session tickets are sent under the traffic secret, and a sequence number must never be used twice.
void count_record(int written, int, int content_type, const void*, size_t, SSL* ssl, void*) {
  CollectedSecrets* secrets = content_type == SSL3_RT_HEADER ? secrets_of(ssl) : nullptr;
  if (!secrets) return;
  if (auto& secret = written ? secrets->server : secrets->client) secret->records++;
}

bool is_plain_tls13(SSL* ssl) {
  if (SSL_version(ssl) != TLS1_3_VERSION || !SSL_is_init_finished(ssl)) return false;
  const uint8_t fragment_limit = SSL_SESSION_get_max_fragment_length(SSL_get_session(ssl));
  const bool small_records =
      fragment_limit >= TLSEXT_max_fragment_length_512 && fragment_limit <= TLSEXT_max_fragment_length_4096;
  return !small_records && !SSL_has_pending(ssl) && SSL_get_shutdown(ssl) == 0;
}

}  // namespace

void collect_traffic_secrets(ssl_ctx_st* context) {
  if (secrets_index() < 0) return;
  SSL_CTX_set_keylog_callback(context, note_secret);
  SSL_CTX_set_msg_callback(context, count_record);
}

std::unique_ptr<TlsRecords> take_over_records(ssl_st* ssl) {
  CollectedSecrets* secrets = secrets_of(ssl);
  if (!secrets) return nullptr;
  std::unique_ptr<TlsRecords> records;
  if (secrets->client && secrets->server && is_plain_tls13(ssl))
    records = std::make_unique<TlsRecords>(SSL_get_fd(ssl), SSL_CIPHER_get_protocol_id(SSL_get_current_cipher(ssl)),
                                           *secrets->client, *secrets->server);
  SSL_set_ex_data(ssl, secrets_index(), nullptr);
  discard_secrets(secrets);
  return records && records->usable() ? std::move(records) : nullptr;
}

}  // namespace skerry::http
