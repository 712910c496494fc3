#include "net/ingress/wire.h"

#include <poll.h>

#include "lib/base/log.h"
#include "lib/os/linger.h"
#include "net/ingress/sockets.h"

namespace skerry::ingress {
namespace {

using Io = http::Transport::Io;
constexpr size_t kReadBytes = 32 << 10, kTlsBytes = 24 << 10, kHandshakeBytes = 48 << 10, kBufferKept = 1 << 10;
constexpr seconds kLinger{2}, kLastWrite{60};
constexpr milliseconds kCheckDeliveryEvery{250};

void drop_front(std::string& buffer, size_t bytes) {
  buffer.erase(0, bytes);
  if (buffer.empty() && buffer.capacity() > kBufferKept) std::string().swap(buffer);
}

}  // namespace

void Wires::take_turns() {
  if (held_ > room_) make_room();  // a handshake grows outside its turn
  for (size_t i = 0; i < due_.size(); i++) {
    const std::shared_ptr<Wire> wire = std::move(due_[i]);
    wire->has_turn_ = false;
    if (!wire->closed_) wire->turn();
    if (held_ > room_) make_room();
  }
  due_.clear();
}

void Wires::drain() {
  draining_ = true;
  for (Wire* wire : open_) wire->want_turn();
  take_turns();
}

void Wires::apply(const Mesh* mesh) {
  std::vector<std::shared_ptr<Wire>> denied;
  for (Wire* wire : open_) {
    if (mesh != nullptr && !wire->link_) wire->want_turn();
    if (wire->link_ && !wire->link_->may_continue(mesh)) denied.push_back(wire->shared_from_this());
  }
  for (const auto& wire : denied) wire->close();
  take_turns();
}

void Wires::make_room() {
  if (loop.now() >= next_warning_) {
    LOG_WARN("ingress", "the proxy's " << open_.size() << " sockets exceed its memory limit: closing some of them");
    next_warning_ = loop.now() + std::chrono::minutes(1);
  }
  std::vector<std::shared_ptr<Wire>> all;
  std::vector<http::Holder> holders;
  size_t largest = 0;  // which choose_to_cut does not count
  for (Wire* wire : open_) {
    all.push_back(wire->shared_from_this());
    holders.push_back({http::party_at(wire->client()), wire->held_, loop.now() - wire->wrote_});
    largest = std::max(largest, wire->held_);
  }
  for (size_t i : http::choose_to_cut(holders, room_ - room_ / 8 - std::min(largest, room_ / 2))) all[i]->close();
}

void Wire::open(bool connecting) {
  heard_ = wrote_ = now();
  if (is_exact_) os::reset_on_close(transport_.fd());
  writable_ = !connecting;
  interest_ = connecting ? EPOLLIN | EPOLLOUT : EPOLLIN;
  place_ = wires_.open_.insert(wires_.open_.end(), this);
  wires_.loop.add(transport_.fd(), interest_, shared_from_this());
  want_turn();
}

void Wire::want_turn() {
  if (!closed_ && !std::exchange(has_turn_, true)) wires_.due_.push_back(shared_from_this());
}

void Wire::withdraw() {
  closed_ = true;
  wires_.held_ -= held_;
  wires_.open_.erase(place_);
  wires_.loop.remove(transport_.fd());
}

void Wire::close() {
  if (closed_) return;
  withdraw();
  if (is_exact_ && output_ended_) os::reset_on_close(transport_.fd(), false);
  transport_.close();
  on_closed();
}

void Wire::hand_over(Wire& heir, std::string_view input) {
  withdraw();
  heir.transport_ = std::move(transport_);
  heir.link_ = std::move(link_);
  heir.in_ = input;
  heir.out_.insert(0, out_);
  heir.ended_ = heir.broken_ = broken_;  // A socket reports an error only once, but its end every time.
  heir.established_ = heir.readable_ = true;
  heir.open(false);
}

void Wire::on_ready(uint32_t events) {
  if (events & (EPOLLIN | EPOLLHUP | EPOLLERR)) readable_ = true;
  if (events & (EPOLLOUT | EPOLLHUP | EPOLLERR)) writable_ = true;
  if (events & EPOLLRDHUP) ended_ = true;  // only bare wires ask for that
  if (!established_ && (events & EPOLLERR)) ended_ = broken_ = true;
  want_turn();
  wires_.take_turns();
}

// The loop would miss deadlines that are set for others while it goes through them.
void Wire::on_deadline() { wires_.loop.wake(shared_from_this()); }

void Wire::on_wake() {
  if (!closed_ && due() <= now()) leaving_ ? close() : on_late();
  want_turn();
  wires_.take_turns();
}

MonoTime Wire::due() const {
  if (!leaving_) return deadline();
  const bool kernel_delivers_rest = is_exact_ ? output_ended_ : out_.empty();
  const MonoTime last = waits_for_reader_ ? MonoTime::max() : wrote_ + (kernel_delivers_rest ? kLinger : kLastWrite);
  // No event tells of the last acknowledgement.
  return is_exact_ ? std::min(last, now() + kCheckDeliveryEvery) : last;
}

size_t Wire::undelivered() const { return out_.size() + peer_state(transport_.fd()).unacknowledged; }

bool Wire::has_left() const {
  if (broken_ || !is_exact_) return broken_ || (ended_ && out_.empty());
  return peer_state(transport_.fd()).closed || (undelivered() == 0 && ending_ == output_ended_);
}

void Wire::note_discarded(size_t bytes) {
  if (!is_exact_) return;
  if (!discarding_.is_running()) discarding_.start(now(), delivering_wire().undelivered());
  discarding_.count(bytes);
}

void Wire::close_if_stalled() {
  if (now() < discarding_.due()) return;
  const std::shared_ptr<Wire> delivering = delivering_wire().shared_from_this();
  if (!discarding_.has_expired(now(), delivering->undelivered())) return;
  delivering->close();
  close();
}

void Wire::turn() {
  if (!established_) establish();
  const std::string_view input = read();
  if (leaving_ && !input.empty()) note_discarded(input.size());
  const size_t used = leaving_ ? input.size() : work(input);
  if (closed_) return;
  if (used > 0 && !leaving_) discarding_.stop();
  if (in_.empty()) in_ = input.substr(used);
  else drop_front(in_, used);
  flush();
  close_if_stalled();
  if (closed_) return;
  if (leaving_ && has_left()) return close();
  wait_for_more();
}

void Wire::establish() {
  if (!writable_ || broken_) return;
  Io io = transport_.handshake();
  if (io == Io::kDone && link_) io = link_->open(transport_);
  established_ = io == Io::kDone;
  readable_ = established_ && transport_.has_buffered();
  writable_ = io != Io::kWantWrite;
  ended_ = broken_ = io == Io::kEnd || io == Io::kFailed;
}

// All the input there is; in the loop's buffer, if nothing was left over.
std::string_view Wire::read() {
  if (!established_ || !readable_ || !wants_input()) return in_;
  char* const buffer = wires_.loop.scratch();
  size_t n = 0;
  const Io io = transport_.read(buffer, kReadBytes, n);
  readable_ = io == Io::kDone && transport_.has_buffered();  // of the rest epoll tells again
  ended_ = io == Io::kEnd || io == Io::kFailed;
  if (io == Io::kFailed) broken_ = true;
  has_close_notify_ = io == Io::kEnd && transport_.tls();
  if (io == Io::kWantWrite) writable_ = false;
  if (n > 0) heard_ = now();
  if (in_.empty()) return {buffer, n};
  return in_.append(buffer, n);
}

void Wire::flush() {
  if (!established_) return;
  const bool was_backed_up = backed_up();
  size_t written = 0;
  while (writable_ && !broken_ && written < out_.size()) {
    const iovec part{out_.data() + written, out_.size() - written};
    size_t n = 0;
    const Io io = transport_.write(&part, 1, wires_.loop.scratch(), n);
    written += n;
    if (io == Io::kDone) wrote_ = now();
    else if (io == Io::kWantWrite) writable_ = false;
    else broken_ = true, want_turn();
  }
  if (broken_ && written < out_.size()) note_discarded(out_.size() - written);
  drop_front(out_, broken_ ? out_.size() : written);
  if (ending_ && out_.empty() && !output_ended_) shut_down_output();
  if (was_backed_up && !backed_up()) on_drained();
}

// A close_notify that a full socket does not take is lost, and the stream would then look cut short.
void Wire::shut_down_output() {
  pollfd socket{transport_.fd(), POLLOUT, 0};
  if (is_exact_ && transport_.tls() && ::poll(&socket, 1, 0) == 0) {
    writable_ = false;
    return;
  }
  output_ended_ = true;
  transport_.shutdown_write();
}

void Wire::wait_for_more() {
  if (established_ && readable_ && wants_input()) want_turn();
  uint32_t interest = 0;
  if (wants_input()) interest |= EPOLLIN;
  if (!writable_) interest |= EPOLLOUT;
  if (interest == 0) interest = EPOLLET;  // a hang-up is told unasked: once is enough
  wait_for(interest);
}

void Wire::wait_for(uint32_t interest) {
  if (std::exchange(interest_, interest) != interest) wires_.loop.modify(transport_.fd(), interest);
  wires_.loop.set_deadline(*this, std::min(due(), discarding_.due()));
  // What a full socket has not taken is also kept in encrypted form.
  const size_t tls = !transport_.tls() ? 0 : established_ ? std::max(kTlsBytes, out_.size()) : kHandshakeBytes;
  const size_t held = Wires::kSocketBytes + tls + in_.capacity() + out_.capacity() + bytes_kept();
  wires_.held_ += held - std::exchange(held_, held);
}

}  // namespace skerry::ingress
