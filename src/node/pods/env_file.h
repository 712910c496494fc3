// Environment files, from which `fileKeyRef` takes a variable. The syntax is kubelet's subset of the POSIX shell:
//
//   # a comment
//   NAME='literal text, which may span lines'  # another comment
#pragma once

#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace skerry::agent {

// The value of the first assignment to `key`; empty if there is none. Lines after it are not checked. An error names
// the line but never quotes it.
Result<std::string> find_in_env_file(std::string_view text, std::string_view key);

// Reads a regular file that a container has written. No link leads out of `volume`. NotFound if there is no such file.
Result<std::string> read_env_file(const std::string& volume, const std::string& path);

}  // namespace skerry::agent
