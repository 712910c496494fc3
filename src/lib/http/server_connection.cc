#include "lib/http/server_connection.h"

#include <algorithm>
#include <utility>

#include "lib/base/log.h"
#include "lib/http/http1_exchange.h"
#include "lib/http/http2_connection.h"
#include "lib/http/response_writer.h"

namespace skerry::http {
namespace {

constexpr size_t kMaxAhead = 64 << 10;  // input kept while a request is being answered
constexpr int kMaxEmptyLines = 8;

}  // namespace

void ServerConnection::open() {
  events_ = EPOLLIN | (transport_.tls() ? uint32_t{EPOLLONESHOT} : 0);
  shared_->open.insert(this);
  shared_->loop->add(transport_.fd(), events_, shared_from_this());
  idle_since_ = shared_->loop->now();
  if (transport_.tls()) set_timeout(shared_->options.handshake_timeout);
  else expect_first_request();
}

void ServerConnection::expect_first_request() {
  state_ = State::kHead;
  set_timeout(patience());
}

void ServerConnection::drain() {
  if (state_ == State::kHandshake || state_ == State::kHead || state_ == State::kBody) close();
}

std::shared_ptr<Request> ServerConnection::request() {
  std::lock_guard l(mutex_);
  return request_;
}

void ServerConnection::forget_request() {
  std::shared_ptr<Request> gone;  // after the lock
  std::lock_guard l(mutex_);
  gone.swap(request_);
  head_bytes_ = 0;
  at_work_ = false;
}

size_t ServerConnection::held() const {
  size_t bytes = input_.size() + head_bytes_;
  if (request_ && state_ != State::kGate) bytes += request_->body.size();
  if (taken_) bytes += taken_->held();
  return bytes;
}

void ServerConnection::add_shares_of_bytes(std::vector<Share>& shares) {
  const size_t bytes = held() + out_.weight();
  if (bytes == 0) return;
  const bool has_body = at_work_ && !request_->body.empty();
  shares.push_back({shared_from_this(), {party(), bytes, shared_->loop->now() - waiting_since_, !has_body}});
}

void ServerConnection::cut() {
  if (taken_) return taken_->abort();
  state_ == State::kBody ? refuse(too_many_requests()) : close();
}

void ServerConnection::count_waiting() {
  const size_t bytes = state_ == State::kClosed ? 0 : held() + out_.pending();
  if (counted_ == 0 && bytes > 0) waiting_since_ = shared_->loop->now();
  shared_->count_waiting(counted_, bytes);
}

void ServerConnection::set_timeout(std::chrono::nanoseconds after) {
  shared_->loop->set_deadline(*this, shared_->loop->now() + after);
}

void ServerConnection::on_ready(uint32_t events) {
  auto self = shared_from_this();
  ready(events);
  count_waiting();
}

void ServerConnection::ready(uint32_t events) {
  if (state_ == State::kHandshake) return request_handshake_step();
  if ((events & (EPOLLHUP | EPOLLERR)) != 0 && (events & EPOLLIN) == 0) return close();
  if ((events & (EPOLLHUP | EPOLLERR)) != 0 && (state_ == State::kAnswering || state_ == State::kGate)) return close();
  if ((events & EPOLLIN) != 0 && (state_ == State::kAnswering || state_ == State::kGate)) sent_ahead_ = true;
  if (events & EPOLLIN) read();
  if (state_ != State::kClosed) advance();
}

// During the handshake epoll reports the socket only once, so it is silent while the pool has the transport.
void ServerConnection::request_handshake_step() {
  if (!handshake_)
    handshake_ = std::make_unique<HandshakePool::Handshake>(shared_->handshakes, transport_, [this] { wake(); });
  handshake_->request_step(party().grouped());
}

void ServerConnection::take_handshake_step() {
  auto step = handshake_ ? handshake_->take_step() : std::nullopt;
  if (!step) return;
  switch (step->io) {
    case Transport::Io::kDone:
      handshake_.reset();
      peer_ = std::move(step->peer);
      if (transport_.protocol() == "h2") return go_on_with_http2();
      know_peer();
      expect_first_request();
      read();
      return state_ == State::kClosed ? void() : advance();
    case Transport::Io::kWantRead:
      events_ = EPOLLIN | EPOLLONESHOT;
      break;
    case Transport::Io::kWantWrite:
      events_ = EPOLLOUT | EPOLLONESHOT;
      break;
    default:
      LOG_DEBUG("http", remote_ << ": " << step->error);
      return close();
  }
  shared_->loop->modify(transport_.fd(), events_);
}

void ServerConnection::go_on_with_http2() {
  state_ = State::kClosed;
  shared_->open.erase(this);
  shared_->loop->remove(transport_.fd());
  std::make_shared<Http2Connection>(shared_, std::move(transport_), peer_, remote_, local_)->open();
}

void ServerConnection::read() {
  for (size_t round = 0; round < kReadRoundBytes && state_ != State::kClosed && !peer_ended_;) {
    bool ahead = state_ == State::kGate || state_ == State::kAnswering || state_ == State::kStreaming;
    if (ahead && input_.size() >= kMaxAhead) return;
    size_t n = 0;
    Transport::Io io = transport_.read(shared_->loop->scratch(), EventLoop::kScratchBytes, n);
    if (io == Transport::Io::kWantRead || io == Transport::Io::kWantWrite) return;
    if (io == Transport::Io::kFailed) return close();
    if (io == Transport::Io::kEnd) {
      peer_ended_ = true;
      if (state_ == State::kHead) transport_.shutdown_write();  // RFC 8446, section 6.1
      // A stream's reader that ends its side is gone; requests that are here already are still answered.
      if (state_ != State::kAnswering && state_ != State::kGate) close();
      return;
    }
    round += n;
    if (state_ == State::kLingering) continue;
    if (state_ == State::kHead && input_.empty()) set_timeout(shared_->options.head_timeout);
    input_.append(shared_->loop->scratch(), n);
    process_input();
    if (!expects_more_input(n)) return;
  }
  if (state_ == State::kClosed || !transport_.has_buffered()) return;
  read_on_ = true;
  wake();
}

void ServerConnection::process_input() {
  while (true) {
    bool more = state_ == State::kHead ? process_head() : state_ == State::kBody ? process_body() : false;
    if (!more) return;
  }
}

bool ServerConnection::process_head() {
  if (shared_->draining) {
    close();
    return false;
  }
  if (scanned_ < 2) {  // RFC 9112 2.2: empty lines may stand before a request
    size_t blank = 0;
    while (input_.compare(blank, 2, "\r\n") == 0 && ++empty_lines_ <= kMaxEmptyLines) blank += 2;
    if (empty_lines_ > kMaxEmptyLines) {
      refuse(Error(Reason::kBadRequest, "nothing but empty lines"));
      return false;
    }
    if (blank > 0) scanned_ = 0;
    input_.erase(0, blank);
  }
  size_t end = input_.find("\r\n\r\n", scanned_ > 3 ? scanned_ - 3 : 0);
  scanned_ = input_.size();
  size_t size = end == input_.npos ? input_.size() : end + 4;
  if (size > shared_->options.max_head_bytes) {
    refuse(head_too_large());
    return false;
  }
  if (end == input_.npos) return false;
  {
    std::lock_guard l(mutex_);
    request_ = std::make_shared<Request>();
  }
  auto head = parse_request_head(std::string_view(input_).substr(0, size), *request_);
  if (!head) {
    refuse(head.error());
    return false;
  }
  head_ = *head;
  input_.erase(0, size);
  scanned_ = 0;
  empty_lines_ = 0;
  head_bytes_ = size;
  introduce(*request_);
  if (!head_.chunked && head_.content_length > shared_->options.max_body_bytes) {
    refuse(body_too_large());
    return false;
  }
  const bool is_here = !head_.chunked && head_.content_length <= input_.size();
  if (shared_->options.gate && !is_here) {
    ask_gate();
    return false;
  }
  begin_body();
  return true;
}

void ServerConnection::ask_gate() {
  state_ = State::kGate;
  shared_->loop->set_deadline(*this, MonoTime::max());
  know_peer();
  // A refusal leaves the body unread.
  auto exchange = std::make_shared<Http1Exchange>(self(), head_.minor_version, false);
  shared_->work(party(), *request_, [exchange](Workers::Place& place) { run_gate(exchange, place); });
}

void ServerConnection::begin_body() {
  if (head_.chunked) chunks_ = std::make_unique<ChunkDecoder>();
  if (head_.expect_continue && input_.empty()) {
    static const Bytes kContinue = make_bytes("HTTP/1.1 100 Continue\r\n\r\n");
    push(std::span<const Bytes>(&kContinue, 1), SIZE_MAX);
  }
  state_ = State::kBody;
  body_since_ = shared_->loop->now();
}

bool ServerConnection::process_body() {
  if (chunks_) {
    auto used = chunks_->feed(input_, request_->body, shared_->options.max_body_bytes);
    if (!used) {
      refuse(used.error().code == 413 ? body_too_large() : used.error());
      return false;
    }
    input_.erase(0, *used);
  } else {
    size_t missing = head_.content_length - request_->body.size();
    if (request_->body.empty() && input_.size() <= missing) {
      request_->body = std::exchange(input_, {});
      if (missing > 0) request_->body.reserve(head_.content_length);
    } else {
      request_->body.append(input_, 0, missing);
      input_.erase(0, missing);
    }
  }
  if (chunks_ ? chunks_->done() : request_->body.size() == head_.content_length) {
    chunks_.reset();
    dispatch();
    return false;
  }
  shared_->loop->set_deadline(*this, body_due(body_since_, request_->body.size()));
  return false;
}

void ServerConnection::dispatch() {
  state_ = State::kAnswering;
  shared_->loop->set_deadline(*this, MonoTime::max());
  at_work_ = true;
  know_peer();
  // Behind a refused upgrade may come what was meant for the other protocol.
  const bool keep_alive = head_.keep_alive && !request_->is_upgrade();
  auto exchange = std::make_shared<Http1Exchange>(self(), head_.minor_version, keep_alive);
  shared_->work(party(), *request_, [exchange](Workers::Place& place) { run_handler(exchange, place); });
}

bool ServerConnection::answered(Answer answer) {
  {
    std::lock_guard l(mutex_);
    if (closed_) return false;
    answer_ = std::move(answer);
  }
  wake();
  return true;
}

void ServerConnection::abort() {
  abort_wanted_ = true;
  wake();
}

void ServerConnection::on_wake() {
  auto self = shared_from_this();
  woken();
  count_waiting();
}

void ServerConnection::woken() {
  if (state_ == State::kClosed || state_ == State::kTakenOver) return;
  if (abort_wanted_) return close();
  if (state_ == State::kHandshake) return take_handshake_step();
  if (admitted_.exchange(false) && state_ == State::kGate) {
    if (shared_->draining) return close();
    begin_body();
    process_input();
    if (state_ == State::kBody && peer_ended_) return close();
    read_on_ = state_ == State::kBody;
  }
  if (std::exchange(read_on_, false)) read();
  if (state_ != State::kClosed) advance();
}

void ServerConnection::on_deadline() {
  if (state_ == State::kHead && input_.empty()) return close();  // idle
  if (state_ == State::kHead || state_ == State::kBody) {
    return refuse(request_late());
  }
  close();
}

// Brings everything forward that can go: what waits is written, an answer is ended, the next request begun.
void ServerConnection::advance() {
  auto self = shared_from_this();
  while (true) {
    if ((state_ == State::kAnswering || state_ == State::kGate) && !current_ && take_answer()) {
      state_ = State::kAnswering;
      forget_request();
    }
    if (current_ && current_->kind == Answer::Kind::kTakeOver) return hand_over(current_->taken);
    if (current_ && current_->kind == Answer::Kind::kStream) state_ = State::kStreaming;
    // Asked before flushing: what was pushed before it finished is written by this flush or still pending.
    bool ended = current_ && (current_->kind == Answer::Kind::kWhole || current_->stream->finished());
    if (!flush()) return;
    if (!current_ || !ended || waiting_) break;
    finish_answer();
    if (state_ == State::kClosed || state_ == State::kLingering) return;
    process_input();
    if (state_ == State::kHead && transport_.has_buffered()) read();
    if (peer_ended_ && (state_ == State::kHead || state_ == State::kBody)) close();
    if (state_ == State::kClosed) return;
    if (state_ == State::kAnswering) break;  // its answer wakes this connection, after the others have had their turn
  }
  listen();
}

bool ServerConnection::take_answer() {
  std::lock_guard l(mutex_);
  current_ = std::exchange(answer_, std::nullopt);
  return current_.has_value();
}

bool ServerConnection::flush() {
  bool progress = false;
  Transport::Io io = out_.flush(transport_, shared_->loop->scratch(), progress);
  if (io == Transport::Io::kFailed || io == Transport::Io::kEnd) {
    close();
    return false;
  }
  bool was_waiting = waiting_;
  waiting_ = io != Transport::Io::kDone;
  if (waiting_ && (progress || !was_waiting)) set_timeout(shared_->options.write_timeout);
  if (waiting_) return true;
  if (state_ == State::kAnswering || state_ == State::kStreaming) shared_->loop->set_deadline(*this, MonoTime::max());
  if (state_ == State::kStreaming && progress) current_->stream->drained();
  return true;
}

void ServerConnection::finish_answer() {
  bool keep = current_->keep_alive && !shared_->draining;
  auto stream = std::move(current_->stream);
  current_.reset();
  if (stream) stream->ended();
  if (!keep) {
    transport_.shutdown_write();
    if (peer_ended_) return close();
    state_ = State::kLingering;
    set_timeout(kLinger);
    std::string().swap(input_);
    events_ = EPOLLIN;
    shared_->loop->modify(transport_.fd(), events_);
    return;
  }
  state_ = State::kHead;
  scanned_ = 0;
  used_ = true;
  idle_since_ = shared_->loop->now();
  if (input_.empty()) std::string().swap(input_);
  set_timeout(input_.empty() ? shared_->options.idle_timeout : shared_->options.head_timeout);
}

// It stays a connection like others, with what waits in the stream, until that has ended.
void ServerConnection::hand_over(std::shared_ptr<SocketStream> taken) {
  auto kept = self();
  shared_->loop->remove(transport_.fd());
  shared_->loop->set_deadline(*this, MonoTime::max());
  state_ = State::kTakenOver;
  taken_ = taken;
  // A session cannot be resumed, and its client may pause: a pager, or TCP's back-off behind a full receive buffer.
  constexpr int kSessionTimeoutFactor = 10;
  taken->attach(std::move(transport_), std::exchange(input_, {}), kept,
                shared_->options.write_timeout * kSessionTimeoutFactor);
}

// An answer of the server's own to something that is no request; then the connection ends.
void ServerConnection::refuse(const Error& error) {
  auto [status, headers, body] = refusal(request_.get(), error);
  headers.set("Connection", "close");
  Bytes response = make_bytes(response_head(status, headers) + body);
  push(std::span<const Bytes>(&response, 1), SIZE_MAX);
  forget_request();
  chunks_.reset();
  std::string().swap(input_);
  state_ = State::kAnswering;
  current_ = Answer{.keep_alive = false};
  shared_->loop->wake(shared_from_this());
}

void ServerConnection::listen() {
  bool ahead = state_ == State::kGate || state_ == State::kAnswering || state_ == State::kStreaming;
  // While a handler works, reading stops as soon as something has come. Few clients send ahead, so most requests need
  // no call to epoll_ctl. While a stream runs, reading tells us that its reader has gone.
  if (!ahead) sent_ahead_ = false;
  bool want_read = state_ == State::kStreaming ? input_.size() < kMaxAhead && !peer_ended_ : !sent_ahead_;
  uint32_t events = (want_read ? uint32_t{EPOLLIN} : 0) | (waiting_ ? uint32_t{EPOLLOUT} : 0);
  if (events == events_) return;
  events_ = events;
  shared_->loop->modify(transport_.fd(), events);
}

void ServerConnection::close() {
  if (state_ == State::kClosed) return;
  auto self = shared_from_this();
  state_ = State::kClosed;
  handshake_.reset();
  shared_->open.erase(this);
  std::optional<Answer> answer;
  {
    std::lock_guard l(mutex_);
    closed_ = true;
    answer = std::exchange(answer_, std::nullopt);
  }
  if (transport_.fd() >= 0) shared_->loop->remove(transport_.fd());
  out_.close();
  transport_.close();
  taken_.reset();
  std::string().swap(input_);
  forget_request();
  for (auto* each : {&current_, &answer}) {
    if (*each && (*each)->stream) (*each)->stream->ended();
    if (*each && (*each)->taken && each != &current_) (*each)->taken->attach_failed();
  }
  current_.reset();
  count_waiting();
}

}  // namespace skerry::http
