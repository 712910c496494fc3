// What goes over a connection between peers, inside TLS. Pure.
//
// Who has dialled sends frames: four bytes of length, the highest first, and so many bytes. The first is a Hello, each
// further one a message of that channel; an empty one only says that he lives. Who has accepted sends nothing, or one
// Refusal, and then takes nothing more.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "lib/base/ip_address.h"
#include "store/raft/transport.h"

namespace skerry::peers {

inline constexpr size_t kMaxHelloBytes = 1024;

enum class Refusal : char {
  kRemoved = 'R',
  kNotUnderstood = 'V',  // a version or a channel of a later program
  // See lib/base/machine_choice.h. Only a caller that names its machine gets these.
  kOutranked = 'O',
  kDuplicate = 'D',
  kYields = 'Y',  // The receiver is a duplicate of the caller, and stops.
};

struct Hello {
  raft::Channel channel = raft::Channel::kRaft;
  std::string address;    // where the sender listens
  std::string machine{};  // Release 7a9bd3d9 neither sends nor reads it.
  // Of two machines of one member that meet, the higher one continues. It is twice the last index of the log, plus one
  // if the log has the address above.
  int64_t seniority = 0;
};
// Version (1), channel, and then the address, the machine and the decimal seniority, each after a byte for its length.
// What follows is for later versions, and is ignored.
std::string encode_hello(const Hello& hello);
std::optional<Hello> parse_hello(std::string_view frame);

struct Endpoint {
  IpAddress ip;
  uint16_t port = 0;
};
// "192.0.2.1:6444", "[2001:db8::1]:6444". No names: looking one up could hold up all peers.
std::optional<Endpoint> parse_endpoint(std::string_view address);
std::string endpoint_text(const Endpoint& endpoint);

std::string frame_head(size_t length);

// Cuts a stream into frames. It holds what has arrived of one frame, not what its length announces.
class FrameReader {
 public:
  // False as soon as a frame is longer than `bound`, which `frame` may change, or `frame` says false.
  bool take(std::string_view bytes, const size_t& bound, const std::function<bool(std::string_view)>& frame);

 private:
  std::string held_;  // begins with a head
};

}  // namespace skerry::peers
