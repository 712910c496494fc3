// The host's CAs as one text, for a process that cannot open their files and for libcurl, which takes only one.
#pragma once

#include <string>

namespace skerry::http {

// PEM, from the distribution's bundle, SSL_CERT_FILE, and the hashed names in SSL_CERT_DIR or OpenSSL's directory.
std::string read_system_cas();
// The same without the directories.
std::string read_system_ca_files();

}  // namespace skerry::http
