// Exchange: one request and its answer, as the handler's side sees them, whichever protocol carries them. Internal to
// http.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "lib/http/byte_stream.h"
#include "lib/http/headers.h"
#include "lib/http/outgoing.h"
#include "lib/http/server_shared.h"

namespace skerry::http {

class ServerStream;

class Exchange {
 public:
  virtual ~Exchange() = default;
  virtual ServerShared& shared() = 0;

  // The thread that has the request. Null: nobody waits for its answer any more, and it is gone from memory.
  virtual std::shared_ptr<Request> request() = 0;
  virtual void belongs_to(const Party& party) = 0;
  virtual void admit() = 0;  // the gate lets the body through
  // Once, one of the four. How a body is framed, and whether the connection goes on, the protocol adds to `headers`.
  virtual void answer(int status, Headers headers, std::vector<Bytes> body) = 0;
  virtual void answer(int status, Headers headers, bool has_body, std::shared_ptr<ServerStream> stream) = 0;
  virtual std::shared_ptr<ByteStream> upgrade(Headers headers, size_t max_pending) = 0;
  // What is written to it is a response of HTTP/1.1, head and body.
  virtual std::shared_ptr<ByteStream> hijack(size_t max_pending) = 0;

  // The stream's, from any thread.
  virtual Outgoing::Push push(std::span<const Bytes> parts, size_t bound) = 0;  // of the body
  virtual void finish() = 0;
  virtual void abort() = 0;
  virtual const Outgoing& waiting() const = 0;
  virtual bool wait_pending_at_most(size_t bytes) = 0;
};

using ExchangeJob = void (*)(const std::shared_ptr<Exchange>&, Workers::Place&);
// What a thread does with a request: have the handler answer it, or ask the gate about its body.
void run_handler(const std::shared_ptr<Exchange>& exchange, Workers::Place& place);
void run_gate(const std::shared_ptr<Exchange>& exchange, Workers::Place& place);

}  // namespace skerry::http
