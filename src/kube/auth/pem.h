// The blocks of a PEM text.
#pragma once

#include <openssl/types.h>

#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"

namespace skerry::auth {

struct PemBlock {
  std::string type;  // "CERTIFICATE"
  bool has_headers = false;
  std::string pem;  // Encoded again without headers, so that equal contents are equal texts.
};

// Skips the text between blocks, and stops at the first malformed block.
std::vector<PemBlock> pem_blocks(std::string_view text);
// Returns the CERTIFICATE blocks in their order, without repetitions, headers or other text.
std::string distinct_certificates(std::string_view text);

Result<std::string> key_to_pem(EVP_PKEY* key);  // PKCS#8

}  // namespace skerry::auth
