// The `rewrite` rules of a mirror. Pure.
#pragma once

#include <string>

#include "lib/base/result.h"

namespace skerry::oci {

// `text` with what the pattern matches replaced, "$1" and "${1}" being its groups. A POSIX extended regular expression
// with \d, \w and \s. The text itself if it does not match. BadRequest on a malformed pattern.
Result<std::string> rewrite(const std::string& text, const std::string& pattern, const std::string& replacement);

}  // namespace skerry::oci
