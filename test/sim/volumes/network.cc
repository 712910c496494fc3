#include "sim/volumes/network.h"

#include <algorithm>
#include <cassert>
#include <deque>
#include <vector>

namespace skerry::volume_sim {
namespace {

constexpr milliseconds kHandshakeTimeout{3000}, kRetransmitAfter{200};
constexpr int kClient = 0, kServer = 1;

bool reaches(const Host& from, const Host& to) { return to.runs() && !from.cannot_send_to.contains(to.name); }

}  // namespace

struct SimulatedLinks::End {
  struct Packet {
    Duration arrival;
    std::string bytes;  // Empty: the connection ends.
  };
  Host* host = nullptr;
  std::string id{};
  SimulatedLinks* links = nullptr;  // Null once this end is closed.
  LinkId link = 0;
  std::vector<std::string> unpushed{};
  std::deque<Packet> in_flight{};
  size_t bytes = 0;  // Of both.
  bool is_delivering = false;
};

struct SimulatedLinks::Connection : std::enable_shared_from_this<Connection> {
  explicit Connection(World& in) : world(in) {}

  void transmit(int side, std::string bytes) {
    End& from = ends[side];
    const Host &sender = *from.host, &receiver = *ends[1 - side].host;
    Duration arrival = world.now() + world.up_to(sender.latency + receiver.latency);
    if (!from.in_flight.empty()) arrival = std::max(arrival, from.in_flight.back().arrival);
    arrival += Duration(bytes.size() * 1000 / std::min(sender.bytes_per_ms, receiver.bytes_per_ms));
    from.in_flight.push_back({arrival, std::move(bytes)});
    if (!from.is_delivering) deliver_later(side, {});
  }

  void deliver_later(int side, Duration at_least) {
    End& from = ends[side];
    from.is_delivering = !from.in_flight.empty();
    if (!from.is_delivering) return;
    world.after(std::max(at_least, from.in_flight.front().arrival - world.now()), [self = shared_from_this(), side] {
      self->deliver_later(side, self->deliver(side) ? Duration() : self->world.up_to(kRetransmitAfter));
    });
  }

  // Returns false if it must be tried again.
  bool deliver(int side) {
    End &from = ends[side], &to = ends[1 - side];
    if (from.links == nullptr && to.links == nullptr) from.in_flight.clear();
    if (from.in_flight.empty()) return true;
    if (!reaches(*from.host, *to.host) || (to.links != nullptr && !to.links->runs())) return false;
    const std::string bytes = std::move(from.in_flight.front().bytes);
    from.in_flight.pop_front();
    const bool had_backlog = from.links != nullptr && from.links->queued_bytes(from.link) > 0;
    from.bytes -= bytes.size();
    if (to.links == nullptr) transmit(1 - side, "");
    else if (bytes.empty()) to.links->fail(to.link);
    else receive(*to.links, to.link, from.id, bytes);
    if (had_backlog && from.links != nullptr && from.links->runs()) from.links->after_event_();
    return true;
  }

  static void receive(SimulatedLinks& links, LinkId link, const std::string& id, std::string_view bytes) {
    const auto message = replication::take_message(bytes);
    assert(message && *message && bytes.empty());
    links.handler_->on_message(link, id, **message);
    links.after_event_();
  }

