#include "lib/http/system_cas.h"

#include <fnmatch.h>
#include <openssl/err.h>
#include <openssl/pem.h>

#include <cstdlib>
#include <memory>
#include <set>

#include "lib/base/strings.h"
#include "lib/http/tls.h"
#include "lib/os/files.h"

namespace skerry::http {
namespace {

using OwnedBio = std::unique_ptr<BIO, decltype(&BIO_free)>;

// They are encoded again, so that a private key in the file is left out.
void add_certificates_of(const std::string& path, std::set<std::string>& certificates) {
  const OwnedBio file(BIO_new_file(path.c_str(), "r"), BIO_free);
  while (file) {
    const std::unique_ptr<X509, decltype(&X509_free)> certificate(
        PEM_read_bio_X509_AUX(file.get(), nullptr, nullptr, nullptr), X509_free);
    const OwnedBio text(BIO_new(BIO_s_mem()), BIO_free);
    if (!certificate || PEM_write_bio_X509(text.get(), certificate.get()) != 1) return;
    if (X509_check_trust(certificate.get(), X509_TRUST_SSL_SERVER, 0) == X509_TRUST_REJECTED) continue;
    char* bytes = nullptr;
    const long size = BIO_get_mem_data(text.get(), &bytes);
    certificates.emplace(bytes, static_cast<size_t>(size));
  }
}

}  // namespace

std::string read_system_ca_files() {
  std::set<std::string> added;
  if (const char* file = std::getenv("SSL_CERT_FILE")) add_certificates_of(file, added);
  ERR_clear_error();
  std::string pem = os::read_file(system_ca_file()).value_or("") + "\n";
  for (const std::string& certificate : added) pem += certificate;
  return pem;
}

std::string read_system_cas() {
  std::set<std::string> certificates;
  add_certificates_of(system_ca_file(), certificates);
  const char *file = std::getenv("SSL_CERT_FILE"), *directories = std::getenv("SSL_CERT_DIR");
  if (file != nullptr) add_certificates_of(file, certificates);
  for (const std::string_view part : split(directories != nullptr ? directories : X509_get_default_cert_dir(), ':')) {
    const std::string directory = std::string(part) + "/";
    for (const std::string& name : os::list_directory(directory).value_or(std::vector<std::string>()))
      if (::fnmatch("????????.[0-9]*", name.c_str(), 0) == 0) add_certificates_of(directory + name, certificates);
  }
  std::string pem;
  for (const std::string& certificate : certificates) pem += certificate;
  return pem;
}

}  // namespace skerry::http
