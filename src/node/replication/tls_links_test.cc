#include "node/replication/tls_links.h"

#include <doctest/doctest.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <functional>
#include <set>

namespace skerry::replication {
namespace {

sockaddr_in loopback_at(uint16_t port) { return {AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}}; }

os::Fd listen_on_loopback(uint16_t& port) {
  os::Fd socket(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  sockaddr_in address = loopback_at(0);
  socklen_t size = sizeof address;
  REQUIRE(::bind(socket.get(), reinterpret_cast<sockaddr*>(&address), size) == 0);
  REQUIRE(::listen(socket.get(), 4) == 0);
  REQUIRE(::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&address), &size) == 0);
  port = ntohs(address.sin_port);
  return socket;
}

// It stands still, so that no handshake times out on a busy machine.
struct StoppedLinkClock final : Clock {
  WallTime now() const override { return {}; }
  MonoTime mono() const override { return time; }
  MonoTime time{};
};

struct LinkedCopy final : LinkHandler {
  explicit LinkedCopy(char key) : identity(Identity::from_key(std::string(Identity::kKeyBytes, key)).value()) {}
  bool knows(const std::string& id) const override { return listed.contains(id); }
  void on_message(LinkId link, const std::string& id, const Message& message) override {
    last_link = link;
    sender = id;
    payloads.emplace_back(message.payload);
  }
  void on_closed(LinkId link) override { closed.insert(link); }
  LinkId send_to(const std::string& id, uint16_t to_port, std::string_view payload) {
    const LinkId link = links.connect({.node = "other", .id = id, .address = "127.0.0.1:" + std::to_string(to_port)});
    links.send(link, {.type = MessageType::kWrite, .payload = payload});
    links.push();
    return link;
  }

  StoppedLinkClock clock;
  const Identity identity;
  uint16_t port = 0;
  PeerMachines machines{"machine"};
  TlsLinks links{identity, machines, listen_on_loopback(port), 0, clock};
  std::set<std::string> listed;
  std::vector<std::string> payloads;
  std::string sender;
  LinkId last_link = 0;
  std::set<LinkId> closed;
};

// Passes one connection on to another port, and keeps all that it has carried.
struct RecordingRelay {
  void step(uint16_t to_port) {
    if (!client) {
      client.reset(::accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC));
      if (!client) return;
      server.reset(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
      const sockaddr_in address = loopback_at(to_port);
      REQUIRE(::connect(server.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0);
    }
    for (const auto& [from, to] : {std::pair(client.get(), server.get()), std::pair(server.get(), client.get())}) {
      char bytes[4096];
      const ssize_t count = ::recv(from, bytes, sizeof bytes, MSG_DONTWAIT);
      if (count <= 0) continue;
      REQUIRE(::send(to, bytes, static_cast<size_t>(count), MSG_NOSIGNAL) == count);
      carried.append(bytes, static_cast<size_t>(count));
    }
  }

  uint16_t port = 0;
  os::Fd listener = listen_on_loopback(port), client{}, server{};
  std::string carried{};
};

struct TwoLinkedCopies {
  TwoLinkedCopies() { b.listed.insert(a.identity.id()); }
  void run_until(const std::function<bool()>& condition) {
    for (const MonoTime end = SystemClock().mono() + seconds(60); !condition();) {
      REQUIRE(SystemClock().mono() < end);
      for (LinkedCopy* copy : {&a, &b}) copy->links.poll(*copy, {}, milliseconds(1));
    }
  }
  LinkedCopy a{'a'}, b{'b'};
};

TEST_CASE_FIXTURE(TwoLinkedCopies, "tls links: a backlog arrives in order, with the ID of its sender") {
  std::vector<std::string> sent{"first"};
  const LinkId link = a.send_to(b.identity.id(), b.port, sent[0]);
  for (char fill = 'a'; fill < 'z'; ++fill)
    a.links.send(link, {.type = MessageType::kWrite, .payload = sent.emplace_back(kLargestPayload, fill)});
  CHECK(a.links.queued_bytes(link) > 25 * kLargestPayload);
  run_until([&] { return b.payloads.size() == sent.size(); });
  CHECK((b.payloads == sent));
  CHECK(b.sender == a.identity.id());
  CHECK(a.links.queued_bytes(link) == 0);
}

TEST_CASE_FIXTURE(TwoLinkedCopies, "tls links: a key that the record does not list is refused") {
  std::string expected_id = b.identity.id();
  SUBCASE("the key of the copy that connects") { b.listed.clear(); }
  SUBCASE("the key of the copy that listens") { expected_id = LinkedCopy('c').identity.id(); }
  const LinkId link = a.send_to(expected_id, b.port, "data");
  run_until([&] { return a.closed.contains(link) && !b.closed.empty(); });
  CHECK(b.payloads.empty());
}

TEST_CASE_FIXTURE(TwoLinkedCopies, "tls links: payloads are not visible on the wire") {
  const std::string secret = "the day's takings";
  std::string payload;
  while (payload.size() < 4096) payload += secret;
  RecordingRelay relay;
  a.send_to(b.identity.id(), relay.port, payload);
  const auto arrives_at = [&](const LinkedCopy& copy) {
    run_until([&] {
      relay.step(b.port);
      return !copy.payloads.empty();
    });
    CHECK(copy.payloads[0] == payload);
  };
  arrives_at(b);
  b.links.send(b.last_link, {.type = MessageType::kHashes, .payload = payload});
  b.links.push();
  arrives_at(a);
  CHECK(relay.carried.size() > 2 * payload.size());
  CHECK(relay.carried.find(secret) == std::string::npos);
}

TEST_CASE_FIXTURE(TwoLinkedCopies, "tls links: a new connection of a copy replaces its old one") {
  const LinkId old_link = a.send_to(b.identity.id(), b.port, "old");
  run_until([&] { return b.payloads.size() == 1; });
  a.send_to(b.identity.id(), b.port, "new");
  run_until([&] { return b.payloads.size() == 2 && !a.closed.empty(); });
  CHECK(a.closed == std::set{old_link});
}

TEST_CASE_FIXTURE(TwoLinkedCopies, "tls links: a bad address and a silent peer are reported as closed") {
  const LinkId malformed = a.links.connect({.node = "b", .id = b.identity.id(), .address = "no address"});
  const RecordingRelay silent;
  const LinkId unanswered = a.send_to(b.identity.id(), silent.port, "data");
  run_until([&] { return !a.closed.empty(); });
  CHECK(a.closed == std::set{malformed});
  a.clock.time += seconds(4);
  run_until([&] { return a.closed.contains(unanswered); });
}

}  // namespace
}  // namespace skerry::replication
