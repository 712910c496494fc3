// The host's CAs as one text, for a proxy that cannot open their files.
#pragma once

#include <string>

namespace skerry::ingress {

// PEM, from the distribution's bundle, SSL_CERT_FILE, and the hashed names in SSL_CERT_DIR or OpenSSL's directory.
std::string read_system_cas();

}  // namespace skerry::ingress
