#include "delivery/site_access/site_end.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/un.h>

#include <atomic>
#include <cerrno>

#include "delivery/fleet/site/site.h"
#include "delivery/site_access/multiplexer.h"
#include "lib/base/guarded.h"
#include "lib/http/blocking_connection.h"
#include "lib/http/http1_head.h"

namespace skerry::site_access {
namespace {

constexpr seconds kUpgradeTimeout{120}, kLevelCheckInterval{1};
constexpr seconds kAbandonedTimeout{120};  // without requests; the hub closes such a tunnel much sooner
constexpr size_t kGatewayThreads = 2;
// They limit what a transfer queues ahead of heartbeats on a slow link, and ahead of other requests in the tunnel.
constexpr int kSendBufferBytes = 128 << 10, kUnsentBytes = 16 << 10;
// Estimates of what TLS, TCP and IP add, with acknowledgments.
constexpr size_t kHandshakeBytes = 6 << 10, kPacketPayloadBytes = 1400, kPacketOverheadBytes = 100;
constexpr size_t kBudgetCheckBytes = 64 << 10;

// Wakes the thread that holds a tunnel open. Thread-safe.
struct TunnelSignals {
  const os::Fd end{eventfd(0, EFD_CLOEXEC)};
  const os::Fd check_budget{eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
  std::atomic<bool> was_called{false};
};
using TunnelSignalsPtr = std::shared_ptr<TunnelSignals>;

Result<os::Fd> connect_unix(const std::string& path) {
  os::Fd socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  if (!socket || ::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    return errno_error("connect to the gateway", errno);
  return socket;
}

class SiteEnd final : public fleet::SiteFeature {
 public:
  SiteEnd(client::AddOnContext& context, fleet::HubLink& link, SiteSettings settings)
      : link_(link),
        folder_(context.server_dir),
        gateway_(context, std::move(settings)),
        worker_(1, context.clock, "hub access") {}

  void start() override {}
  void stop() override {
    end_tunnel();
    worker_.stop();
  }
  void disconnected() override { end_tunnel(); }

  void receive(const fleet::Frame& frame) override {
    if (frame.type != fleet::FrameType::kAccessRequest || !is_ticket(frame.body)) return;
    if (!end_tunnel(frame.body)) worker_.post([this] { answer_hub(); });
  }

 private:
  struct State {
    std::string ticket{};  // the latest that has not been answered
    TunnelSignalsPtr tunnel{};
  };

  // Returns whether a request was waiting for the worker.
  bool end_tunnel(const std::string& next_ticket = "") {
    auto state = state_.lock();
    if (state->tunnel) eventfd_write(state->tunnel->end.get(), 1);
    return !std::exchange(state->ticket, next_ticket).empty();
  }

  void answer_hub();
  Status run_tunnel(const std::string& ticket, const TunnelSignalsPtr& signals);
  Result<http::BlockingConnection> connect(const std::string& ticket, int stop_fd);
  Multiplexer::Handlers handlers_for(const std::shared_ptr<http::EventLoop>& loop, const std::string& socket_path,
                                     const TunnelSignalsPtr& signals) const;

  fleet::HubLink& link_;
  const std::string folder_;
  const Gateway gateway_;
  Guarded<State> state_;
  Executor worker_;
};

void SiteEnd::answer_hub() {
  const auto signals = std::make_shared<TunnelSignals>();
  const std::string ticket = state_.with([&](State& state) {
    if (!state.ticket.empty()) state.tunnel = signals;
    return std::exchange(state.ticket, {});
  });
  if (ticket.empty()) return;
  if (const Status ran = run_tunnel(ticket, signals); !ran)
    link_.send(fleet::FrameType::kAccessReply,
               Refusal{ticket, ran.error().is(Reason::kForbidden), ran.error().message}.encode());
  state_.lock()->tunnel.reset();
}

Result<http::BlockingConnection> SiteEnd::connect(const std::string& ticket, int stop_fd) {
  gateway_.count(kHandshakeBytes);
  http::Transport transport = TRY(link_.dial(stop_fd));
  setsockopt(transport.fd(), SOL_SOCKET, SO_SNDBUF, &kSendBufferBytes, sizeof kSendBufferBytes);
  setsockopt(transport.fd(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &kUnsentBytes, sizeof kUnsentBytes);
  http::BlockingConnection connection(std::move(transport), {.stop_fd = stop_fd});
  const http::Headers headers{{kTicketHeader, ticket}, {"Connection", "Upgrade"}, {"Upgrade", kTunnelProtocol}};
  const std::string target = std::string(kTunnelPath) + "?site=" + link_.options().name;
  TRY(connection.write(http::format_request_head("GET", target, fleet::kHubName, headers), kUpgradeTimeout));
  const http::ResponseHead head = TRY(connection.read_head(kUpgradeTimeout));
  if (head.status != 101)
    return Error(Reason::kServiceUnavailable, "the hub answered with HTTP " + std::to_string(head.status));
  return connection;
}

Multiplexer::Handlers SiteEnd::handlers_for(const std::shared_ptr<http::EventLoop>& loop,
                                            const std::string& socket_path, const TunnelSignalsPtr& signals) const {
  const auto count = [this, signals, unchecked = std::make_shared<size_t>(0)](size_t bytes) {
    gateway_.count(bytes + (bytes / kPacketPayloadBytes + 1) * kPacketOverheadBytes);
    if ((*unchecked += bytes) < kBudgetCheckBytes) return;
    *unchecked = 0;
    eventfd_write(signals->check_budget.get(), 1);
  };
  return {.called =
              [loop, socket_path, signals](tunnel::Switchboard& channels, uint32_t channel) {
                signals->was_called = true;
                auto socket = connect_unix(socket_path);
                if (socket) channels.connect(channel, tunnel::stream_on(loop, std::move(*socket)));
                else channels.hang_up(channel, tunnel::Kind::kClose, socket.error().message);
              },
          .received = count,
          .sent = count,
          .closed = [signals] { eventfd_write(signals->end.get(), 1); }};
}

// Returns when the tunnel has ended. An error means that it was never opened.
Status SiteEnd::run_tunnel(const std::string& ticket, const TunnelSignalsPtr& signals) {
  if (!signals->end || !signals->check_budget) return errno_error("eventfd", errno);
  Level level = TRY(gateway_.allowed_level());

  // The data directory's own path may be too long for a socket address.
  const os::Fd folder(::open(folder_.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!folder) return errno_error("open " + folder_, errno);
  const std::string socket_path = "/proc/self/fd/" + std::to_string(folder.get()) + "/hub-access.sock";
  http::Server server({.unix_path = socket_path, .max_threads = kGatewayThreads},
                      std::bind_front(&Gateway::serve, &gateway_));
  TRY(server.start());

  auto connection = connect(ticket, signals->end.get());
  if (!connection)
    return Error(Reason::kServiceUnavailable, "it cannot open a connection to the hub: " + connection.error().message);
  const auto loop = server.loop();
  loop->post([loop, handlers = handlers_for(loop, socket_path, signals),
              opened = std::make_shared<http::BlockingConnection>(std::move(*connection))] {
    const auto stream = std::make_shared<http::SocketStream>(loop, tunnel::kStreamBound);
    stream->attach(opened->release(), std::move(opened->input()), nullptr);
    Multiplexer::start(loop, stream, std::make_shared<size_t>(tunnel::Switchboard::kSpare), handlers);
  });

  // Requests that stay open, such as exec, end when the level is lowered or the budget is used up.
  const SystemClock clock;
  for (MonoTime used = clock.mono(); clock.mono() - used < kAbandonedTimeout;) {
    const auto woken = http::wait_for_socket(signals->check_budget.get(), POLLIN, clock.mono() + kLevelCheckInterval,
                                             signals->end.get());
    eventfd_t ignored = 0;
    eventfd_read(signals->check_budget.get(), &ignored);
    const Result<Level> now = gateway_.allowed_level();
    if (!woken || *woken == http::SocketWait::kStopped || !now || *now < level) break;
    level = *now;
    if (signals->was_called.exchange(false) || server.connections() > 0) used = clock.mono();
  }
  return {};
}

}  // namespace

fleet::MakeSiteFeature site_feature(SiteSettings settings) {
  return [settings = std::move(settings)](client::AddOnContext& context, fleet::HubLink& link) {
    return std::make_unique<SiteEnd>(context, link, settings);
  };
}

}  // namespace skerry::site_access
