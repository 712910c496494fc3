// ClientHello: what a TLS client says before anything is encrypted, as far as it tells where it wants to go. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace skerry::ingress {

// With the records' own bytes. Those with post-quantum keys have 2 KiB.
inline constexpr size_t kMostHelloBytes = 20 << 10;

struct ClientHello {
  enum class State { kPartial, kWhole, kBad } state = State::kBad;
  std::string server_name{};             // SNI, as it was said
  std::vector<std::string> protocols{};  // ALPN
};

// `bytes`: all that has come on a connection. The hello may be cut into any number of records.
ClientHello parse_client_hello(std::string_view bytes);

}  // namespace skerry::ingress
