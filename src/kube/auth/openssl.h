// Owning pointers around OpenSSL's objects, its error queue as an Error, and the parts that certificates are made of.
#pragma once

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "kube/auth/certificates.h"
#include "lib/base/clock.h"
#include "lib/base/result.h"

namespace skerry::auth {

template <auto free_function>
struct Free {
  template <class T>
  void operator()(T* p) const {
    free_function(p);
  }
};
using BioPtr = std::unique_ptr<BIO, Free<BIO_free_all>>;
using KeyPtr = std::unique_ptr<EVP_PKEY, Free<EVP_PKEY_free>>;
using CertPtr = std::unique_ptr<X509, Free<X509_free>>;
using DigestPtr = std::unique_ptr<EVP_MD_CTX, Free<EVP_MD_CTX_free>>;
using GeneralNamesPtr = std::unique_ptr<GENERAL_NAMES, Free<GENERAL_NAMES_free>>;

// Takes the queue of this thread.
Error openssl_error(std::string_view what);
Result<KeyPtr> parse_private_key(std::string_view pem);
Result<CertPtr> parse_x509(std::string_view pem_or_der);

Result<KeyPair> make_authority(const std::string& common_name);
Result<std::string> to_pem(X509* cert);
bool set_serial(X509* cert);  // a random one
bool set_times(X509* cert, const std::string& begin, const std::string& end);
std::string asn1_time(WallTime time);  // as text
// `value` in the syntax of OpenSSL's configuration: never anything that somebody else has chosen.
bool add_extension(X509* cert, X509* issuer, int nid, const std::string& value);

std::string to_utf8(const ASN1_STRING* s);
// All of that kind in a subject, in their order.
std::vector<std::string> name_entries(const X509_NAME* name, int nid);
bool add_name_entry(X509_NAME* name, int nid, const std::string& value);
bool add_uid(X509_NAME* name, const std::string& uid);  // kUserUidField

// Names and addresses beside the subject.
bool add_alternative_names(X509* cert, const AlternativeNames& names);
AlternativeNames read_alternative_names(const GENERAL_NAMES* names);

}  // namespace skerry::auth
