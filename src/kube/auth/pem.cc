#include "kube/auth/pem.h"

#include <set>

#include "kube/auth/openssl.h"

namespace skerry::auth {
namespace {

std::string text_in(BIO* bio) {
  char* data = nullptr;
  const long size = BIO_get_mem_data(bio, &data);
  return {data, size > 0 ? static_cast<size_t>(size) : 0};
}

}  // namespace

std::vector<PemBlock> pem_blocks(std::string_view text) {
  std::vector<PemBlock> blocks;
  const BioPtr in(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
  char *type = nullptr, *headers = nullptr;
  unsigned char* der = nullptr;
  long size = 0;
  while (in && PEM_read_bio(in.get(), &type, &headers, &der, &size) == 1) {
    if (const BioPtr out(BIO_new(BIO_s_mem())); out && PEM_write_bio(out.get(), type, "", der, size) > 0)
      blocks.push_back({type, *headers != '\0', text_in(out.get())});
    OPENSSL_free(type);
    OPENSSL_free(headers);
    OPENSSL_free(der);
  }
  ERR_clear_error();
  return blocks;
}

std::string distinct_certificates(std::string_view text) {
  std::string all;
  std::set<std::string> seen;
  for (const PemBlock& block : pem_blocks(text))
    if (block.type == "CERTIFICATE" && seen.insert(block.pem).second) all += block.pem;
  return all;
}

Result<std::string> key_to_pem(EVP_PKEY* key) {
  const BioPtr bio(BIO_new(BIO_s_mem()));
  if (!bio || PEM_write_bio_PKCS8PrivateKey(bio.get(), key, nullptr, nullptr, 0, nullptr, nullptr) != 1)
    return openssl_error("encoding a private key");
  return text_in(bio.get());
}

}  // namespace skerry::auth
