#include "delivery/fleet/site/wire.h"

#include <netinet/in.h>
#include <netinet/tcp.h>

#include "delivery/fleet/protocol/report.h"
#include "lib/base/log.h"
#include "lib/http/dial.h"
#include "lib/http/http1_head.h"
#include "lib/http/outbound.h"

namespace skerry::fleet {
namespace {

constexpr size_t kMostHttpBytes = 16 << 10;
constexpr const char* kNotAHub = "the response does not come from a Skerry hub";
constexpr http::BlockingConnection::Errors kHubErrors{.eof = "the connection has ended",
                                                      .reset = "the connection has ended",
                                                      .read_timeout = "the hub does not answer",
                                                      .write_timeout = "cannot send data to the hub",
                                                      .stopped = "this server is stopping",
                                                      .head_too_large = kNotAHub,
                                                      .timeout_reason = Reason::kServiceUnavailable};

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

Result<http::Transport> Wire::dial(const SiteOptions& options, const std::string& authority, int stop_fd) {
  return dial_hub(options, authority, std::min(3 * options.heartbeat, kPatience), stop_fd);
}

Result<Wire> Wire::connect(const SiteOptions& options, const std::string& authority, int stop_fd) {
  const milliseconds patience = std::min(3 * options.heartbeat, kPatience);
  http::Transport transport = TRY(dial(options, authority, stop_fd));
  // A heartbeat that the other kernel does not acknowledge ends the connection. So it needs no answer, and no probes.
  const int off = 0, ms = static_cast<int>(patience.count());
  setsockopt(transport.fd(), SOL_SOCKET, SO_KEEPALIVE, &off, sizeof off);
  setsockopt(transport.fd(), IPPROTO_TCP, TCP_USER_TIMEOUT, &ms, sizeof ms);
  return Wire(http::BlockingConnection(std::move(transport),
                                       {.max_head_bytes = kMostHttpBytes, .stop_fd = stop_fd, .errors = kHubErrors}));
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
