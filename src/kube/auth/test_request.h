// A PKCS#10 request for tests, as `openssl req` makes one, and the key that it is for.
#pragma once

#include <stdexcept>
#include <string>
#include <vector>

#include "kube/auth/openssl.h"

namespace skerry::auth {

struct TestRequest {
  std::string pem, key_pem;
};

// `signed_by_another`: with a key that is not the one asked for.
inline TestRequest make_test_request(const std::string& common_name, const std::vector<std::string>& organizations,
                                     const std::vector<std::string>& alternative_names = {},  // "DNS:a", "IP:10.0.0.1"
                                     bool signed_by_another = false) {
  TestRequest out;
  out.key_pem = make_private_key().value();
  const KeyPtr key = parse_private_key(out.key_pem).value(), other(EVP_EC_gen("P-256"));
  X509_REQ* request = X509_REQ_new();
  X509_REQ_set_pubkey(request, key.get());
  X509_NAME* subject = X509_REQ_get_subject_name(request);
  for (const auto& organization : organizations) add_name_entry(subject, NID_organizationName, organization);
  if (!common_name.empty()) add_name_entry(subject, NID_commonName, common_name);
  std::string names;
  for (const auto& name : alternative_names) names += (names.empty() ? "" : ",") + name;
  if (!names.empty()) {
    STACK_OF(X509_EXTENSION)* extensions = nullptr;
    X509V3_CTX context;
    X509V3_set_ctx(&context, nullptr, nullptr, request, nullptr, 0);
    X509_EXTENSION* extension = X509V3_EXT_conf_nid(nullptr, &context, NID_subject_alt_name, names.c_str());
    if (!extension) throw std::runtime_error("no names: " + names);
    X509v3_add_ext(&extensions, extension, -1);
    X509_REQ_add_extensions(request, extensions);
    X509_EXTENSION_free(extension);
    sk_X509_EXTENSION_pop_free(extensions, X509_EXTENSION_free);
  }
  X509_REQ_sign(request, signed_by_another ? other.get() : key.get(), EVP_sha256());
  const BioPtr bio(BIO_new(BIO_s_mem()));
  PEM_write_bio_X509_REQ(bio.get(), request);
  char* data = nullptr;
  const long size = BIO_get_mem_data(bio.get(), &data);
  out.pem.assign(data, static_cast<size_t>(size));
  X509_REQ_free(request);
  return out;
}

}  // namespace skerry::auth
