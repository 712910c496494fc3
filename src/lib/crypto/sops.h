// Decryption of files that SOPS has encrypted for age keys.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lib/crypto/age.h"

namespace skerry::crypt {

enum class SopsFormat { kYaml, kJson, kDotenv, kBinary };
// By the end of a file's name, as SOPS decides it.
SopsFormat sops_format(std::string_view path);

// Is it a file of SOPS, in any format? Cheap: nothing is parsed.
bool is_sops(std::string_view text);

// The plain file, of the same format; YAML and JSON lose their comments and the order of their keys. It takes the file
// as SOPS wrote it, since the MAC covers all values in their order.
// Forbidden if it is for none of the keys, BadRequest if it is malformed or has been changed.
Result<std::string> sops_decrypt(std::string_view text, SopsFormat format, const std::vector<AgeKey>& keys);

}  // namespace skerry::crypt
