#include "lib/http/http1_exchange.h"

#include <cstdio>

#include "lib/http/response_writer.h"
#include "lib/http/socket_stream.h"

namespace skerry::http {
namespace {

const Bytes& crlf() {
  static const Bytes bytes = make_bytes("\r\n");
  return bytes;
}

}  // namespace

bool Http1Exchange::keep_alive(Headers& headers) const {
  const bool keep = keep_alive_ && !headers.has_token("Connection", "close");
  headers.remove("Connection");
  if (!keep) headers.set("Connection", "close");
  if (keep && minor_version_ == 0) headers.set("Connection", "keep-alive");
  return keep;
}

void Http1Exchange::answer(int status, Headers headers, std::vector<Bytes> body) {
  const bool keep = keep_alive(headers);
  body.insert(body.begin(), make_bytes(response_head(status, headers)));
  connection_->push(body, SIZE_MAX);
  connection_->answered(Answer{.keep_alive = keep});
}

void Http1Exchange::answer(int status, Headers headers, bool has_body, std::shared_ptr<ServerStream> stream) {
  const bool chunked = minor_version_ >= 1 && !bodyless(status);
  chunked_ = chunked && has_body;
  if (!chunked && !bodyless(status)) headers.set("Connection", "close");  // its end is the connection's
  const bool keep = keep_alive(headers);
  if (chunked) headers.set("Transfer-Encoding", "chunked");
  Bytes head = make_bytes(response_head(status, headers));
  connection_->push(std::span<const Bytes>(&head, 1), SIZE_MAX);
  if (!connection_->answered(Answer{.kind = Answer::Kind::kStream, .keep_alive = keep, .stream = stream}))
    stream->ended();
}

std::shared_ptr<ByteStream> Http1Exchange::take_over(size_t max_pending, std::string head) {
  auto& loop = shared().loop;
  auto stream = std::make_shared<SocketStream>(loop, max_pending);
  if (!head.empty()) static_cast<ByteStream&>(*stream).write(std::move(head));
  if (!connection_->answered(Answer{.kind = Answer::Kind::kTakeOver, .taken = stream})) {
    loop->post([stream] { stream->attach_failed(); });
  }
  return stream;
}

std::shared_ptr<ByteStream> Http1Exchange::upgrade(Headers headers, size_t max_pending) {
  headers.set("Connection", "Upgrade");
  return take_over(max_pending, response_head(101, headers));
}

Outgoing::Push Http1Exchange::push(std::span<const Bytes> parts, size_t bound) {
  Outgoing::Push pushed;
  if (chunked_) {
    size_t size = 0;
    for (const Bytes& part : parts) size += part->size();
    char line[24];
    int n = snprintf(line, sizeof line, "%zx\r\n", size);
    std::vector<Bytes> framed;
    framed.reserve(parts.size() + 2);
    framed.push_back(make_bytes(std::string(line, static_cast<size_t>(n))));
    framed.insert(framed.end(), parts.begin(), parts.end());
    framed.push_back(crlf());
    pushed = connection_->push(framed, bound);
  } else {
    pushed = connection_->push(parts, bound);
  }
  if (pushed == Outgoing::Push::kQueued) connection_->wake();
  return pushed;
}

void Http1Exchange::finish() {
  static const Bytes kLast = make_bytes("0\r\n\r\n");
  if (chunked_) connection_->push(std::span<const Bytes>(&kLast, 1), SIZE_MAX);
  connection_->wake();
}

}  // namespace skerry::http
