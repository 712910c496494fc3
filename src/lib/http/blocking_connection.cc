#include "lib/http/blocking_connection.h"

#include <poll.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstdint>

#include "lib/base/strings.h"
#include "lib/http/http1_head.h"

namespace skerry::http {
namespace {

constexpr size_t kBlockingBufferBytes = 16 << 10;  // One TLS record, as Transport::write requires.

bool is_readable_now(int fd) {
  pollfd entry{fd, POLLIN, 0};
  return fd >= 0 && ::poll(&entry, 1, 0) > 0;
}

}  // namespace

Result<SocketWait> wait_for_socket(int fd, short events, MonoTime deadline, int stop_fd, int wake_fd) {
  while (true) {
    const int64_t left_ms = std::chrono::ceil<milliseconds>(deadline - SystemClock().mono()).count();
    if (left_ms <= 0) return SocketWait::kTimedOut;
    pollfd entries[] = {{stop_fd, POLLIN, 0}, {fd, events, 0}, {wake_fd, POLLIN, 0}};
    const int ready = ::poll(entries, 3, static_cast<int>(std::min<int64_t>(left_ms, INT_MAX)));
    if (ready < 0 && errno != EINTR) return errno_error("poll", errno);
    if (entries[0].revents != 0) return SocketWait::kStopped;
    if (entries[1].revents != 0) return SocketWait::kReady;
    if (entries[2].revents != 0) return SocketWait::kWoken;
    if (ready == 0 && left_ms <= INT_MAX) return SocketWait::kTimedOut;
  }
}

// Returns whether the operation that ended with `io` can be retried.
Result<bool> BlockingConnection::wait(Transport::Io io, Timeout timeout, int wake_fd) {
  at_eof_ = io == Transport::Io::kEnd;
  if (at_eof_) return Error(Reason::kServiceUnavailable, options_.errors.eof);
  if (io == Transport::Io::kFailed) return Error(Reason::kServiceUnavailable, options_.errors.reset);
  const auto* idle = std::get_if<milliseconds>(&timeout);
  const MonoTime deadline = idle ? SystemClock().mono() + *idle : std::get<MonoTime>(timeout);
  const short events = io == Transport::Io::kWantRead ? POLLIN : POLLOUT;
  const SocketWait outcome = TRY(wait_for_socket(transport_.fd(), events, deadline, options_.stop_fd, wake_fd));
  if (outcome == SocketWait::kStopped) return Error(Reason::kServiceUnavailable, options_.errors.stopped);
  return outcome == SocketWait::kReady;
}

Status BlockingConnection::write(std::string_view bytes, Timeout timeout) {
  char scratch[kBlockingBufferBytes];
  while (!bytes.empty()) {
    const iovec part{const_cast<char*>(bytes.data()), bytes.size()};
    size_t written = 0;
    const Transport::Io io = transport_.write(&part, 1, scratch, written);
    if (io == Transport::Io::kDone) bytes.remove_prefix(written);
    else if (!TRY(wait(io, timeout, -1))) return Error(options_.errors.timeout_reason, options_.errors.write_timeout);
  }
  return {};
}

Result<bool> BlockingConnection::read_some(Timeout timeout, int wake_fd) {
  // A fast sender may never make this thread wait.
  if (is_readable_now(options_.stop_fd)) return Error(Reason::kServiceUnavailable, options_.errors.stopped);
  char buffer[kBlockingBufferBytes];
  size_t size = 0;
  while (true) {
    const Transport::Io io = transport_.read(buffer, options_.read_ahead ? sizeof buffer : 1, size);
    if (io == Transport::Io::kDone) break;
    if (!TRY(wait(io, timeout, wake_fd))) return false;
  }
  input_.append(buffer, size);
  return true;
}

Status BlockingConnection::read_more(Timeout timeout) {
  if (TRY(read_some(timeout))) return {};
  return Error(options_.errors.timeout_reason, options_.errors.read_timeout);
}

Result<std::string> BlockingConnection::read_exactly(size_t size, Timeout timeout) {
  while (input_.size() < size) TRY(read_more(timeout));
  std::string bytes = input_.substr(0, size);
  input_.erase(0, size);
  return bytes;
}

Result<ResponseHead> BlockingConnection::read_head(Timeout timeout) {
  while (true) {
    // Searching the whole input after every single byte would take quadratic time.
    if (options_.read_ahead || input_.ends_with(kHeadTerminator)) {
      auto head = TRY(take_response_head(input_));
      if (head) return std::move(*head);
    }
    if (input_.size() > options_.max_head_bytes)
      return Error(Reason::kServiceUnavailable, options_.errors.head_too_large);
    TRY(read_more(timeout));
  }
}

Status BlockingConnection::read_chunks(Timeout timeout, const BodySink& sink) {
  ChunkDecoder decoder;
  std::string decoded;
  while (!decoder.done()) {
    if (input_.empty()) TRY(read_more(timeout));
    decoded.clear();
    const auto consumed = decoder.feed(input_, decoded, SIZE_MAX);
    if (!decoded.empty()) TRY(sink(decoded));
    if (!consumed) return consumed.error();
    input_.erase(0, *consumed);
  }
  return {};
}

Status BlockingConnection::read_body(const Headers& headers, Unframed unframed, Timeout timeout, const BodySink& sink) {
  if (headers.has_token("Transfer-Encoding", "chunked")) return read_chunks(timeout, sink);
  const int64_t length = parse_int(headers.get("Content-Length")).value_or(-1);
  const bool until_eof = length < 0 && unframed == Unframed::kUntilEof;
  for (int64_t left = until_eof ? INT64_MAX : length; left > 0;) {
    if (input_.empty()) {
      const Status read = read_more(timeout);
      if (!read) return until_eof && at_eof_ ? Status() : read;
    }
    const auto size = static_cast<size_t>(std::min<int64_t>(left, std::ssize(input_)));
    TRY(sink(std::string_view(input_).substr(0, size)));
    input_.erase(0, size);
    left -= static_cast<int64_t>(size);
  }
  return {};
}

}  // namespace skerry::http