  World& world;
  End ends[2];
  bool is_established = false;
};

SimulatedLinks::SimulatedLinks(Network& network, Host& host, Port port, std::string id)
    : network_(network),
      host_(host),
      port_(port),
      id_(std::move(id)),
      socket_buffer_bytes_(network.world.pick<size_t>({4 << 10, 256 << 10})) {}

SimulatedLinks::~SimulatedLinks() {
  while (!links_.empty()) close(links_.begin()->first);
  network_.listeners.erase({host_.name, port_});
}

void SimulatedLinks::listen(replication::LinkHandler& handler, std::function<void()> after_event) {
  handler_ = &handler;
  after_event_ = std::move(after_event);
  network_.listeners[{host_.name, port_}] = this;
}

LinkId SimulatedLinks::add(const std::shared_ptr<Connection>& connection, int side) {
  connection->ends[side] = {.host = &host_, .id = id_, .links = this, .link = ++last_id_};
  links_[last_id_] = {connection, side};
  return last_id_;
}

LinkId SimulatedLinks::connect(const replication::Copy& to) {
  World& world = network_.world;
  const auto connection = std::make_shared<Connection>(world);
  connection->ends[kServer] = {.host = network_.hosts.at(to.address), .id = to.id};
  const LinkId link = add(connection, kClient);
  world.after(world.up_to(3 * (host_.latency + connection->ends[kServer].host->latency)), lifetime_,
              [this, link, deadline = world.now() + kHandshakeTimeout] { shake_hands(link, deadline); });
  return link;
}

void SimulatedLinks::shake_hands(LinkId link, Duration deadline) {
  if (!links_.contains(link)) return;
  if (network_.world.now() > deadline) return fail(link);
  const std::shared_ptr<Connection> connection = links_.at(link).first;
  const Host& other = *connection->ends[kServer].host;
  const auto listener = network_.listeners.find({other.name, port_});
  SimulatedLinks* server = listener == network_.listeners.end() ? nullptr : listener->second;
  if (!runs() || !reaches(host_, other) || !reaches(other, host_) || (server != nullptr && !server->runs()))
    return network_.world.after(kRetransmitAfter, lifetime_, [this, link, deadline] { shake_hands(link, deadline); });
  if (server == nullptr || server->id_ != connection->ends[kServer].id || !server->handler_->knows(id_))
    return fail(link);
  for (const auto& [older, end] : std::map(server->links_))
    if (end.second == kServer && end.first->ends[kClient].id == id_) server->fail(older);
  server->add(connection, kServer);
  connection->is_established = true;
  push();
}

void SimulatedLinks::send(LinkId link, const replication::Message& message) {
  const auto it = links_.find(link);
  if (it == links_.end()) return;
  End& end = it->second.first->ends[it->second.second];
  replication::append_message(end.unpushed.emplace_back(), message);
  end.bytes += end.unpushed.back().size();
  if (port_ == Port::kData) ++network_.data_messages;
  if (message.type == replication::MessageType::kWrite || message.type == replication::MessageType::kWriteUnproven)
    network_.written_bytes += message.payload.size();
  if (end.bytes >= 64 << 10) push();
}

void SimulatedLinks::push() {
  if (!host_.powered) return;
  for (const auto& [link, end] : links_) {
    const auto& [connection, side] = end;
    if (!connection->is_established) continue;
    for (std::string& bytes : std::exchange(connection->ends[side].unpushed, {}))
      connection->transmit(side, std::move(bytes));
  }
}

size_t SimulatedLinks::queued_bytes(LinkId link) const {
  const auto it = links_.find(link);
  const size_t bytes = it == links_.end() ? 0 : it->second.first->ends[it->second.second].bytes;
  return bytes - std::min(bytes, socket_buffer_bytes_);
}

void SimulatedLinks::close(LinkId link) {
  unreported_.erase(link);
  const auto entry = links_.extract(link);
  if (!entry) return;
  const auto& [connection, side] = entry.mapped();
  End& end = connection->ends[side];
  end.links = nullptr;
  if (network_.world.chance(50)) end.in_flight.resize(network_.world.below(end.in_flight.size() + 1));
  if (host_.powered && connection->is_established) connection->transmit(side, "");
}

void SimulatedLinks::fail(LinkId link) {
  close(link);
  unreported_.insert(link);
  network_.world.after({}, lifetime_, [this, link] { report_closed(link); });
}

void SimulatedLinks::report_closed(LinkId link) {
  if (!runs()) return network_.world.after(kRetransmitAfter, lifetime_, [this, link] { report_closed(link); });
  if (unreported_.erase(link) == 0) return;
  handler_->on_closed(link);
  after_event_();
}

void SimulatedLinks::break_connections() {
  while (!links_.empty()) fail(links_.begin()->first);
}

}  // namespace skerry::volume_sim
