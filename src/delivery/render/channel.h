// Channel: messages between a server and the process that renders for it (isolated.h), over a stream socket.
//
// A message is a value. It does not travel as JSON, which cannot say bytes that are no UTF-8: files and values from
// Secrets may be any. Both ends are the same executable, so numbers go as they lie in memory.
#pragma once

#include <functional>

#include "lib/json/json.h"

namespace skerry::render {

std::string encode_message(const Json& message);
// Of any bytes. Takes the message's weight (objects.h) from `room`, as it goes: RequestEntityTooLarge if that runs out.
Result<Json> decode_message(std::string_view bytes, size_t& room);

class Channel {
 public:
  // `wait` is called before each read (POLLIN) and write (POLLOUT) of a socket that does not block.
  explicit Channel(int socket, std::function<Status(short events)> wait = {})
      : socket_(socket), wait_(std::move(wait)) {}

  // Both: Gone if the other end is.
  Status send(const Json& message);
  Result<Json> receive(size_t& room);

 private:
  Status transfer(short direction, char* bytes, size_t size);

  const int socket_;
  const std::function<Status(short)> wait_;
};

// An Error as a message, and back. Both keep only the beginning of a long text.
Json error_message(const Error& error);
Error error_in(const Json& message);

}  // namespace skerry::render
