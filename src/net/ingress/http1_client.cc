// HTTP/1.1 and upgrades from a client: one request at a time, and nothing of the next is looked at before.
#include "lib/os/linger.h"
#include "net/ingress/client_wire.h"
#include "net/ingress/http1.h"
#include "net/ingress/relay.h"
#include "net/ingress/sockets.h"
#include "net/ingress/tolerance.h"

namespace skerry::ingress {
namespace {

constexpr std::string_view kHttp2Greeting = "PRI * HTTP/2.0\r\n\r\n";

class Http1ClientWire final : public Wire, public Receiver {
 public:
  Http1ClientWire(Switchboard& board, http::Transport transport, Visitor visitor)
      : Wire(board.wires, std::move(transport)),
        board_(board),
        visitor_(std::move(visitor)),
        head_due_(now() + kFirstHeadWithin) {}

 private:
  size_t work(std::string_view input) override {
    const size_t size = input.size();
    if (!used_ && input.starts_with(kHttp2Greeting)) {
      hand_over(*make_http2_client_wire(board_, visitor_), input);
      return size;
    }
    if (current_.becomes_relay) return become_relay(input), size;
    if (current_.over) {
      if (current_.unframed_body_open) {
        close_when_written();
        return size;
      }
      exchange_.reset();
      visit_.reset();
      if (!current_.info.keep_alive) return leave(), size;
      current_ = {};
      head_due_ = now() + kNextHeadWithin;
    }
    if (broken_) return close(), size;
    if (ended_ && !current_.body.until_closed()) return on_broken(), size;  // the client has given up
    if (!exchange_ && !backed_up()) read_head(input);
    if (exchange_ && !current_.over && !current_.body.done() && exchange_->wants_body()) read_body(input);
    return size - input.size();
  }

  // The mesh passes on half-closes and resets exactly, which only a relay does.
  void become_relay(std::string_view input) {
    const auto [own_side, pod_side] = make_upgraded_relay(wires_, visitor_.name, exchange_->backend());
    if (!exchange_->hand_over(*pod_side)) {
      os::reset_on_close(transport_.fd());
      return close();
    }
    exchange_.reset();
    visit_.reset();
    set_slow_keepalive(transport_.fd());
    hand_over(*own_side, input);
  }

  void read_head(std::string_view& input) {
    for (; input.starts_with("\r\n") || input.starts_with('\n'); searched_ = 0)
      input.remove_prefix(input.find('\n') + 1);
    const auto head = whole_head(input, searched_);
    if (!head) return refuse(431);
    if (head->empty()) return;
    input.remove_prefix(head->size());
    used_ = true;
    current_.head_bytes = head->size();
    http::Request& request = exchange_.emplace(board_, visit_.emplace(board_.setup, visitor_).visitor(), *this).request;
    const auto info = parse_client_head(*head, input, request);
    visit_->begin(request, "HTTP/1");
    if (!info) return refuse(info.error().code);
    current_.info = *info;
    const auto length = info->chunked ? std::nullopt : std::optional(info->content_length);
    current_.body = BodyReader(length);
    const std::string_view upgrade = request.headers.get("Upgrade");
    const bool upgrades = request.is_upgrade() && length && info->minor_version == 1 && may_upgrade_to(upgrade);
    exchange_->start(length, std::string(upgrades ? upgrade : ""));
  }

  void read_body(std::string_view& input) {
    if (std::exchange(current_.info.expect_continue, false) && !current_.answered)
      out_ += "HTTP/1.1 100 Continue\r\n\r\n";
    std::string room;
    const auto data = current_.body.take(input, room);
    if (!data) return refuse(data.error().code);
    exchange_->send(*data);
    if (current_.body.done() || ended_) exchange_->finish();
  }

  // What follows on this connection cannot be trusted to be a request.
  void refuse(int status) {
    exchange_.reset();
    current_.info.keep_alive = false;
    current_.answered ? on_broken() : reply(*this, status);
  }

