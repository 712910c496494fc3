#include "http/tls_choice.h"

#include <openssl/ssl.h>

namespace skerry::http {
namespace {

int switch_context(SSL* ssl, int*, void* choose) {
  const char* name = SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name);
  if (const SslContext chosen = (*static_cast<ContextByName*>(choose))(name ? name : ""))
    SSL_set_SSL_CTX(ssl, chosen.get());
  return SSL_TLSEXT_ERR_OK;
}

}  // namespace

void choose_by_name(const SslContext& context, ContextByName& choose) {
  SSL_CTX_set_tlsext_servername_callback(context.get(), switch_context);
  SSL_CTX_set_tlsext_servername_arg(context.get(), &choose);
  SSL_CTX_set_read_ahead(context.get(), 1);  // one system call for a record, not two
}

void ask_for_http2(const SslContext& client_context) {
  static constexpr unsigned char kHttp2[] = "\x02h2";
  SSL_CTX_set_alpn_protos(client_context.get(), kHttp2, sizeof kHttp2 - 1);
}

}  // namespace skerry::http
