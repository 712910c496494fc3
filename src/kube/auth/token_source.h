// A join token that is configured either as text or as the path of a file.
#pragma once

#include <string>

#include "lib/base/result.h"

namespace skerry::auth {

struct TokenSource {
  std::string text;  // takes precedence over the file
  std::string file;
  bool from_flag = false;  // the text or the file was given on the command line
};

// Returns the token, or an empty string if none is configured. Each call reads the file again.
Result<std::string> read_token(const TokenSource& source);

}  // namespace skerry::auth
