#include "kube/tunnel/held_tunnel.h"

#include <algorithm>
#include <utility>

namespace skerry::tunnel {

void HeldTunnel::start(std::shared_ptr<http::ResponseStream> stream, const std::shared_ptr<size_t>& spare) {
  stream_ = std::move(stream);
  stream_->on_close([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->end();
  });
  const auto has_news = [this] {
    if (!std::exchange(sends_soon_, true)) loop_.post([self = shared_from_this()] { self->send(); });
  };
  const auto heard = [this, has_news](size_t bytes, size_t pace) {
    unheard_ -= std::min(unheard_, bytes);
    pace_ = std::clamp(pace, Pace::kLeast, Pace::kMost);
    has_news();
  };
  board_ = std::make_shared<Switchboard>(Switchboard::Owner{.has_news = has_news, .heard = heard}, spare);
}

void HeldTunnel::take_piece(uint64_t number, std::string bytes) {
  if (!stream_) return;
  if (number < next_piece_) return;  // the node's HTTP client may repeat a request that has arrived
  if (number - next_piece_ >= kMostPieces) return end();
  early_[number] = std::move(bytes);
  while (const auto piece = early_.extract(next_piece_)) {
    ++next_piece_;
    if (!board_->feed(piece.mapped())) return end();
  }
}

void HeldTunnel::send() {
  sends_soon_ = false;
  if (!stream_) return;
  std::string frames = board_->take(pace_ - std::min(pace_, unheard_));
  if (frames.empty()) return;
  unheard_ += frames.size();
  if (!stream_->write(std::move(frames))) return end();
  if (!watching_) watch();
}

void HeldTunnel::watch() {
  watching_ = true;
  timers_.after(kSilence, [weak = weak_from_this(), pieces = next_piece_] {
    const auto self = weak.lock();
    if (!self) return;
    self->watching_ = false;
    if (self->unheard_ > 0) self->next_piece_ == pieces ? self->end() : self->watch();
  });
}

void HeldTunnel::end() {
  const auto self = shared_from_this();
  const auto stream = std::move(stream_);
  if (!stream) return;
  stream->abort();
  early_.clear();
  ended_();
  board_->end();
}

}  // namespace skerry::tunnel
