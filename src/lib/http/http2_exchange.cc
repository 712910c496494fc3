#include "lib/http/http2_exchange.h"

#include "lib/http/answer_translator.h"
#include "lib/http/http2_connection.h"
#include "lib/http/response_writer.h"
#include "lib/http/socket_stream.h"

namespace skerry::http {

Http2Exchange::Http2Exchange(std::shared_ptr<Http2Connection> connection, int32_t id, Party party)
    : connection_(std::move(connection)), id_(id), party_(std::move(party)), request_(std::make_shared<Request>()) {}

ServerShared& Http2Exchange::shared() { return connection_->shared(); }

std::shared_ptr<Request> Http2Exchange::request() {
  std::lock_guard l(mutex_);
  return request_;
}

void Http2Exchange::forget_request() {
  std::shared_ptr<Request> gone;  // after the lock
  std::lock_guard l(mutex_);
  gone.swap(request_);
  std::string().swap(body_);
  connection_->count_heads(-static_cast<ptrdiff_t>(head_held_));
  head_held_ = body_at_work_ = 0;
}

void Http2Exchange::changed(bool wakes) {
  if (!changed_.exchange(true)) connection_->changed(shared_from_this(), wakes);
}

void Http2Exchange::belongs_to(const Party& party) {
  {
    std::lock_guard l(mutex_);
    if (party_.name != party.name) party_ = party;
  }
  connection_->belongs_to(party);
}

Party Http2Exchange::party() const {
  std::lock_guard l(mutex_);
  return party_;
}

void Http2Exchange::admit() {
  admitted_ = true;
  changed();
}

void Http2Exchange::answer(int status, Headers headers, std::vector<Bytes> body) {
  const bool has_body = !body.empty();
  out_.push(body, SIZE_MAX);
  {
    std::lock_guard l(mutex_);
    if (closed_) return;
    head_ = Head{status, std::move(headers), has_body};
  }
  changed();
}

void Http2Exchange::answer(int status, Headers headers, bool has_body, std::shared_ptr<ServerStream> stream) {
  // The two lowest urgencies of RFC 9218.
  if (headers.has_token("Priority", "u=6")) urgency_ = Urgency::kWithOthers;
  if (headers.has_token("Priority", "u=7")) urgency_ = Urgency::kBackground;
  bool closed;
  {
    std::lock_guard l(mutex_);
    closed = closed_;
    if (!closed) {
      head_ = Head{status, std::move(headers), has_body};
      stream_ = stream;
    }
  }
  closed ? stream->ended() : changed();
}

// Who wants a connection of his own does not ask for HTTP/2, which has no way to ask for it.
std::shared_ptr<ByteStream> Http2Exchange::upgrade(Headers, size_t max_pending) {
  const auto [type, body] = shared().error_body(400, "Upgrade request required");
  answer(400, Headers{{"Content-Type", type}}, {make_bytes(body)});
  auto stream = std::make_shared<SocketStream>(shared().loop, max_pending);
  shared().loop->post([stream] { stream->attach_failed(); });
  return stream;
}

std::shared_ptr<ByteStream> Http2Exchange::hijack(size_t max_pending) {
  auto stream = std::make_shared<ServerStream>(shared_from_this(), max_pending, true);
  bool closed;
  {
    std::lock_guard l(mutex_);
    closed = closed_;
    if (!closed) stream_ = stream;
  }
  if (closed) stream->ended();
  return std::make_shared<AnswerTranslator>(shared_from_this(), std::move(stream));
}

Outgoing::Push Http2Exchange::push(std::span<const Bytes> parts, size_t bound) {
  const Outgoing::Push pushed = out_.push(parts, bound);
  if (pushed != Outgoing::Push::kQueued) return pushed;
  if (urgency_ != Urgency::kBackground) changed(/*wakes=*/urgency_ == Urgency::kNormal);
  if (urgency_ != Urgency::kNormal && !awaits_turn_.exchange(true))
    shared().loop->post_background([self = shared_from_this()] {
      self->awaits_turn_ = false;
      self->changed(/*wakes=*/false);
      self->shared().loop->wake(self->connection_);
    });
  return pushed;
}

void Http2Exchange::abort() {
  abort_wanted_ = true;
  changed();
}

void Http2Exchange::also_held(std::function<size_t()> ask) {
  std::lock_guard l(mutex_);
  if (!closed_) also_held_ = std::move(ask);
}

void Http2Exchange::cut() { connection_->cut(*this); }

size_t Http2Exchange::held() const {
  if (state_ == State::kClosed) return 0;
  std::function<size_t()> ask;
  {
    std::lock_guard l(mutex_);
    ask = also_held_;
  }
  return head_held_ + body_.size() + body_at_work_ + (ask ? ask() : 0);
}

bool Http2Exchange::ended_by_handler() const {
  std::lock_guard l(mutex_);
  return !stream_ || stream_->finished();
}

Http2Body::Piece Http2Exchange::take(std::span<char> into) {
  Piece piece;
  if (state_ != State::kClosed) {
    const bool ended = ended_by_handler();  // asked before: what was written before the end is there, or has gone
    piece.bytes = out_.take(into.data(), into.size());
    piece.is_last = ended && out_.pending() == 0;
  }
  moved_ = moved_ || piece.bytes > 0;
  if (piece.is_last || piece.bytes > 0) connection_->list(*this);
  else sleeping_ = true;
  return piece;
}

void Http2Exchange::end() {
  state_ = State::kClosed;
  std::shared_ptr<ServerStream> stream;
  std::function<size_t()> also_held;
  {
    std::lock_guard l(mutex_);
    closed_ = true;
    head_.reset();
    stream.swap(stream_);
    also_held.swap(also_held_);
  }
  out_.close();
  forget_request();
  shared().count_waiting(counted_, 0);
  if (stream) stream->ended();
}

}  // namespace skerry::http
