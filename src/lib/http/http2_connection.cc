#include "lib/http/http2_connection.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cassert>
#include <cstring>
#include <utility>

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/http/parser.h"
#include "lib/http/response_writer.h"

namespace skerry::http {
namespace {

constexpr size_t kWriteRoundBytes = 1 << 20;  // then others have their turn
// What is read of a body before anybody knows whose it is: no more than a head may have.
constexpr size_t kUnaskedBytes = 16 << 10;
constexpr int32_t kConnectionWindow = 1 << 20, kBodyWindow = 1 << 20;
// Frames, beside two for each stream. Many of them are made by a few bytes that refuse a stream.
constexpr size_t kMostAnswersWaiting = 1000;
constexpr size_t kHeaderTableBytes = 1024;  // of those we send
constexpr int kMostMonsters = 16;           // then the connection ends
// A client may cancel this many streams at once, and then one in each interval.
constexpr int kCancellationBurst = 1000;
constexpr std::chrono::milliseconds kCancellationInterval{30};

bool of_one_hop(std::string_view name) {
  for (std::string_view hop : {"Connection", "Keep-Alive", "Proxy-Connection", "Transfer-Encoding", "Upgrade"})
    if (equal_ignoring_case(name, hop)) return true;
  return false;
}

Http2Field header_line(std::string_view name, std::string_view value) {
  // What is new in every answer would only fill the table of headers that each connection keeps.
  return {name, value, !equal_ignoring_case(name, "Date") && !equal_ignoring_case(name, "Audit-Id")};
}

}  // namespace

Http2Connection::Http2Connection(std::shared_ptr<ServerShared> shared, Transport transport,
                                 std::shared_ptr<const PeerCertificate> peer, std::string remote, std::string local)
    : Connection(std::move(shared), std::move(transport), std::move(peer), std::move(remote), std::move(local)),
      max_streams_(peer_ && peer_->verified ? kMaxStreamsKnown : kMaxStreams) {}

void Http2Connection::open() {
  auto self = shared_from_this();
  idle_since_ = written_ = shared_->loop->now();
  // on_reset() limits resets, because nghttp2 goes on accepting streams until its GOAWAY is sent.
  const Http2Session::Options options{.is_server = true,
                                      .max_streams = max_streams_,
                                      .max_header_list_bytes = static_cast<uint32_t>(shared_->options.max_head_bytes),
                                      .connection_window = kConnectionWindow,
                                      .header_table_bytes = kHeaderTableBytes,
                                      .round_robin = true,
                                      .limits_resets = false};
  session_ = std::make_unique<Http2Session>(static_cast<Listener&>(*this), options);
  shared_->open.insert(this);
  events_ = EPOLLIN;
  shared_->loop->add(transport_.fd(), events_, self);
  read();
  advance();
}

// ---- what the client sends ------------------------------------------------------------------------------

Http2Exchange* Http2Connection::find(int32_t id) const {
  const auto found = exchanges_.find(id);
  return found == exchanges_.end() ? nullptr : found->second.get();
}

bool Http2Connection::on_headers_begin(int32_t id, bool opens_stream) {
  block_ = 0;
  if (!opens_stream) return true;
  // Who cancels his requests does not get more threads than who waits for them.
  if (shared_->draining || going_away_ || at_work_ >= 2 * max_streams_ || heads_ > max_streams_ * kMaxHeadsPerStream) {
    session_->reset(id, Http2Error::kRefusedStream);
    return false;
  }
  know_peer();
  auto exchange = std::make_shared<Http2Exchange>(self(), id, party());
  exchange->since_ = shared_->loop->now();
  exchange->head_held_ = sizeof *exchange + sizeof *exchange->request_;
  heads_ += exchange->head_held_;
  list(*exchange);
  exchanges_.emplace(id, std::move(exchange));
  return true;
}

bool Http2Connection::on_header(int32_t id, std::string_view name, std::string_view value) {
  // The rest is decoded then, but no longer checked.
  if (!has_room_for(name.size() + value.size())) return false;
  if (Http2Exchange* x = find(id)) header(*x, name, value);
  return true;
}

void Http2Connection::on_headers_end(int32_t id) {
  if (Http2Exchange* x = find(id)) head_complete(*x);
}

void Http2Connection::on_data(int32_t id, std::string_view bytes) {
  if (Http2Exchange* x = find(id)) body(*x, bytes);
}

// HPACK makes kilobytes of one byte, and each of them costs time.
bool Http2Connection::has_room_for(size_t header) {
  block_ += header + 32;
  if (block_ <= 2 * shared_->options.max_head_bytes) return true;
  ++monsters_;
  return false;
}

void Http2Connection::header(Http2Exchange& x, std::string_view name, std::string_view value) {
  if (x.state_ != Http2Exchange::State::kHead) return;
  const size_t most = shared_->options.max_head_bytes;
  x.head_bytes_ += name.size() + value.size() + 32;  // as RFC 9113 counts them
  if (x.request_->headers.size() >= kMaxHeaders) x.head_bytes_ = most + 1;
  if (x.head_bytes_ > most) return;  // head_complete() tells it
  const size_t takes = name.size() + value.size() + sizeof(std::pair<std::string, std::string>);
  x.head_held_ += takes;
  heads_ += takes;
  Request& request = *x.request_;
  if (name == ":method") request.method = value;
  else if (name == ":path") request.target = value;
  else if (name == ":authority") request.headers.add("Host", std::string(value));
  else if (name[0] != ':' && (name != "host" || !request.headers.has("Host")))
    request.headers.add(std::string(name), std::string(value));
}

void Http2Connection::head_complete(Http2Exchange& x) {
  if (x.state_ != Http2Exchange::State::kHead) return;
  x.state_ = Http2Exchange::State::kBody;
  x.since_ = shared_->loop->now();
  Request& request = *x.request_;
  introduce(request);
  list(x);
  x.is_head_ = request.method == "HEAD";
  if (x.head_bytes_ > shared_->options.max_head_bytes) return refuse(x, head_too_large());
  if (auto target = parse_target(request); !target) return refuse(x, target.error());
  if (parse_int(request.headers.get("Content-Length")).value_or(0) > int64_t(shared_->options.max_body_bytes))
    refuse(x, body_too_large());
}

void Http2Connection::body(Http2Exchange& x, std::string_view bytes) {
  if (x.state_ != Http2Exchange::State::kBody) return;  // its answer did not wait for it
  x.body_.append(bytes);
  list(x);
  if (x.gate_ == Http2Exchange::Gate::kAsked) return;  // the window bounds it
  if (x.body_.size() > shared_->options.max_body_bytes) return refuse(x, body_too_large());
  if (x.gate_ == Http2Exchange::Gate::kPassed) session_->consume(x.id_, bytes.size());
}

void Http2Connection::on_end_of_stream(int32_t id) {
  Http2Exchange* x = find(id);
  if (x == nullptr) return;
  x->whole_ = true;
  if (x->state_ == Http2Exchange::State::kBody && x->gate_ != Http2Exchange::Gate::kAsked) dispatch(*x);
}

void Http2Connection::on_stream_closed(int32_t id, Http2Error /*error*/) {
  auto found = exchanges_.find(id);
  if (found == exchanges_.end()) return;
  auto exchange = std::move(found->second);
  exchanges_.erase(found);
  if (exchange->state_ != Http2Exchange::State::kClosed) exchange->end();
  used_ = true;
  idle_since_ = shared_->loop->now();
}

void Http2Connection::on_reset() {
  const MonoTime now = shared_->loop->now();
  cancellations_paid_at_ = std::max(cancellations_paid_at_, now) + kCancellationInterval;
  if (cancellations_paid_at_ - now > kCancellationBurst * kCancellationInterval) go_away(Http2Error::kEnhanceYourCalm);
}

// A client sends again whatever comes after the stream that the GOAWAY names, so none of that may reach a handler.
void Http2Connection::go_away(Http2Error error) {
  if (std::exchange(going_away_, true)) return;
  session_->refuse_new_streams(error);
}

// ---- requests and answers -------------------------------------------------------------------------------

void Http2Connection::read_body(Http2Exchange& x) {
  if (x.state_ != Http2Exchange::State::kBody || x.whole_ || x.gate_ != Http2Exchange::Gate::kNotAsked) return;
  const auto length = parse_int(x.request_->headers.get("Content-Length"));
  const bool small = length && *length <= static_cast<int64_t>(kUnaskedBytes) && !x.request_->headers.has("Expect");
  if (small && x.body_.size() <= kUnaskedBytes) return;
  if (!shared_->options.gate) return welcome_body(x);
  x.gate_ = Http2Exchange::Gate::kAsked;
  work(x, run_gate);
}

void Http2Connection::welcome_body(Http2Exchange& x) {
  x.gate_ = Http2Exchange::Gate::kPassed;
  x.since_ = shared_->loop->now();
  if (x.body_.size() > shared_->options.max_body_bytes) return refuse(x, body_too_large());
  if (x.whole_) return dispatch(x);
  if (x.body_.empty() && equal_ignoring_case(x.request_->headers.get("Expect"), "100-continue"))
    session_->send_continue(x.id_);
  session_->set_window(x.id_, kBodyWindow);
  session_->consume(x.id_, x.body_.size());
}

void Http2Connection::dispatch(Http2Exchange& x) {
  x.state_ = Http2Exchange::State::kAnswering;
  x.body_at_work_ = x.body_.size();
  x.request_->body = std::exchange(x.body_, {});
  work(x, run_handler);
}

void Http2Connection::work(Http2Exchange& x, ExchangeJob job) {
  ++at_work_;
  // Counts until the job has ended, or been dropped.
  std::shared_ptr<void> counted(nullptr, [kept = self()](void*) { --kept->at_work_; });
  shared_->work(x.party(), *x.request_,
                [job, exchange = x.shared_from_this(), counted](Workers::Place& place) { job(exchange, place); });
}

void Http2Connection::changed(std::shared_ptr<Http2Exchange> exchange, bool wakes) {
  {
    std::lock_guard l(mutex_);
    if (closed_) return;
    changed_.push_back(std::move(exchange));
  }
  if (wakes) shared_->loop->wake(shared_from_this());
}

void Http2Connection::look_at(Http2Exchange& x) {
  if (x.state_ == Http2Exchange::State::kClosed) return;
  if (x.abort_wanted_) return reset(x, Http2Error::kInternal);
  if (x.admitted_.exchange(false) && x.gate_ == Http2Exchange::Gate::kAsked) welcome_body(x);
  std::optional<Http2Exchange::Head> head;
  {
    std::lock_guard l(x.mutex_);
    head.swap(x.head_);
  }
  if (head) {
    x.state_ = Http2Exchange::State::kAnswering;
    x.forget_request();
    send_head(x, *head);
  } else if (std::exchange(x.sleeping_, false)) {
    session_->resume(x.id_);
  }
  list(x);
}

void Http2Connection::send_head(Http2Exchange& x, const Http2Exchange::Head& head) {
  const std::string status = std::to_string(head.status), date = date_now();
  std::vector<std::string> values;  // the lines refer to them
  values.reserve(head.headers.size());
  std::vector<Http2Field> lines;
  lines.reserve(head.headers.size() + 2);
  lines.push_back({":status", status});
  // "Keep-Alive: timeout=N" is how a handler says that this client is to be spared: the kernel asks it for a sign of
  // life only after so many seconds, and the answer has no date, which would be most of it.
  if (const std::string_view spare = head.headers.get("Keep-Alive");
      spare.starts_with("timeout=") && head.status == 204) {
    const int idle = static_cast<int>(std::clamp<int64_t>(parse_int(spare.substr(8)).value_or(0), 60, 3600));
    (void)setsockopt(transport_.fd(), IPPROTO_TCP, TCP_KEEPIDLE, &idle, sizeof idle);
    const int quick = 0;  // its next request is acknowledged by the answer
    (void)setsockopt(transport_.fd(), IPPROTO_TCP, TCP_QUICKACK, &quick, sizeof quick);
  } else {
    lines.push_back(header_line("date", date));
  }
  for (const auto& [name, value] : head.headers)
    if (!of_one_hop(name)) lines.push_back(header_line(name, values.emplace_back(one_line(value))));
  if (!session_->respond(x.id_, lines, head.has_body ? &x : nullptr)) reset(x, Http2Error::kInternal);
  // What has begun goes on. The client's next connection may lead to another server, or have another certificate.
  if ((head.status == 503 || head.status == 401) && head.headers.has_token("Connection", "close"))
    go_away(Http2Error::kNone);
}

// An answer of the server's own.
void Http2Connection::refuse(Http2Exchange& x, const Error& error) {
  auto [status, headers, body] = refusal(x.request_.get(), error);
  x.state_ = Http2Exchange::State::kAnswering;
  x.forget_request();
  x.answer(status, std::move(headers), x.is_head_ ? std::vector<Bytes>{} : std::vector<Bytes>{make_bytes(body)});
}

void Http2Connection::reset(Http2Exchange& x, Http2Error error) {
  if (x.state_ == Http2Exchange::State::kClosed) return;
  session_->reset(x.id_, error);
  x.end();  // it stays ours until the frame has gone
}

// ---- together with the others -----------------------------------------------------------------------------

void Http2Connection::add_shares_of_bytes(std::vector<Share>& shares) {
  for (auto& [id, x] : exchanges_) {
    const size_t bytes = x->held() + x->out_.weight();
    if (bytes == 0) continue;
    shares.push_back({x, {x->party(), bytes, shared_->loop->now() - x->waiting_since_, x->body_at_work_ == 0}});
  }
}

void Http2Connection::cut(Http2Exchange& x) {
  if (!session_) return;
  const bool may_refuse = x.state_ == Http2Exchange::State::kBody && x.gate_ != Http2Exchange::Gate::kAsked;
  may_refuse ? refuse(x, too_many_requests()) : reset(x, Http2Error::kEnhanceYourCalm);
  shared_->loop->wake(shared_from_this());
}

void Http2Connection::cut() {
  if (!session_) return;
  end(Http2Error::kEnhanceYourCalm);
  if (flush()) close();
}

void Http2Connection::drain() {
  if (exchanges_.empty()) {
    end(Http2Error::kNone);
  } else {
    // Requests on their way after this may be sent again elsewhere; what has begun goes on.
    go_away(Http2Error::kNone);
    for (auto& [id, x] : exchanges_)
      if (x->state_ != Http2Exchange::State::kAnswering) reset(*x, Http2Error::kRefusedStream);
  }
  advance();
}

void Http2Connection::list(Http2Exchange& x) {
  if (std::exchange(x.listed_, true)) return;
  listed_.push_back(x.shared_from_this());
}

// What is due has been written: how does it stand now?
void Http2Connection::settle(Http2Exchange& x) {
  x.listed_ = false;
  if (x.state_ == Http2Exchange::State::kClosed) return;
  const MonoTime now = shared_->loop->now();
  const size_t pending = x.out_.pending(), bytes = pending + x.held();
  const bool moved = std::exchange(x.moved_, false);
  if (x.state_ == Http2Exchange::State::kAnswering && pending > 0 && (moved || !x.stuck_)) x.since_ = now;
  x.stuck_ = pending > 0;
  if (x.counted_ == 0 && bytes > 0) x.waiting_since_ = now;
  expect(due(x));
  std::shared_ptr<ServerStream> stream;
  if (moved && pending == 0) {
    std::lock_guard l(x.mutex_);
    stream = x.stream_;
  }
  shared_->count_waiting(x.counted_, bytes);
  if (stream) stream->drained();
}

MonoTime Http2Connection::due(const Http2Exchange& x) const {
  const ServerOptions& options = shared_->options;
  switch (x.state_) {
    case Http2Exchange::State::kHead:
      return x.since_ + options.head_timeout;
    case Http2Exchange::State::kBody:
      if (x.gate_ == Http2Exchange::Gate::kAsked) break;
      return body_due(x.since_, x.body_.size());
    case Http2Exchange::State::kAnswering:
      if (x.stuck_) return x.since_ + options.write_timeout;
      break;
    case Http2Exchange::State::kClosed:
      break;
  }
  return MonoTime::max();
}

MonoTime Http2Connection::due() const {
  const ServerOptions& options = shared_->options;
  if (lingering_) return written_ + kLinger;
  if (waiting_ || ending_) return written_ + options.write_timeout;
  if (!exchanges_.empty()) return MonoTime::max();
  return idle_since_ + patience();
}

void Http2Connection::expect(MonoTime due) {
  if (due >= next_look_) return;
  next_look_ = due;
  shared_->loop->set_deadline(*this, due);
}

void Http2Connection::on_deadline() {
  auto self = shared_from_this();
  next_look_ = MonoTime::max();
  const MonoTime now = shared_->loop->now();
  if (due() <= now) {
    if (waiting_ || ending_) return close();
    end(Http2Error::kNone);
  }
  for (auto& [id, x] : exchanges_) {
    if (due(*x) <= now) late(*x);
    if (ending_) break;
    expect(due(*x));
  }
  advance();
}

void Http2Connection::late(Http2Exchange& x) {
  if (x.state_ == Http2Exchange::State::kHead)
    return end(Http2Error::kEnhanceYourCalm);  // nothing else can come before it
  if (x.state_ == Http2Exchange::State::kBody) return refuse(x, request_late());
  // Its reader takes nothing; perhaps the whole client does not.
  if (session_->is_send_window_closed()) return end(Http2Error::kEnhanceYourCalm);
  reset(x, Http2Error::kCancel);
}

// ---- the socket ---------------------------------------------------------------------------------------------

void Http2Connection::on_ready(uint32_t events) {
  auto self = shared_from_this();
  if ((events & (EPOLLHUP | EPOLLERR)) != 0 && (events & EPOLLIN) == 0) return close();
  if (events & EPOLLIN) read();
  advance();
}

void Http2Connection::on_wake() {
  auto self = shared_from_this();
  std::vector<std::shared_ptr<Http2Exchange>> changed;
  {
    std::lock_guard l(mutex_);
    changed.swap(changed_);
  }
  if (!session_) return;
  for (auto& x : changed) {
    x->changed_ = false;  // before looking: what comes later is told again
    look_at(*x);
  }
  if (std::exchange(read_on_, false)) read();
  advance();
}

void Http2Connection::read() {
  char* const scratch = shared_->loop->scratch();
  for (size_t round = 0; round < kReadRoundBytes;) {
    size_t n = 0;
    const Transport::Io io = transport_.read(scratch, EventLoop::kScratchBytes, n);
    if (io == Transport::Io::kWantRead || io == Transport::Io::kWantWrite) return;
    if (io == Transport::Io::kEnd) transport_.shutdown_write();  // RFC 8446, section 6.1
    if (io != Transport::Io::kDone) return close();
    round += n;
    if (ending_) continue;
    if (const auto failure = session_->receive({scratch, n})) return close();
    // Somebody makes us answer more than he reads.
    if (session_->queued_frames() > kMostAnswersWaiting + 2 * max_streams_) return close();
    if (monsters_ > kMostMonsters) return close();
    if (!expects_more_input(n)) return;
  }
  if (!transport_.has_buffered()) return;
  read_on_ = true;
  shared_->loop->wake(shared_from_this());
}

void Http2Connection::advance() {
  if (!session_) return;
  for (size_t i = 0; i < listed_.size(); i++) read_body(*listed_[i]);
  if (!flush()) return;
  for (auto& x : std::exchange(listed_, {})) settle(*x);
  const bool more = session_->wants_write() || !unsent_.empty();
  ending_ = ending_ || (!more && !session_->wants_read());
  if (ending_ && !more && !std::exchange(lingering_, true)) {
    written_ = shared_->loop->now();
    transport_.shutdown_write();
    end_exchanges();
  }
  expect(due());
  const uint32_t events = EPOLLIN | (waiting_ ? uint32_t{EPOLLOUT} : 0);
  if (events != std::exchange(events_, events)) shared_->loop->modify(transport_.fd(), events);
}

int Http2Connection::gather() {
  char* const scratch = shared_->loop->scratch();
  size_t size = 0;
  while (size + Http2Session::kMaxFrameBytes <= EventLoop::kScratchBytes) {
    const auto frame = session_->next_frame();
    if (!frame) return -1;
    if (frame->empty()) break;
    assert(frame->size() <= Http2Session::kMaxFrameBytes);
    std::memcpy(scratch + size, frame->data(), frame->size());
    size += frame->size();
  }
  return static_cast<int>(size);
}

bool Http2Connection::flush() {
  for (size_t round = 0;;) {
    std::string_view frames = unsent_;
    if (frames.empty()) {
      const int n = gather();
      if (n < 0) return close(), false;
      if (n == 0) break;
      frames = {shared_->loop->scratch(), static_cast<size_t>(n)};
    }
    while (!frames.empty()) {
      const iovec part{const_cast<char*>(frames.data()), frames.size()};
      size_t n = 0;
      const Transport::Io io =
          round < kWriteRoundBytes ? transport_.write(&part, 1, nullptr, n) : Transport::Io::kWantWrite;
      if (io == Transport::Io::kFailed || io == Transport::Io::kEnd) return close(), false;
      if (io != Transport::Io::kDone) {
        unsent_ = std::string(frames);
        if (!std::exchange(waiting_, true)) written_ = shared_->loop->now();
        return true;
      }
      written_ = shared_->loop->now();
      round += n;
      frames.remove_prefix(n);
    }
    std::string().swap(unsent_);  // an idle connection keeps no buffer
  }
  waiting_ = false;
  return true;
}

void Http2Connection::end(Http2Error error) {
  ending_ = true;
  written_ = shared_->loop->now();
  session_->terminate(error);
}

void Http2Connection::close() {
  if (!session_) return;
  auto self = shared_from_this();
  session_.reset();
  {
    std::lock_guard l(mutex_);
    closed_ = true;
    changed_.clear();
  }
  shared_->open.erase(this);
  shared_->loop->remove(transport_.fd());
  transport_.close();
  listed_.clear();
  std::string().swap(unsent_);
  end_exchanges();
  exchanges_.clear();
}

void Http2Connection::end_exchanges() {
  for (auto& [id, x] : exchanges_)
    if (x->state_ != Http2Exchange::State::kClosed) x->end();
}

}  // namespace skerry::http
