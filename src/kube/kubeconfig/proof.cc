#include "kube/kubeconfig/proof.h"

#include <openssl/err.h>
#include <openssl/pem.h>

#include <memory>

#include "lib/base/hash.h"
#include "lib/base/strings.h"

namespace skerry::kubeconfig {
namespace {

template <class T>
using Owned = std::unique_ptr<T, void (*)(T*)>;

Owned<BIO> reading(const std::string& pem) {
  return {BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), BIO_free_all};
}

const EVP_MD* digest_for(EVP_PKEY* key) { return EVP_PKEY_is_a(key, "ED25519") ? nullptr : EVP_sha256(); }

int no_passphrase(char*, int, int, void*) { return 0; }

}  // namespace

Result<std::string> sign(const std::string& key_pem, std::string_view purpose, std::string_view text) {
  const std::string all = std::string(purpose).append(text);
  const Owned<EVP_PKEY> key(PEM_read_bio_PrivateKey(reading(key_pem).get(), nullptr, no_passphrase, nullptr),
                            EVP_PKEY_free);
  const Owned<EVP_MD_CTX> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  unsigned char bytes[2048];
  size_t size = sizeof bytes;
  if (key && EVP_DigestSignInit(context.get(), nullptr, digest_for(key.get()), nullptr, key.get()) == 1 &&
      EVP_DigestSign(context.get(), bytes, &size, unsigned_bytes(all), all.size()) == 1)
    return base64_encode({reinterpret_cast<char*>(bytes), size});
  ERR_clear_error();
  return Error(Reason::kBadRequest, "the key of the client certificate cannot sign");
}

bool is_signed(const std::string& cert_pem, std::string_view purpose, std::string_view text,
               std::string_view signature) {
  const std::string all = std::string(purpose).append(text), bytes = base64_decode(signature).value_or("");
  const Owned<X509> cert(PEM_read_bio_X509(reading(cert_pem).get(), nullptr, no_passphrase, nullptr), X509_free);
  EVP_PKEY* key = cert ? X509_get0_pubkey(cert.get()) : nullptr;
  const Owned<EVP_MD_CTX> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  const bool good =
      key != nullptr && EVP_DigestVerifyInit(context.get(), nullptr, digest_for(key), nullptr, key) == 1 &&
      EVP_DigestVerify(context.get(), unsigned_bytes(bytes), bytes.size(), unsigned_bytes(all), all.size()) == 1;
  ERR_clear_error();
  return good;
}

}  // namespace skerry::kubeconfig
