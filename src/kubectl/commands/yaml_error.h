// Errors of the YAML reader in the form in which the stock client prints them.
#pragma once

#include <string>

#include "lib/base/result.h"

namespace skerry::kubectl {

// Returns "yaml: line 2: mapping values are not allowed in this context". An error without a line stays as it is.
std::string yaml_error(const Error& error);

}  // namespace skerry::kubectl
