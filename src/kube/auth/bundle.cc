#include "kube/auth/bundle.h"

#include <algorithm>

#include "kube/auth/openssl.h"
#include "lib/base/strings.h"

namespace skerry::auth {
namespace {

// This limits the signatures that an unauthenticated server can make a client verify.
constexpr size_t kMaxChainLength = 16;

std::vector<CertPtr> read_chain(std::string_view pem) {
  std::vector<CertPtr> chain;
  const BioPtr bio(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  while (bio && chain.size() < kMaxChainLength) {
    CertPtr cert(PEM_read_bio_X509(bio.get(), nullptr, nullptr, const_cast<char*>("")));
    if (!cert) break;
    chain.push_back(std::move(cert));
  }
  ERR_clear_error();
  return chain;
}

// Whether the first certificate is a CA with a valid path to `root` through the others. Dates are not checked.
bool descends_from(const std::vector<CertPtr>& chain, X509* root) {
  const std::unique_ptr<X509_STORE, Free<X509_STORE_free>> store(X509_STORE_new());
  const std::unique_ptr<X509_STORE_CTX, Free<X509_STORE_CTX_free>> check(X509_STORE_CTX_new());
  STACK_OF(X509)* untrusted = sk_X509_new_null();
  for (const CertPtr& cert : chain) sk_X509_push(untrusted, cert.get());
  const bool descends = store && check && X509_check_ca(chain[0].get()) == 1 &&
                        X509_STORE_add_cert(store.get(), root) == 1 &&
                        X509_STORE_set_flags(store.get(), X509_V_FLAG_NO_CHECK_TIME) == 1 &&
                        X509_STORE_CTX_init(check.get(), store.get(), chain[0].get(), untrusted) == 1 &&
                        X509_verify_cert(check.get()) == 1;
  sk_X509_free(untrusted);
  ERR_clear_error();
  return descends;
}

}  // namespace

bool signed_by_one_of(std::string_view cert_pem, std::string_view authorities_pem) {
  constexpr std::string_view kBegin = "-----BEGIN CERTIFICATE-----";
  for (size_t at = authorities_pem.find(kBegin); at != authorities_pem.npos; at = authorities_pem.find(kBegin, at + 1))
    if (signed_by(cert_pem, authorities_pem.substr(at))) return true;
  return false;
}

std::string first_certificate(std::string_view chain_pem) {
  const std::vector<CertPtr> chain = read_chain(chain_pem);
  return chain.empty() ? std::string(chain_pem) : to_pem(chain[0].get()).value_or("unreadable");
}

std::string issuers_in(std::string_view chain_pem) {
  const std::vector<CertPtr> chain = read_chain(chain_pem);
  std::string issuers;
  for (size_t i = 1; i < chain.size(); ++i) issuers += to_pem(chain[i].get()).value_or("");
  return issuers;
}

std::optional<WallTime> expiry_of_chain(std::string_view chain_pem) {
  constexpr int kYearOfNoExpiry = 9999 - 1900;  // RFC 5280, 4.1.2.5
  std::optional<WallTime> earliest;
  for (const CertPtr& cert : read_chain(chain_pem)) {
    std::tm end{};
    if (ASN1_TIME_to_tm(X509_get0_notAfter(cert.get()), &end) == 1 && end.tm_year != kYearOfNoExpiry)
      earliest = std::min(earliest.value_or(WallTime::max()), wall_time(end));
  }
  return earliest;
}

Status check_ca_file(std::string_view chain_pem) {
  if (chain_pem.find("PRIVATE KEY-----") != chain_pem.npos)
    return internal_error("it contains a private key, which the server would publish. Remove the key from this file");
  const std::vector<CertPtr> chain = read_chain(chain_pem);
  if (chain.empty()) return internal_error("it contains no certificate in PEM format");
  if (X509_check_ca(chain[0].get()) != 1)
    return internal_error("its first certificate is not a CA: it needs CA:TRUE and the key usage keyCertSign");
  const EVP_PKEY* key = X509_get0_pubkey(chain[0].get());
  if (key == nullptr || (!EVP_PKEY_is_a(key, "EC") && !EVP_PKEY_is_a(key, "RSA")))
    return internal_error("the CA needs an EC or RSA key");
  return {};
}

std::vector<std::string> token_hashes_of(std::string_view chain_pem) {
  const std::vector<CertPtr> chain = read_chain(chain_pem);
  std::vector<std::string> hashes;
  for (size_t i = 1; i < chain.size(); ++i) {
    unsigned char digest[EVP_MAX_MD_SIZE];
    unsigned size = 0;
    if (descends_from(chain, chain[i].get()) && X509_digest(chain[i].get(), EVP_sha256(), digest, &size) == 1)
      hashes.push_back(hex_encode({reinterpret_cast<char*>(digest), size}));
  }
  hashes.push_back(sha256_hex(chain_pem));
  return hashes;
}

std::optional<std::string> pinned_ca(std::string_view chain_pem, std::string_view token_hash) {
  if (!token_hash.empty() && std::ranges::count(token_hashes_of(chain_pem), token_hash) == 0) return std::nullopt;
  return first_certificate(chain_pem);
}

}  // namespace skerry::auth
