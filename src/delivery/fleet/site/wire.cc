#include "delivery/fleet/site/wire.h"

#include <netinet/in.h>
#include <netinet/tcp.h>

#include "delivery/fleet/protocol/report.h"
#include "lib/http/http1_head.h"

namespace skerry::fleet {
namespace {

constexpr size_t kMostHttpBytes = 64 << 10;
constexpr const char* kNotAHub = "the response does not come from a Skerry hub";
constexpr http::BlockingConnection::Errors kHubErrors{.eof = "the connection has ended",
                                                      .reset = "the connection has ended",
                                                      .read_timeout = "the hub does not answer",
                                                      .write_timeout = "cannot send data to the hub",
                                                      .stopped = "this server is stopping",
                                                      .head_too_large = kNotAHub,
                                                      .timeout_reason = Reason::kServiceUnavailable};

}  // namespace

Wire::Wire(http::Transport transport, int stop_fd)
    : fd_(transport.fd()),
      connection_(std::move(transport), {.max_head_bytes = kMostHttpBytes, .stop_fd = stop_fd, .errors = kHubErrors}) {
  // A heartbeat that the other kernel does not acknowledge ends the connection. So it needs no answer, and no probes.
  const int off = 0;
  setsockopt(fd_, SOL_SOCKET, SO_KEEPALIVE, &off, sizeof off);
}

void Wire::set_ack_timeout(milliseconds timeout) {
  const int ms = static_cast<int>(timeout.count());
  setsockopt(fd_, IPPROTO_TCP, TCP_USER_TIMEOUT, &ms, sizeof ms);
}

milliseconds Wire::silence() const {
  tcp_info info{};
  socklen_t size = sizeof info;
  if (getsockopt(fd_, IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return milliseconds::max();
  const bool is_uploading = info.tcpi_unacked > 0;
  return milliseconds(is_uploading ? std::min(info.tcpi_last_data_recv, info.tcpi_last_ack_recv)
                                   : info.tcpi_last_data_recv);
}

Status Wire::send(std::string_view bytes) {
  if (bytes.empty()) return {};
  TRY(connection_.write(bytes, kPatience));
  sent_ = SystemClock().mono();
  return {};
}

Result<std::optional<Frame>> Wire::receive(MonoTime until, int wake_fd) {
  while (true) {
    std::optional<Frame> frame = TRY(take_frame(connection_.input()));
    if (frame || !TRY(connection_.read_some(until, wake_fd))) return frame;
    heard_ = SystemClock().mono();
  }
}

Result<std::string> Wire::get(const std::string& target, const http::Headers& headers) {
  TRY(send(http::format_request_head("GET", target, kHubName, headers)));
  return read_response();
}

Result<std::string> Wire::post(const std::string& target, std::string_view body) {
  http::Headers headers;
  headers.set("Content-Length", std::to_string(body.size()));
  TRY(send(http::format_request_head("POST", target, kHubName, headers).append(body)));
  return read_response();
}

Result<std::string> Wire::read_response() {
  const MonoTime deadline = sent_ + kPatience;
  const http::ResponseHead head = TRY(connection_.read_head(deadline));
  std::string body;
  const auto collect = [&](std::string_view bytes) -> Status {
    if (body.size() > kMostHttpBytes) return Error(Reason::kServiceUnavailable, kNotAHub);
    body += bytes;
    return {};
  };
  TRY(connection_.read_body(head.headers, http::BlockingConnection::Unframed::kEmpty, deadline, collect));
  heard_ = SystemClock().mono();
  if (head.status == 101 || head.status == 200) return body;
  return Error(head.status == 401 || head.status == 403 ? Reason::kForbidden : Reason::kServiceUnavailable,
               "the hub says: " + short_line(body));
}

}  // namespace skerry::fleet
