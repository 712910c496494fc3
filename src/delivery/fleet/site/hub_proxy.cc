#include "delivery/fleet/site/hub_proxy.h"

#include <sys/eventfd.h>
#include <sys/socket.h>

#include <cerrno>

#include "delivery/fleet/protocol/site_requests.h"
#include "delivery/fleet/site/site.h"
#include "lib/http/socket_stream.h"

namespace skerry::fleet {
namespace {

constexpr size_t kDialThreads = 4, kMostWaitingDials = 64, kRelayBufferBytes = 8 << 20;
constexpr seconds kRelaySetupTimeout{10};

}  // namespace

HubProxy::HubProxy(HubLink& link, std::string token_header, const Clock& clock)
    : link_(link),
      token_header_(std::move(token_header)),
      stop_(eventfd(0, EFD_CLOEXEC)),
      dials_(kDialThreads, clock, "hub-proxy") {}

void HubProxy::stop() {
  eventfd_write(stop_.get(), 1);
  dials_.stop();
}

Status HubProxy::pass_on(http::Request request, http::ResponseWriter& writer, http::ProxyOptions options) {
  if (waiting_ >= kMostWaitingDials) {
    const Error busy(Reason::kServiceUnavailable, "too many requests are waiting for the hub");
    return options.map_error ? options.map_error(busy) : busy;
  }
  os::Fd socket = TRY(connect(writer.loop()));
  options.upgrades = options.redirects = false;
  request.headers.set(kSiteNameHeader, link_.options().name);
  request.headers.set(token_header_, *token_.lock());
  const auto detour = [&](milliseconds) { return http::Detour{.fd = socket.release()}; };
  http::proxy(request, writer, {.unix_path = "hub", .detour = detour}, std::move(options));
  return {};
}

Result<os::Fd> HubProxy::connect(const std::shared_ptr<http::EventLoop>& loop) {
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends) != 0)
    return errno_error("socketpair", errno);
  ++waiting_;
  dials_.post([this, loop, near = std::make_shared<os::Fd>(ends[1])] {
    Result<http::Transport> dialed = link_.dial(stop_.get());
    --waiting_;
    if (!dialed) return;
    loop->post([loop, near, transport = std::make_shared<http::Transport>(std::move(*dialed))] {
      const auto hub = std::make_shared<http::SocketStream>(loop, kRelayBufferBytes);
      hub->attach(std::move(*transport), "", nullptr);
      http::splice(http::SocketStream::over(loop, near->release(), nullptr, "", kRelaySetupTimeout, kRelayBufferBytes),
                   hub);
    });
  });
  return os::Fd(ends[0]);
}

}  // namespace skerry::fleet
