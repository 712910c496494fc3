#include "kube/tunnel/agent_end.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "kube/tunnel/pace.h"
#include "kube/tunnel/switchboard.h"
#include "kube/tunnel/waiting.h"
#include "lib/base/backoff.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"

namespace skerry::tunnel {
namespace {

constexpr milliseconds kPieceTimeout = seconds(60), kPodTimeout = seconds(10);
// What has come is acknowledged with the next piece, or by one of its own after this.
constexpr milliseconds kAcknowledgeAfter = seconds(2);
// A server without tunnels is asked again when it comes back, which it does to get them; and seldom besides.
constexpr milliseconds kAskOldServerAfter = std::chrono::hours(6);
constexpr milliseconds kLastedLong = seconds(30);

using HandlePtr = std::unique_ptr<http::StreamClient::Handle>;

Status piece_outcome(const Result<http::ClientResponse>& answer) {
  if (!answer) return answer.error();
  if (answer->status == 204) return {};
  return Error(Reason::kServiceUnavailable,
               "the server has answered with HTTP status " + std::to_string(answer->status));
}

}  // namespace

// All but the constructor on the loop. What is posted there names tunnels and pieces by numbers that are never used
// again, and so finds nothing of a tunnel that has ended.
struct AgentEnd::Impl {
  struct Piece {
    uint64_t number;
    HandlePtr handle;  // null: answered
    size_t bytes, heard;
    MonoTime sent;
  };
  struct Tunnel {
    std::shared_ptr<Switchboard> board{};
    MonoTime begun{};
    std::string id{};  // once the server has taken it
    uint64_t number = 0;
    HandlePtr listener{};
    std::deque<Piece> pieces{};  // from the oldest that is not answered
    uint64_t pieces_sent = 0;
    std::string unsent{};
    Pace pace{};
    size_t heard = 0;  // bytes, not acknowledged yet
    bool ack_timed = false, ack_due = false;
  };

  explicit Impl(Parts p) : parts(std::move(p)) {}

  void open();
  bool listen();
  bool is_current(uint64_t number) const { return tunnel && tunnel->number == number; }
  void on_head(uint64_t number, int status, const std::string& id);
  void on_bytes(uint64_t number, std::string_view bytes);
  void on_call(uint32_t channel, std::string_view whom);
  void send_soon();
  bool send_piece();
  void on_answer(uint64_t number, const Status& outcome);
  void close();
  void give_up(std::string_view why, milliseconds pause = {});

