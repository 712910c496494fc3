#include "delivery/site_access/hub_tunnel.h"

#include <utility>

namespace skerry::site_access {
namespace {

Error closed_tunnel_error() {
  return Error(Reason::kServiceUnavailable, "the connection ended before a response came");
}

}  // namespace

void Exchange::fail(Error error) {
  *failure.lock() = std::move(error);
  socket.reset();
}

Error silent_site_error() {
  return Error(Reason::kServiceUnavailable, "it has not answered for " + std::to_string(kSilenceTimeout.count()) +
                                                " s. Its link may be down or very slow");
}

std::shared_ptr<HubTunnel> HubTunnel::start(const std::shared_ptr<http::EventLoop>& loop, tunnel::StreamPtr connection,
                                            const fleet::VisitPtr& visit, std::shared_ptr<size_t> spare) {
  auto self = std::make_shared<HubTunnel>();
  self->loop_ = loop;
  self->connection_ = std::move(connection);
  self->visit_ = visit;
  loop->post([self, spare = std::move(spare)] {
    if (!self->loop_->in_loop()) return self->close();
    self->heard_ = self->used_ = self->loop_->now();
    self->multiplexer_ = Multiplexer::start(self->loop_, self->connection_, spare,
                                            {.received =
                                                 [self](size_t) {
                                                   self->heard_ = self->loop_->now();
                                                   self->is_stalled_ = false;
                                                 },
                                             .closed = [self] { self->close(); }});
  });
  return self;
}

bool HubTunnel::add(const ExchangePtr& exchange) {
  {
    auto inbox = inbox_.lock();
    if (inbox->is_closed) return false;
    inbox->exchanges.push_back(exchange);
  }
  loop_->post([self = shared_from_this()] { self->open_channels(); });
  return true;
}

bool HubTunnel::tick() {
  loop_->post([self = shared_from_this()] { self->check_timeouts(); });
  return !inbox_.lock()->is_closed;
}

void HubTunnel::open_channels() {
  const std::vector<ExchangePtr> exchanges = std::exchange(inbox_.lock()->exchanges, {});
  for (const ExchangePtr& exchange : exchanges) {
    if (!loop_->in_loop() || !multiplexer_) exchange->fail(closed_tunnel_error());
    else if (is_stalled_) exchange->fail(silent_site_error());
    else open_channel(exchange);
  }
}

void HubTunnel::open_channel(const ExchangePtr& exchange) {
  used_ = loop_->now();
  tunnel::Switchboard& channels = multiplexer_->channels();
  const uint32_t id = channels.call("", [exchange, &channels, loop = loop_](const Result<uint32_t>& opened) {
    if (opened) channels.connect(*opened, tunnel::stream_on(loop, std::move(exchange->socket)));
    else exchange->fail(opened.error().is(Reason::kNotFound) ? closed_tunnel_error() : opened.error());
  });
  if (id != 0) unanswered_[id] = {exchange, used_};
  else
    exchange->fail(Error(Reason::kTooManyRequests,
                         "it has " + std::to_string(tunnel::Switchboard::kMostChannels) + " open requests already"));
}

void HubTunnel::check_timeouts() {
  if (!loop_->in_loop() || !multiplexer_) return;
  const fleet::VisitPtr visit = visit_.lock();
  if (!visit || visit->stream->closed()) return connection_->abort();
  const MonoTime now = loop_->now();
  if (!multiplexer_->channels().idle()) used_ = now;
  for (auto at = unanswered_.begin(); at != unanswered_.end();) {
    Exchange& exchange = *at->second.exchange;
    const bool is_silent = exchange.socket && now - std::max(at->second.since, heard_) >= kSilenceTimeout;
    const bool is_late = !exchange.has_response && now - at->second.since >= kResponseTimeout;
    if (is_silent || is_late) {
      is_stalled_ |= is_silent;
      exchange.fail(is_silent ? silent_site_error()
                              : Error(Reason::kTimeout, "its API server has not responded for " +
                                                            std::to_string(kResponseTimeout.count()) + " s"));
      multiplexer_->channels().hang_up(at->first);
    }
    const bool is_abandoned = at->second.exchange.use_count() == 1;
    at = is_silent || is_late || is_abandoned || exchange.has_response ? unanswered_.erase(at) : std::next(at);
  }
  if (auto inbox = inbox_.lock(); inbox->exchanges.empty() && now - used_ >= kIdleTimeout) {
    inbox->is_closed = true;
    connection_->abort();
  }
}

void HubTunnel::close() {
  inbox_.lock()->is_closed = true;
  multiplexer_.reset();
  unanswered_.clear();
}

}  // namespace skerry::site_access
