#include "delivery/fleet/site/wire.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>

#include "delivery/fleet/protocol/report.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/http/dial.h"
#include "lib/http/outbound.h"
#include "lib/http/parser.h"

namespace skerry::fleet {
namespace {

using WireIo = http::Transport::Io;
constexpr size_t kTlsRecordBytes = 16 << 10, kMostHttpBytes = 16 << 10;

Error wire_lost(const char* why) { return Error(Reason::kServiceUnavailable, why); }

// If the host's proxy does not reach the hub, the direct route is tried: nobody can repair a site that is cut off.
Result<http::Transport> dial_hub(const SiteOptions& options, const std::string& authority, milliseconds timeout,
                                 int stop_fd) {
  const http::UrlParts url = TRY(http::parse_url(options.hub));
  http::ClientOptions client{.tls = {.ca_pem = authority, .insecure = authority.empty(), .server_name = kHubName}};
  client.proxy = options.proxy.empty() ? http::select_proxy(http::kOutboundProxy, options.hub).value_or("")
                                       : TRY(http::normalize_proxy(options.proxy));
  auto first = http::dial(client, url, timeout, stop_fd);
  if (first || client.proxy.empty() || !options.proxy.empty()) return first;
  const std::string failure =
      "through the proxy " + http::without_credentials(std::exchange(client.proxy, "")) + ": " + first.error().message;
  auto direct = http::dial(client, url, timeout, stop_fd);
  if (direct) LOG_WARN("fleet", "connected to the hub directly; add it to NO_PROXY. It is unreachable " << failure);
  else direct.error().message += "; " + failure;
  return direct;
}

}  // namespace

Result<Wire> Wire::connect(const SiteOptions& options, const std::string& authority, int stop_fd) {
  const milliseconds patience = std::min(3 * options.heartbeat, kPatience);
  http::Transport transport = TRY(dial_hub(options, authority, patience, stop_fd));
  // A heartbeat that the other kernel does not acknowledge ends the connection. So it needs no answer, and no probes.
  const int off = 0, ms = static_cast<int>(patience.count());
  setsockopt(transport.fd(), SOL_SOCKET, SO_KEEPALIVE, &off, sizeof off);
  setsockopt(transport.fd(), IPPROTO_TCP, TCP_USER_TIMEOUT, &ms, sizeof ms);
  return Wire(std::move(transport), stop_fd);
}

Result<bool> Wire::wait(WireIo io, MonoTime until, int wake_fd) {
  if (io != WireIo::kWantRead && io != WireIo::kWantWrite) return wire_lost("the connection has ended");
  pollfd watched[] = {{transport_.fd(), static_cast<short>(io == WireIo::kWantRead ? POLLIN : POLLOUT), 0},
                      {stop_fd_, POLLIN, 0},
                      {wake_fd, POLLIN, 0}};
  const auto left = std::max(std::chrono::ceil<milliseconds>(until - SystemClock().mono()), milliseconds(0));
  if (::poll(watched, 3, static_cast<int>(left.count())) < 0 && errno == EINTR) return true;
  if (watched[1].revents != 0) return wire_lost("this server stops");
  return watched[0].revents != 0;
}

Status Wire::send(std::string_view bytes) {
  char scratch[kTlsRecordBytes];
  while (!bytes.empty()) {
    sent_ = SystemClock().mono();
    const iovec part{const_cast<char*>(bytes.data()), bytes.size()};
    size_t written = 0;
    const WireIo io = transport_.write(&part, 1, scratch, written);
    if (io == WireIo::kDone) bytes.remove_prefix(written);
    else if (!TRY(wait(io, sent_ + kPatience, -1))) return wire_lost("the hub takes nothing");
  }
  return {};
}

Result<bool> Wire::read_more(MonoTime until, int wake_fd) {
  char buffer[kTlsRecordBytes];
  size_t size = 0;
  for (WireIo io; (io = transport_.read(buffer, sizeof buffer, size)) != WireIo::kDone;)
    if (!TRY(wait(io, until, wake_fd))) return false;
  input_.append(buffer, size);
  heard_ = SystemClock().mono();
  return true;
}

Result<std::optional<Frame>> Wire::receive(MonoTime until, int wake_fd) {
  while (true) {
    std::optional<Frame> frame = TRY(take_frame(input_));
    if (frame || !TRY(read_more(until, wake_fd))) return frame;
  }
}

Result<std::string> Wire::get(const std::string& target, const std::string& headers) {
  TRY(send("GET " + target + " HTTP/1.1\r\nHost: " + kHubName + "\r\n" + headers + "\r\n"));
  const auto more = [&]() -> Status {
    if (input_.size() > kMostHttpBytes) return wire_lost("the answer is not that of a hub");
    return TRY(read_more(sent_ + kPatience, -1)) ? Status() : wire_lost("the hub does not answer");
  };
  while (input_.find("\r\n\r\n") == std::string::npos) TRY(more());
  const size_t head_size = input_.find("\r\n\r\n") + 4;
  const http::ResponseHead head = TRY(http::parse_response_head(std::string_view(input_).substr(0, head_size)));
  input_.erase(0, head_size);
  const auto size = static_cast<size_t>(parse_int(head.headers.get("Content-Length")).value_or(0));
  while (input_.size() < size) TRY(more());
  std::string body = input_.substr(0, size);
  input_.erase(0, size);
  if (head.status == 101 || head.status == 200) return body;
  return Error(head.status == 401 || head.status == 403 ? Reason::kForbidden : Reason::kServiceUnavailable,
               "the hub says: " + short_line(body));
}

}  // namespace skerry::fleet
