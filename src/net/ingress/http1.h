// Where HTTP/1.1's heads and bodies end, for both sides of the proxy. Pure.
#pragma once

#include "lib/http/parser.h"
#include "net/ingress/message.h"

namespace skerry::ingress {

// The head at the beginning of `input`; empty while it is not whole. `searched` keeps how far it has looked.
Result<std::string_view> whole_head(std::string_view input, size_t& searched);

class BodyReader {
 public:
  static constexpr uint64_t kUntilClosed = UINT64_MAX;
  explicit BodyReader(std::optional<uint64_t> length = 0) : left_(length) {}  // none: in chunks

  // Takes what belongs to the body off `input`. What it returns may lie in `room`.
  Result<std::string_view> take(std::string_view& input, std::string& room);
  bool done() const { return left_ ? *left_ == 0 : chunks_.done(); }
  bool until_closed() const { return left_ == kUntilClosed; }

 private:
  std::optional<uint64_t> left_;
  http::ChunkDecoder chunks_;
};

// Fills in its length. Fails where it could be read in two ways.
Result<BodyReader> body_of(Answer& answer, std::string_view method);

// Empty data ends the body.
void add_chunk(std::string& out, std::string_view data);

}  // namespace skerry::ingress
