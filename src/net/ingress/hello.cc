#include "net/ingress/hello.h"

#include <utility>

namespace skerry::ingress {
namespace {

constexpr char kHandshakeRecord = 22, kClientHelloMessage = 1;
constexpr size_t kNameExtension = 0, kProtocolsExtension = 16, kMostProtocols = 32;

// Of TLS's numbers, and vectors behind their length. What is not there is empty, and sets `cut`.
struct HelloReader {
  std::string_view rest;
  bool& cut;

  std::string_view take(size_t size) {
    if (size > rest.size()) cut = true;
    const std::string_view taken = rest.substr(0, size);
    rest.remove_prefix(taken.size());
    return taken;
  }
  size_t number(size_t size) {
    size_t value = 0;
    for (char c : take(size)) value = value << 8 | static_cast<unsigned char>(c);
    return value;
  }
  HelloReader vector(size_t length_size) { return {take(number(length_size)), cut}; }
};

ClientHello read_hello(std::string_view message) {
  bool bad = false, named = false;
  HelloReader in{message, bad};
  in.take(2 + 32);                                   // version, random
  for (size_t size : {1u, 2u, 1u}) in.vector(size);  // session, ciphers, compressions
  ClientHello hello{ClientHello::State::kWhole};
  for (HelloReader all = in.rest.empty() ? in : in.vector(2); !all.rest.empty();) {
    const size_t type = all.number(2);
    HelloReader extension = all.vector(2);
    if (type == kNameExtension) {
      // Of two names, a pod might take the other.
      HelloReader names = extension.vector(2);
      if (names.number(1) != 0 || std::exchange(named, true)) return {};
      hello.server_name = names.vector(2).rest;
      if (!names.rest.empty() || !extension.rest.empty()) return {};
    } else if (type == kProtocolsExtension) {
      for (HelloReader names = extension.vector(2); !names.rest.empty() && hello.protocols.size() < kMostProtocols;)
        hello.protocols.emplace_back(names.vector(1).rest);
    }
  }
  return bad || !in.rest.empty() ? ClientHello{} : hello;
}

}  // namespace

ClientHello parse_client_hello(std::string_view bytes) {
  bool cut = false;
  HelloReader records{bytes.substr(0, kMostHelloBytes), cut};
  for (std::string message; !records.rest.empty();) {
    if (records.take(3)[0] != kHandshakeRecord) return {};
    const std::string_view piece = records.vector(2).rest;
    if (cut) break;
    message += piece;
    if (piece.empty() || message[0] != kClientHelloMessage) return {};
    bool more = false;
    const std::string_view body = HelloReader{std::string_view(message).substr(1), more}.vector(3).rest;
    if (!more) return read_hello(body);
  }
  return {bytes.size() < kMostHelloBytes ? ClientHello::State::kPartial : ClientHello::State::kBad};
}

}  // namespace skerry::ingress
