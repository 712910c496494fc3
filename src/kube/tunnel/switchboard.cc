#include "kube/tunnel/switchboard.h"

#include <algorithm>
#include <utility>

namespace skerry::tunnel {
namespace {

constexpr size_t kLongestReason = 120;

Error broken_rule(const char* what) { return Error(Reason::kBadRequest, what); }

// A node's words get into messages and headers.
std::string printable(std::string_view text) {
  std::string out(text.substr(0, kLongestReason));
  for (char& c : out)
    if (c < ' ' || c > '~') c = '?';
  return out;
}

}  // namespace

Switchboard::Channel* Switchboard::find(uint32_t id) {
  const auto found = channels_.find(id);
  return found == channels_.end() ? nullptr : &found->second;
}

Switchboard::Channel Switchboard::remove(uint32_t id) {
  Channel channel = std::move(channels_.extract(id).mapped());
  *spare_ += channel.window - kFirstWindow;
  return channel;
}

void Switchboard::say(const Frame& frame) {
  append_frame(said_, frame);
  owner_.has_news();
}

uint32_t Switchboard::call(std::string_view whom, std::function<void(Result<uint32_t>)> answered) {
  if (ended_ || channels_.size() >= kMostChannels) return 0;
  do ++last_called_;
  while (last_called_ == 0 || find(last_called_));
  channels_[last_called_].answered = std::move(answered);
  say({Kind::kCall, last_called_, whom});
  return last_called_;
}

void Switchboard::connect(uint32_t id, std::shared_ptr<http::ByteStream> end) {
  Channel* channel = find(id);
  if (!channel) return end->abort();
  channel->end = end;
  if (owner_.called) say({Kind::kConnected, id, ""});
  // The channel, as long as it is there; its owner is told that there may be something to send.
  const auto changed = [weak = weak_from_this(), id]() -> Channel* {
    const auto self = weak.lock();
    Channel* found = self ? self->find(id) : nullptr;
    if (found) self->owner_.has_news();
    return found;
  };
  end->start({.on_data =
                  [changed](std::string_view bytes) {
                    Channel* c = changed();
                    if (!c) return;
                    c->out += bytes;
                    if (c->out.size() >= kLargestPayload && !std::exchange(c->paused, true)) c->end->pause();
                  },
              .on_drain =
                  [changed] {
                    if (Channel* c = changed()) deliver(*c);
                  },
              .on_close =
                  [changed] {
                    if (Channel* c = changed()) c->ended = true;
                  }});
}

void Switchboard::hang_up(uint32_t id, Kind how, std::string_view why) {
  if (!find(id)) return;
  if (const auto end = remove(id).end) end->abort();
  say({how, id, why.substr(0, kLongestReason)});
}

Status Switchboard::feed(std::string_view bytes) {
  return reader_.feed(bytes, [this](const Frame& frame) { return ended_ ? Status() : on_frame(frame); });
}

Status Switchboard::on_frame(const Frame& frame) {
  const uint32_t id = frame.channel;
  Channel* channel = find(id);
  if (frame.kind == Kind::kHeard && owner_.heard)
    owner_.heard(number_at(frame.payload, 0), number_at(frame.payload, 4));
  if (frame.kind == Kind::kCall) {
    if (!owner_.called || channel) return broken_rule("the peer is not allowed to open this tunnel stream");
    // The server forgets a channel before we do.
    if (channels_.size() >= 2 * kMostChannels) return broken_rule("too many tunnel streams");
    channels_[id];
    owner_.called(id, frame.payload);
    return {};
  }
  if (!channel) return {};  // it has crossed our kClose
  switch (frame.kind) {
    case Kind::kConnected:
      if (const auto answered = std::exchange(channel->answered, nullptr)) answered(id);
      break;
    case Kind::kNotMine:
    case Kind::kClose:
      on_closed(id, *channel, frame);
      break;
    case Kind::kData:
      channel->delivered += frame.payload.size();
      if (!channel->end || channel->delivered > channel->window)
        return broken_rule("tunnel data exceeds the flow-control window");
      channel->in += frame.payload;
      deliver(*channel);
      if (channel->end->closed()) owner_.has_news();
      break;
    case Kind::kCredit:
      channel->credit += std::min<size_t>(number_at(frame.payload, 0), kLargestWindow);
      channel->credit = std::min(channel->credit, 16 * kLargestWindow);
      owner_.has_news();
      break;
    default:
      break;
  }
  return {};
}

void Switchboard::on_closed(uint32_t id, Channel& channel, const Frame& frame) {
  if (channel.paused) channel.end->resume();
  const Channel gone = remove(id);
  if (!gone.in.empty()) gone.end->write(gone.in);
  if (gone.end) gone.end->close();
  if (!gone.answered) return;
  gone.answered(
      Error(frame.kind == Kind::kNotMine ? Reason::kNotFound : Reason::kServiceUnavailable, printable(frame.payload)));
}

// One piece at a time: a stream spends tens of bytes on each, and a node could send them one byte long.
void Switchboard::deliver(Channel& c) {
  if (!c.in.empty() && c.end->pending() == 0) c.end->write(std::exchange(c.in, {}));
}

// What an end that has closed is sent counts as taken: the other side may have to get rid of it before it reads on.
void Switchboard::give_credit(uint32_t id, Channel& c) {
  if (!c.end) return;
  deliver(c);
  const size_t taken = c.delivered - std::min(c.end->pending() + c.in.size(), c.delivered);
  if (taken < c.window / 4) return;
  c.delivered -= taken;
  c.since_growth += taken;
  size_t more = 0;
  if (c.since_growth >= c.window && c.window < kLargestWindow && *spare_ >= c.window) {
    more = c.window;
    *spare_ -= more;
    c.window += more;
    c.since_growth = 0;
  }
  append_frame(said_, {Kind::kCredit, id, number_bytes(taken + more)});
}

bool Switchboard::send_data(uint32_t id, Channel& c, size_t& room) {
  const size_t size = std::min({c.out.size(), c.credit, room, kLargestPayload});
  if (size == 0) return false;
  append_frame(said_, {Kind::kData, id, std::string_view(c.out).substr(0, size)});
  c.out.erase(0, size);
  c.credit -= size;
  room -= size;
  if (c.out.empty()) std::string().swap(c.out);
  if (c.out.size() < kLargestPayload && std::exchange(c.paused, false)) c.end->resume();
  return true;
}

std::string Switchboard::take(size_t room) {
  for (size_t passed_over = 0; room > 0 && passed_over < channels_.size();) {
    auto next = channels_.upper_bound(last_served_);
    if (next == channels_.end()) next = channels_.begin();
    last_served_ = next->first;
    passed_over = send_data(next->first, next->second, room) ? 0 : passed_over + 1;
  }
  for (auto at = channels_.begin(); at != channels_.end();) {
    const uint32_t id = at->first;
    Channel& channel = at++->second;
    if (channel.ended && channel.out.empty()) {
      append_frame(said_, {Kind::kClose, id, ""});
      remove(id);
    } else {
      give_credit(id, channel);
    }
  }
  std::string frames;
  frames.swap(said_);
  return frames;
}

void Switchboard::end() {
  ended_ = true;
  while (!channels_.empty()) {
    const Channel gone = remove(channels_.begin()->first);
    if (gone.end) gone.end->abort();
    if (gone.answered) gone.answered(Error(Reason::kNotFound, "the node's tunnel was closed"));
  }
}

}  // namespace skerry::tunnel
