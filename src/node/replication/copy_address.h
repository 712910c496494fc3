// The address of a copy in the record: "IPv4:port" or "[IPv6]:port". Pure.
#pragma once

#include <cstdint>
#include <string>

#include "lib/base/strings.h"

namespace skerry::replication {

struct CopyAddress {
  std::string ip{};
  int64_t port = 0;  // Zero if the text has none.

  static CopyAddress parse(const std::string& text) {
    const size_t colon = text.rfind(':');
    if (colon == std::string::npos || colon < 2) return {};
    return {text[0] == '[' ? text.substr(1, colon - 2) : text.substr(0, colon),
            parse_int(text.substr(colon + 1)).value_or(0)};
  }
  std::string text() const {
    return (ip.find(':') == std::string::npos ? ip : "[" + ip + "]") + ":" + std::to_string(port);
  }
};

}  // namespace skerry::replication
