// HAProxy's PROXY protocol, versions 1 and 2: a connection begins by saying whom it is for. Pure.
#pragma once

#include <optional>

#include "net/ingress/setup.h"

namespace skerry::ingress {

struct Ends {
  Endpoint from, to;
  bool operator==(const Ends&) const = default;
};

inline constexpr size_t kMostProxyHeaderBytes = 4 << 10;

struct ProxyHeader {
  enum class State { kPartial, kWhole, kBad } state = State::kBad;
  size_t size = 0;
  std::optional<Ends> ends{};  // none: the sender speaks for itself, as in a health check
};
// `bytes`: all that has come on a connection.
ProxyHeader parse_proxy_header(std::string_view bytes);

std::string write_proxy_header(int version, const Ends& ends);

}  // namespace skerry::ingress
