// Reads text files that users write (see lib/base/user_text.h). Errors name the file; a missing one is NotFound.
#pragma once

#include <string>

#include "lib/base/result.h"
#include "lib/base/user_text.h"
#include "lib/os/files.h"

namespace skerry::os {

inline Result<std::string> read_user_text(const std::string& path, size_t bound = kDefaultReadBound) {
  return in_file(path, decode_user_text(TRY(read_file(path, bound))));
}

// For formats that define no encoding, such as PEM.
inline Result<std::string> read_user_bytes(const std::string& path, size_t bound = kDefaultReadBound) {
  return in_file(path, decode_user_bytes(TRY(read_file(path, bound))));
}

// For a file that holds one token or password.
inline Result<std::string> read_user_secret(const std::string& path, size_t bound = kDefaultReadBound) {
  return in_file(path, decode_user_secret(TRY(read_file(path, bound))));
}

}  // namespace skerry::os