  const Parts parts;
  const std::shared_ptr<http::EventLoop> loop = std::make_shared<http::EventLoop>();
  const std::shared_ptr<Timers> timers = std::make_shared<Timers>(*loop);
  const std::shared_ptr<size_t> spare = std::make_shared<size_t>(Switchboard::kSpare);
  std::unique_ptr<Tunnel> tunnel;  // null: there is none, nor is one asked for
  Backoff backoff{milliseconds(100), seconds(30)};
  uint64_t numbers = 0;
  bool sends_soon = false, stopping = false;
};

void AgentEnd::Impl::open() {
  if (tunnel || stopping) return;
  tunnel = std::make_unique<Tunnel>();
  tunnel->begun = loop->now();
  tunnel->board = std::make_shared<Switchboard>(
      Switchboard::Owner{.has_news = [this] { send_soon(); },
                         .called = [this](uint32_t channel, std::string_view whom) { on_call(channel, whom); }},
      spare);
  if (!listen()) close();
}

bool AgentEnd::Impl::listen() {
  const uint64_t number = tunnel->number = ++numbers;
  http::ClientRequest request;
  request.url = kPath;
  request.timeout = {};
  http::StreamClient::Callbacks callbacks;
  callbacks.on_head = [this, number](const http::ClientResponse& head) {
    loop->post([this, number, status = head.status, id = url_encode(head.headers.get(kIdHeader))] {
      on_head(number, status, id);
    });
  };
  callbacks.on_chunk = [this, number](std::string_view chunk) {
    loop->post([this, number, bytes = std::string(chunk)] { on_bytes(number, bytes); });
  };
  callbacks.on_end = [this, number](Result<http::ClientResponse> end) {
    loop->post([this, number, why = end ? "the server has closed it" : end.error().message] {
      if (is_current(number)) give_up(why);
    });
  };
  auto handle = parts.start(std::move(request), std::move(callbacks));
  if (handle) tunnel->listener = std::move(*handle);
  return handle.has_value();
}

void AgentEnd::Impl::on_head(uint64_t number, int status, const std::string& id) {
  if (!is_current(number)) return;
  if (status == 403 || status == 404) {
    LOG_INFO("tunnel",
             "the server does not accept a tunnel (" << status << "): it has to reach this node by its address");
    return give_up("refused", kAskOldServerAfter);
  }
  if (status != 200 || id.empty()) return give_up("refused");
  tunnel->id = id;
}

void AgentEnd::Impl::on_bytes(uint64_t number, std::string_view bytes) {
  if (!is_current(number)) return;
  tunnel->heard += bytes.size();
  if (const Status fed = tunnel->board->feed(bytes); !fed) {
    LOG_WARN("tunnel", "invalid tunnel data from the server: " << fed.error().message);
    return give_up("invalid data");
  }
  send_soon();
  if (std::exchange(tunnel->ack_timed, true)) return;
  timers->after(kAcknowledgeAfter, [this] {
    if (!tunnel) return;
    tunnel->ack_timed = false;
    tunnel->ack_due = tunnel->heard > 0;
    send_soon();
  });
}

void AgentEnd::Impl::on_call(uint32_t channel, std::string_view whom) {
  os::SocketAddress to(IpAddress::v4(0x7f000001), parts.endpoint_port);
  if (!whom.empty()) {
    const auto words = split(whom, ' ');
    const auto address = IpAddress::parse(words[0]);
    const int64_t port = words.size() > 1 ? parse_int(words[1]).value_or(0) : 0;
    if (!address || port < 1 || port > 65535 || !parts.is_own_pod(*address, static_cast<uint16_t>(port)))
      return tunnel->board->hang_up(channel, Kind::kNotMine, "its node has no pod at that address and port");
    to = os::SocketAddress(*address, static_cast<uint16_t>(port));
  }
  connect_stream(loop, to, true, kPodTimeout, [board = tunnel->board, channel](Result<StreamPtr> stream) {
    if (stream) board->connect(channel, std::move(*stream));
    else board->hang_up(channel, Kind::kClose, stream.error().message);
  });
}

void AgentEnd::Impl::send_soon() {
  if (std::exchange(sends_soon, true)) return;
  loop->post([this] {
    sends_soon = false;
    while (tunnel && send_piece()) {
    }
  });
}

bool AgentEnd::Impl::send_piece() {
  Tunnel& t = *tunnel;
  if (t.id.empty() || t.pieces.size() >= kMostPieces) return false;
  size_t room = t.pace.bytes();
  for (const Piece& piece : t.pieces) room -= std::min(room, piece.handle ? piece.bytes : 0);
  // No crumbs while more room is about to come: each piece has a request's cost.
  if (room < t.pace.bytes() / 8) room = 0;
  size_t heard = 0;
  if (t.unsent.empty()) {
    t.unsent = t.board->take(std::min(room, kLargestPiece - 1024));
    if (t.unsent.empty() && !t.ack_due && t.heard < Pace::kLeast / 2) return false;
    if (t.board->idle()) t.pace.rest();
    heard = std::exchange(t.heard, 0);
    t.ack_due = false;
    append_frame(t.unsent, {Kind::kHeard, 0, number_bytes(heard) + number_bytes(t.pace.bytes())});
  }
  http::ClientRequest request;
  request.method = "POST";
  request.url = kPath + ("?id=" + t.id + "&n=" + std::to_string(t.pieces_sent++));
  request.body = make_bytes(t.unsent.substr(0, kLargestPiece));
  request.timeout = kPieceTimeout;
  const size_t bytes = request.body->size();
  t.unsent = t.unsent.substr(bytes);
  const uint64_t number = ++numbers;
  http::StreamClient::Callbacks callbacks;
  callbacks.on_end = [this, number](Result<http::ClientResponse> end) {
    loop->post([this, number, outcome = piece_outcome(end)] { on_answer(number, outcome); });
  };
  auto handle = parts.start(std::move(request), std::move(callbacks));
  if (!handle) return give_up(handle.error().message), false;
  t.pieces.push_back({number, std::move(*handle), bytes, heard, loop->now()});
  return true;
}

void AgentEnd::Impl::on_answer(uint64_t number, const Status& outcome) {
  if (!tunnel) return;
  auto& pieces = tunnel->pieces;
  const auto piece = std::ranges::find(pieces, number, &Piece::number);
  if (piece == pieces.end()) return;
  if (!outcome) return give_up(outcome.error().message);
  piece->handle.reset();
  tunnel->pace.note(std::chrono::duration_cast<milliseconds>(loop->now() - piece->sent),
                    std::max(piece->bytes, piece->heard));
  while (!pieces.empty() && !pieces.front().handle) pieces.pop_front();
  send_soon();
}

void AgentEnd::Impl::close() {
  if (const auto gone = std::move(tunnel)) gone->board->end();
}

void AgentEnd::Impl::give_up(std::string_view why, milliseconds pause) {
  if (!tunnel->board->idle()) LOG_WARN("tunnel", "the tunnel has ended with open streams: " << why);
  if (loop->now() - tunnel->begun > kLastedLong && !tunnel->id.empty()) backoff.reset();
  close();
  timers->after(std::max(pause, backoff.next()), [this, latest = numbers] {
    if (numbers == latest) open();
  });
}

AgentEnd::AgentEnd(Parts parts) : impl_(std::make_unique<Impl>(std::move(parts))) {}

AgentEnd::~AgentEnd() {
  impl_->loop->post([self = impl_.get()] {
    self->stopping = true;
    self->close();
  });
  impl_->loop->stop();
}

Status AgentEnd::start() {
  TRY(impl_->loop->start());
  is_back();
  return {};
}

void AgentEnd::is_back() {
  impl_->loop->post([self = impl_.get()] {
    self->backoff.reset();
    self->open();
  });
}

}  // namespace skerry::tunnel
