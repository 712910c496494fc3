#include "delivery/site_access/multiplexer.h"

#include <utility>

namespace skerry::site_access {
namespace {

constexpr size_t kMaxQueuedData = 32 << 10;  // A keystroke waits behind this much of a download.

}  // namespace

std::shared_ptr<Multiplexer> Multiplexer::start(std::shared_ptr<http::EventLoop> loop, tunnel::StreamPtr connection,
                                                std::shared_ptr<size_t> spare, Handlers handlers) {
  auto self = std::make_shared<Multiplexer>();
  self->loop_ = std::move(loop);
  self->connection_ = std::move(connection);
  self->handlers_ = std::move(handlers);
  tunnel::Switchboard::Owner owner{.has_news = [weak = std::weak_ptr(self)] {
    if (const auto alive = weak.lock()) alive->send_soon();
  }};
  if (self->handlers_.called)
    owner.called = [&own = *self](uint32_t channel, std::string_view) {
      own.handlers_.called(*own.channels_, channel);
    };
  self->channels_ = std::make_shared<tunnel::Switchboard>(std::move(owner), std::move(spare));
  self->connection_->start({.on_data =
                                [self](std::string_view bytes) {
                                  if (self->handlers_.received) self->handlers_.received(bytes.size());
                                  if (!self->channels_->feed(bytes)) self->connection_->abort();
                                  self->send_soon();
                                },
                            .on_drain = [self] { self->send_soon(); },
                            .on_close =
                                [self] {
                                  self->channels_->end();
                                  std::exchange(self->handlers_, {}).closed();
                                }});
  return self;
}

void Multiplexer::send_soon() {
  if (!loop_->in_loop() || std::exchange(is_send_posted_, true)) return;
  loop_->post([self = shared_from_this()] { self->send(); });
}

// Control frames never wait, so a peer that causes them without reading overflows the connection, which ends it.
void Multiplexer::send() {
  is_send_posted_ = false;
  if (connection_->closed()) return;
  std::string frames = channels_->take(connection_->pending() < kMaxQueuedData ? kMaxQueuedData : 0);
  if (frames.empty()) return;
  if (handlers_.sent) handlers_.sent(frames.size());
  connection_->write(std::move(frames));
  send_soon();
}

}  // namespace skerry::site_access
