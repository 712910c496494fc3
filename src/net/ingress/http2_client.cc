// HTTP/2 from a client.
#include <list>

#include "lib/http/parser.h"
#include "net/ingress/client_wire.h"
#include "net/ingress/http2.h"

namespace skerry::ingress {
namespace {

using http::Http2Session;

// A head is written out as HTTP/1.1 and given to that parser: what passes here can be said there.
struct Http2Head {
  std::string method, path, host, cookies, fields;
  size_t bytes = 0;

  void add(std::string_view name, std::string_view value) {
    if (bytes <= kMostHeadBytes) bytes += name.size() + value.size() + 4;
    if (bytes > kMostHeadBytes || name == ":scheme") return;
    if (name == ":method") method = value;
    else if (name == ":path") path = value;
    else if (name == ":authority" || (name == "host" && (host.empty() || host == value))) host = value;
    else if (name == "cookie") cookies.append(cookies.empty() ? "" : "; ").append(value);
    else add_field(fields, name, value);
  }
  std::string text() const {
    return method + " " + path + " HTTP/1.1\r\nHost: " + host + "\r\n" + fields +
           (cookies.empty() ? "" : "cookie: " + cookies + "\r\n") + "\r\n";
  }
};

// What has come of a request's body and waits for the pod. It is in pieces, so that taking one moves no others.
class WaitingBody {
 public:
  void append(std::string_view data) {
    if (data.empty()) return;
    if (pieces_.empty() || pieces_.back().size() + data.size() > kBacklogBytes) pieces_.emplace_back();
    pieces_.back() += data;
    size_ += data.size();
  }
  std::string take_piece() {
    std::string piece = std::move(pieces_.front());
    pieces_.pop_front();
    size_ -= piece.size();
    return piece;
  }
  size_t size() const { return size_; }

 private:
  std::list<std::string> pieces_;
  size_t size_ = 0;
};

class ClientStream final : public Receiver {
 public:
  ClientStream(Wire& wire, Http2Session& session, int32_t id, Switchboard& board, const Visitor& visitor,
               Budget& windows_of_connection)
      : wire_(wire),
        session_(session),
        windows_of_proxy_(board.upload_windows),
        windows_of_connection_(windows_of_connection),
        id_(id),
        moved_(board.wires.loop.now()),
        visit_(board.setup, visitor),
        exchange_(board, visit_.visitor(), *this) {}

  // What has come.
  Http2Head head;
  WaitingBody body;
  bool head_whole = false, body_whole = false;

  void before_writing() {
    if (head_whole && !std::exchange(started_, true)) start();
    if (exchange_.wants_body()) {
      if (std::exchange(expects_, false) && !answered_) session_.send_continue(id_);
      pass_body_on();
    }
    // Only now: gRPC tells an answer that is all head by its one frame.
    const bool all_head = out_.whole && out_.data.empty() && out_.trailers.size() == 0;
    if (fields_.size() > 0)
      session_.respond(id_, http::http2_fields(std::exchange(fields_, {})), all_head ? nullptr : &out_);
    else if (has_output()) session_.resume(id_);
    waiting_ = out_.data.size();
  }

  void after_writing(MonoTime now) {
    if (out_.data.size() < waiting_ || has_output() != had_output_) moved_ = now;
    had_output_ = has_output();
    if (waiting_ >= kBacklogBytes && !is_full()) exchange_.resume();
  }

  MonoTime deadline() const { return !started_ || had_output_ ? moved_ + kClientReadsWithin : MonoTime::max(); }
  size_t bytes_kept() const { return sizeof *this + 3 * head.bytes + body.size() + out_.data.capacity(); }

  void on_broken() override {
    session_.reset(id_, http::Http2Error::kInternal);
    wire_.want_turn();
  }

 private:
  bool has_output() const { return out_.whole || !out_.data.empty(); }

  void pass_body_on() {
    while (body.size() > 0 && exchange_.wants_body()) {
      const std::string piece = body.take_piece();
      session_.consume(id_, piece.size());
      passed_on_ += piece.size();
      exchange_.send(piece);
    }
    if (body_whole && body.size() == 0) {
      window_leases_ = {};
      exchange_.finish();
    } else if (!body_whole && passed_on_ >= kBacklogBytes && !std::exchange(widened_, true)) {
      widen_window();
    }
  }

  // A client sends one window per round trip, and all of it may have to wait here. So only an upload that a pod is
  // taking gets a wide one, and less as the budgets run out.
  void widen_window() {
    constexpr size_t kMostExtraBytes = 1 << 20;
    const size_t bytes = std::min({kMostExtraBytes, windows_of_connection_.left() / 2, windows_of_proxy_.left() / 4});
    window_leases_ = {windows_of_connection_.take(bytes), windows_of_proxy_.take(bytes)};
    session_.set_window(id_, Http2Session::kInitialWindow + static_cast<int32_t>(bytes));
  }

