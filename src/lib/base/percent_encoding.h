// Percent-encoding for places that allow more characters than url_encode() leaves.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/strings.h"

namespace skerry {

// As url_encode(), but also leaves the characters in `kept`.
inline std::string url_encode_except(std::string_view text, std::string_view kept) {
  std::string encoded;
  for (const char c : text) {
    if (kept.find(c) == kept.npos) encoded += url_encode({&c, 1});
    else encoded += c;
  }
  return encoded;
}

// Encodes a decoded path as Go's net/url does.
inline std::string url_encode_path(std::string_view path) { return url_encode_except(path, "$&+,/:;=@"); }

// Encodes a key that becomes part of a header name, as in Impersonate-Extra-<key>.
inline std::string url_encode_header_key(std::string_view key) { return url_encode_except(key, "!#$&'*+^`|"); }

}  // namespace skerry