  void on_head(Answer& answer) override {
    const bool upgraded = answer.status == 101;
    current_.answered = true;
    if (visit_) visit_->answered(answer.status);
    current_.with_body = !exchange_ || has_body(exchange_->request.method, answer.status);
    const bool open_ended = current_.with_body && !answer.length;
    current_.in_chunks = open_ended && !upgraded && current_.info.minor_version == 1;
    current_.unframed_body_open = open_ended && !upgraded && !current_.in_chunks;
    current_.becomes_relay = upgraded && visitor_.mesh.address;
    if (current_.unframed_body_open) {  // An orderly close would mark the end of a body that was cut short.
      is_exact_ = true;
      waits_for_reader_ = static_cast<bool>(visitor_.mesh.address);
      os::reset_on_close(transport_.fd());
    }
    // A draining proxy does not close an idle connection early, because the client may be sending on it just then.
    if (wires_.draining() || !current_.body.done() || answer.status == 421 || (open_ended && !current_.in_chunks))
      current_.info.keep_alive = false;
    if (upgraded) current_.body = BodyReader(BodyReader::kUntilClosed);

    out_.append("HTTP/1.1 ").append(std::to_string(answer.status)).append(" ").append(answer.reason).append("\r\n");
    const EndToEnd passes(answer.headers);
    for (const auto& [name, value] : answer.headers)
      if (passes(name)) add_field(out_, name, value);
    if (answer.length) add_field(out_, "Content-Length", std::to_string(*answer.length));
    if (current_.in_chunks) out_ += "Transfer-Encoding: chunked\r\n";
    if (upgraded) add_field(out_ += "Connection: Upgrade\r\n", "Upgrade", answer.headers.get("Upgrade"));
    else if (!current_.info.keep_alive) out_ += "Connection: close\r\n";
    else if (current_.info.minor_version == 0) out_ += "Connection: keep-alive\r\n";
    out_ += "\r\n";
    want_turn();
  }

  void on_data(std::string_view data) override {
    if (visit_ && current_.with_body) visit_->sent(data.size());
    if (current_.in_chunks) add_chunk(out_, data);
    else if (current_.with_body) out_ += data;
    want_turn();
  }

  void on_end(const http::Headers&) override {
    on_data("");
    current_.unframed_body_open = false;
    current_.over = true;
  }

  void on_broken() override {
    current_.info.keep_alive = false;
    current_.over = true;
    want_turn();
  }

  bool is_full() const override { return backed_up(); }
  void on_room() override { want_turn(); }
  void on_drained() override { exchange_ ? exchange_->resume() : want_turn(); }
  void on_closed() override { exchange_.reset(); }
  std::string_view client() const override { return visitor_.name; }
  size_t bytes_kept() const override { return 2 * current_.head_bytes; }

  // While a pod is asked, its wire watches the time.
  MonoTime deadline() const override {
    return !out_.empty() ? wrote_ + kClientReadsWithin : exchange_ ? MonoTime::max() : head_due_;
  }

  Switchboard& board_;
  const Visitor visitor_;
  MonoTime head_due_;
  size_t searched_ = 0;
  bool used_ = false;
  std::optional<Visit> visit_;
  std::optional<Exchange> exchange_;
  struct Progress {
    http::HeadInfo info{};
    BodyReader body{0};
    size_t head_bytes = 0;
    bool answered = false, with_body = false, in_chunks = false, over = false, becomes_relay = false;
    bool unframed_body_open = false;  // a body without length or chunks has begun and not ended
  } current_;
};

}  // namespace

std::shared_ptr<Wire> make_http1_client_wire(Switchboard& board, http::Transport transport, Visitor visitor) {
  return std::make_shared<Http1ClientWire>(board, std::move(transport), std::move(visitor));
}

}  // namespace skerry::ingress