  void start() {
    if (head.bytes > kMostHeadBytes) return reply(*this, 431);
    const auto info = http::parse_request_head(head.text(), exchange_.request);
    visit_.begin(exchange_.request, "HTTP/2");
    if (!info) return reply(*this, info.error().code);
    expects_ = info->expect_continue;
    std::optional<uint64_t> length;  // nghttp2 holds the body to it
    if (exchange_.request.headers.has("Content-Length")) length = info->content_length;
    else if (body_whole) length = body.size();
    exchange_.start(length);
  }

  void on_head(Answer& answer) override {
    answered_ = true;
    visit_.answered(answer.status);
    with_body_ = has_body(head.method, answer.status);
    fields_.add(":status", std::to_string(answer.status));
    const EndToEnd passes(answer.headers);
    for (const auto& [name, value] : answer.headers)
      if (passes(name)) fields_.add(name, value);
    if (answer.length) fields_.add("content-length", std::to_string(*answer.length));
    wire_.want_turn();
  }

  void on_data(std::string_view data) override {
    if (with_body_) out_.data += data, visit_.sent(data.size());
    wire_.want_turn();
  }

  void on_end(const http::Headers& trailers) override {
    out_.trailers = trailers;
    out_.whole = true;
    wire_.want_turn();
  }

  bool is_full() const override { return out_.data.size() >= kBacklogBytes; }
  void on_room() override { wire_.want_turn(); }

  Wire& wire_;
  Http2Session& session_;
  Budget &windows_of_proxy_, &windows_of_connection_;
  std::pair<Budget::Lease, Budget::Lease> window_leases_;
  uint64_t passed_on_ = 0;  // bytes of the body
  bool widened_ = false;
  const int32_t id_;
  MonoTime moved_;
  http::Headers fields_;  // of the answer, until they are sent
  http::Http2Buffer out_;
  size_t waiting_ = 0;
  bool started_ = false, expects_ = false, answered_ = false, with_body_ = false, had_output_ = false;
  Visit visit_;
  Exchange exchange_;
};

class Http2ClientWire final : public Wire, Http2Session::Listener {
 public:
  Http2ClientWire(Switchboard& board, Visitor visitor)
      : Wire(board.wires, {}),
        board_(board),
        visitor_(std::move(visitor)),
        idle_since_(now()),
        session_(*this, http2_options(/*is_server=*/true)) {}

 private:
  size_t work(std::string_view input) override {
    if (ended_ || broken_) return close(), 0;
    if (backed_up()) input = {};  // who does not read gets to ask no more
    if (const auto failure = session_.receive(input)) return close(), 0;
    if (wires_.draining() && !std::exchange(announced_shutdown_, true)) session_.announce_shutdown();
    for (auto& [id, stream] : streams_) stream.before_writing();
    if (!session_.write_to(out_, kBacklogBytes)) {
      streams_.clear();
      leave();
    }
    for (auto& [id, stream] : streams_) stream.after_writing(now());
    return input.size();
  }

  ClientStream* find(int32_t id) {
    const auto it = streams_.find(id);
    return it == streams_.end() ? nullptr : &it->second;
  }

  bool on_header(int32_t id, std::string_view name, std::string_view value) override {
    ClientStream& stream =
        streams_.try_emplace(id, *this, session_, id, board_, visitor_, upload_windows_).first->second;
    if (!stream.head_whole) stream.head.add(name, value);
    return true;
  }
  void on_headers_end(int32_t id) override {
    if (ClientStream* stream = find(id)) stream->head_whole = true;
  }
  void on_data(int32_t id, std::string_view data) override {
    if (ClientStream* stream = find(id)) stream->body.append(data);
  }
  void on_end_of_stream(int32_t id) override {
    if (ClientStream* stream = find(id)) stream->body_whole = true;
  }
  void on_stream_closed(int32_t id, http::Http2Error) override {
    streams_.erase(id);
    idle_since_ = now();
  }

  MonoTime deadline() const override {
    if (!out_.empty()) return wrote_ + kClientReadsWithin;
    MonoTime first = streams_.empty() ? idle_since_ + kNextHeadWithin : MonoTime::max();
    for (const auto& [id, stream] : streams_) first = std::min(first, stream.deadline());
    return first;
  }

  void on_late() override {
    if (!out_.empty()) return close();
    if (streams_.empty()) session_.terminate(http::Http2Error::kNone);
    for (auto& [id, stream] : streams_)
      if (stream.deadline() <= now()) stream.on_broken();
  }

  size_t bytes_kept() const override {
    size_t bytes = Http2Session::kMemoryBytes;
    for (const auto& [id, stream] : streams_) bytes += stream.bytes_kept();
    return bytes;
  }

  void on_drained() override { want_turn(); }
  void on_closed() override { streams_.clear(); }
  std::string_view client() const override { return visitor_.name; }

  Switchboard& board_;
  const Visitor visitor_;
  MonoTime idle_since_;
  bool announced_shutdown_ = false;
  Http2Session session_;
  Budget upload_windows_{3 << 20};
  std::map<int32_t, ClientStream> streams_;
};

}  // namespace

std::shared_ptr<Wire> make_http2_client_wire(Switchboard& board, Visitor visitor) {
  visitor.mesh.speaks_http2 = static_cast<bool>(visitor.mesh.address);
  return std::make_shared<Http2ClientWire>(board, std::move(visitor));
}

}  // namespace skerry::ingress
