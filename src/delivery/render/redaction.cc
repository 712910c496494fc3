#include "delivery/render/redaction.h"

#include <algorithm>

namespace skerry::render {

// What has been put in is not searched again: secrets that are parts of "(hidden)" would multiply it.
std::string redact_secrets(std::string_view text, const std::vector<std::string>& secrets) {
  constexpr size_t kTellingStart = 32;  // a chart's long message is cut off, perhaps within a secret
  std::vector<bool> hidden(text.size());
  for (const std::string_view secret : secrets) {
    if (secret.size() <= 3) continue;
    for (size_t at = 0; (at = text.find(secret.substr(0, kTellingStart), at)) != std::string_view::npos; ++at)
      if (const std::string_view there = text.substr(at, secret.size()); secret.starts_with(there))
        std::fill_n(hidden.begin() + static_cast<ptrdiff_t>(at), there.size(), true);
  }
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    if (!hidden[i]) out += text[i];
    else if (i == 0 || !hidden[i - 1]) out += "(hidden)";
  }
  return out;
}

}  // namespace skerry::render
