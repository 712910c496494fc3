#include "lib/http/certificate_dates.h"

#include <openssl/ssl.h>

#include <algorithm>
#include <map>
#include <mutex>

#include "lib/base/known_time.h"
#include "lib/http/tls.h"

namespace skerry::http {
namespace {

// Which dates do not count in a chain that ends in a certain CA.
enum class Disregarded { kNone, kOfCa, kAll };

std::mutex timeless_mutex;
std::map<std::string, Disregarded> timeless_authorities;  // as authorities_in() calls them

void disregard(const std::string& authorities_pem, Disregarded dates) {
  for (const std::string& authority : authorities_in(authorities_pem)) {
    const std::lock_guard lock(timeless_mutex);
    Disregarded& known = timeless_authorities[authority];
    known = std::max(known, dates);
  }
}

bool is_about_dates(X509_STORE_CTX* check) {
  const int error = X509_STORE_CTX_get_error(check);
  return error == X509_V_ERR_CERT_HAS_EXPIRED || error == X509_V_ERR_CERT_NOT_YET_VALID;
}

Disregarded disregarded_in(X509_STORE_CTX* check) {
  const STACK_OF(X509)* chain = X509_STORE_CTX_get0_chain(check);
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  if (X509_digest(sk_X509_value(chain, sk_X509_num(chain) - 1), EVP_sha256(), digest, &size) != 1)
    return Disregarded::kNone;
  const std::lock_guard lock(timeless_mutex);
  const auto found = timeless_authorities.find(std::string(reinterpret_cast<char*>(digest), size));
  return found == timeless_authorities.end() ? Disregarded::kNone : found->second;
}

bool is_tolerated(X509_STORE_CTX* check) {
  const int error = X509_STORE_CTX_get_error(check), depth = X509_STORE_CTX_get_error_depth(check);
  const bool is_of_ca = depth > 0 && depth == sk_X509_num(X509_STORE_CTX_get0_chain(check)) - 1;
  if (is_of_ca && error == X509_V_ERR_CERT_NOT_YET_VALID) return true;
  // In a rotation, the cluster's CA signs its successor, even if a user has created it with a path length of 0.
  if (!is_about_dates(check) && !(is_of_ca && error == X509_V_ERR_PATH_LENGTH_EXCEEDED)) return false;
  return disregarded_in(check) >= (is_of_ca ? Disregarded::kOfCa : Disregarded::kAll);
}

WallTime date_in(const ASN1_TIME* time) {
  std::tm tm{};
  return ASN1_TIME_to_tm(time, &tm) == 1 ? wall_time(tm) : WallTime();
}

bool may_be_valid_all_the_same(const X509* certificate) {
  const auto known = known_time::notion_now();
  return known && known_time::is_wrong(SystemClock().now(), *known) &&
         known_time::may_be_within(*known, date_in(X509_get0_notBefore(certificate)),
                                   date_in(X509_get0_notAfter(certificate)));
}

// Each other fault ends the check, so no earlier one is wiped out here.
int forgive(X509_STORE_CTX* check) {
  X509_STORE_CTX_set_error(check, X509_V_OK);
  return 1;
}

int hear_client(int good, X509_STORE_CTX* check) { return !good && is_tolerated(check) ? forgive(check) : good; }

int hear_server(int good, X509_STORE_CTX* check) {
  if (hear_client(good, check)) return 1;
  return is_about_dates(check) && may_be_valid_all_the_same(X509_STORE_CTX_get_current_cert(check)) && forgive(check);
}

}  // namespace

void disregard_dates_under(const std::string& authorities_pem) { disregard(authorities_pem, Disregarded::kAll); }

void disregard_dates_of(const std::string& authorities_pem) { disregard(authorities_pem, Disregarded::kOfCa); }

void judge_dates_of_servers(ssl_ctx_st* context) {
  SSL_CTX_set_verify(context, SSL_CTX_get_verify_mode(context), hear_server);
}

// A wrong client certificate is an authentication failure (401), not a broken connection: SSL_get_verify_result() keeps
// the error.
void judge_dates_of_clients(ssl_ctx_st* context) {
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_CLIENT_ONCE, hear_client);
  SSL_CTX_set_cert_verify_callback(
      context,
      [](X509_STORE_CTX* check, void*) {
        // Whoever has put a judge of his own in the place of this one (members, an ingress) has the last word.
        const int verified = X509_verify_cert(check);
        return X509_STORE_CTX_get_verify_cb(check) == hear_client ? 1 : verified;
      },
      nullptr);
}

}  // namespace skerry::http
