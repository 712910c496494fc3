// Keeps the values of Secrets out of error messages.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace skerry::render {

// Replaces each of `secrets` that is longer than three bytes with "(hidden)".
std::string redact_secrets(std::string_view text, const std::vector<std::string>& secrets);

}  // namespace skerry::render
