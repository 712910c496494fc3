// Frames: what the two ends of a tunnel say to each other. Pure.
//
// A frame is a byte for its kind, a channel and a length of four bytes each (the highest first), and so many bytes.
// Kinds that an end does not know, and bytes after those that it expects, are passed over.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace skerry::tunnel {

// GET: a node opens its tunnel, and the answer, which does not end, is what the server says.
// POST ?id=&n=: the n-th piece of what the node says.
inline constexpr const char* kPath = "/v1-skerry/tunnel";
inline constexpr const char* kIdHeader = "Skerry-Tunnel";
// GET ?node=&to=, an upgrade: another server wants a connection through a tunnel that ends here.
inline constexpr const char* kThroughPath = "/v1-skerry/tunnel/through";

// A piece fits the window that an HTTP/2 stream begins with. So many may be under way.
inline constexpr size_t kLargestPiece = 56 << 10, kMostPieces = 8;
inline constexpr size_t kFrameHead = 9, kLargestPayload = 16 << 10;

enum class Kind : uint8_t {
  kCall = 1,       // the server's: "" for the node's endpoint, or "<address> <port>" of a pod
  kConnected = 2,  // the node's answer; or one of the next two
  kNotMine = 3,
  kClose = 4,  // nothing more comes or is taken; in answer to a call, with the reason
  kData = 5,
  kCredit = 6,  // a number: so many bytes more may be sent in this channel
  kHeard = 7,   // the node's, two numbers: how many bytes have come since the last of these; its pace (pace.h)
};

struct Frame {
  Kind kind;
  uint32_t channel;
  std::string_view payload;
};

void append_frame(std::string& to, const Frame& frame);
std::string number_bytes(size_t number);
uint32_t number_at(std::string_view bytes, size_t at);  // 0 where they end too soon

class FrameReader {
 public:
  // Hands out the frames that are whole now. After an Error, its own or that of `each`, nothing more must be fed.
  Status feed(std::string_view bytes, const std::function<Status(const Frame&)>& each);

 private:
  std::string rest_;
};

}  // namespace skerry::tunnel
