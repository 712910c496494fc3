#include "store/raft_transport/tls_transport.h"

#include <doctest/doctest.h>
#include <poll.h>

#include <atomic>

#include "lib/base/guarded.h"
#include "lib/base/testing/thread_io.h"
#include "lib/os/socket_address.h"
#include "store/raft_transport/wire.h"

namespace skerry::peers {
namespace {

using raft::Channel;

bool comes_true(const std::function<bool()>& holds) {
  for (int i = 0; i < 12'000 && !holds(); ++i) sleep_for(milliseconds(5));
  return holds();
}

const auth::Authority& peer_authority() {
  static const auth::Authority authority = *auth::Authority::create("peers");
  return authority;
}

// A member on the loopback, who notes what he is sent as "from/channel/text".
struct TestPeer {
  explicit TestPeer(raft::MemberId id, uint64_t cluster = 7)
      : TestPeer(id, *issue_credentials(peer_authority(), {cluster, id})) {}
  TestPeer(raft::MemberId id, Credentials credentials) {
    os::Fd listener = *listen_for_peers("127.0.0.1", 0);
    port = os::SocketAddress::of_socket(listener.get()).port();
    peer = {id, "127.0.0.1:" + std::to_string(port)};
    transport = *TlsTransport::start(std::move(listener), {std::move(credentials), peer.address}, clock);
    for (size_t channel = 0; channel < raft::kChannels; ++channel)
      transport->on_receive(static_cast<Channel>(channel), [this, channel](raft::MemberId from, std::string_view text) {
        got.lock()->push_back(std::to_string(from) + "/" + std::to_string(channel) + "/" + std::string(text));
      });
  }
  bool send(raft::MemberId to, std::string text, Channel channel = Channel::kRaft) {
    return transport->send(to, channel, make_bytes(std::move(text)));
  }
  bool gets(const std::string& what) {
    return comes_true([&] { return std::ranges::count(*got.lock(), what) > 0; });
  }
  // A connection on which nothing is said.
  os::Fd knock() const {
    os::Fd fd(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const os::SocketAddress to(*IpAddress::parse("127.0.0.1"), port);
    REQUIRE(::connect(fd.get(), to.get(), to.size()) == 0);
    return fd;
  }

  SystemClock clock;
  uint16_t port = 0;
  raft::Peer peer;
  Guarded<std::vector<std::string>> got;
  std::unique_ptr<TlsTransport> transport;
};

TEST_CASE("peers: messages arrive whole and in order, by certificates that expired in 1971") {
  TestPeer a(1), b(2);
  CHECK_FALSE(a.send(2, "nobody is known"));
  a.transport->set_peers({b.peer});
  std::vector<std::string> sent;
  for (size_t size : {1, 3, 16'380, 16'384, 70'000, 3'000'000, 5}) {
    const std::string text(size, static_cast<char>('a' + sent.size()));
    REQUIRE(a.send(2, text, Channel::kReplica));
    sent.push_back("1/1/" + text);
  }
  REQUIRE(b.gets(sent.back()));
  CHECK((*b.got.lock() == sent));
  CHECK_FALSE(a.send(2, std::string(raft::kMaxMessageBytes + 1, 'x')));
}

TEST_CASE("peers: a sender writes a small message itself, and none overtakes another") {
  TestPeer a(1), b(2);
  a.transport->set_peers({b.peer});
  CHECK(comes_true([&] {
    const int64_t before = test_support::thread_writes().bytes;
    a.send(2, std::string(1000, 'x'));
    return test_support::thread_writes().bytes - before > 1000;
  }));
  REQUIRE(a.send(2, "first"));
  REQUIRE(b.gets("1/0/first"));
  b.got.lock()->clear();
  std::vector<std::string> sent;
  {
    const auto stalled = b.got.lock();  // The receiver stops reading, so the socket fills up.
    for (int i = 0; i < 1000; ++i) {
      const std::string text = std::to_string(i) + std::string(i % 100 == 99 ? 20'000 : 7000, 'x');
      REQUIRE(a.send(2, text));
      sent.push_back("1/0/" + text);
    }
  }
  REQUIRE(b.gets(sent.back()));
  CHECK((*b.got.lock() == sent));
}

TEST_CASE("peers: a stranger can be answered, until he is known to be removed; then he is told so") {
  TestPeer a(1), b(2);
  a.transport->set_peers({b.peer});
  a.send(2, "hello");
  REQUIRE(b.gets("1/0/hello"));
  CHECK(b.transport->report().strangers == std::vector<raft::MemberId>{1});
  CHECK(b.send(1, "back"));
  CHECK(a.gets("2/0/back"));
  CHECK(a.transport->report().removed_by == 0);
  b.transport->refuse(1);
  CHECK(comes_true([&] { return a.send(2, "still here"), a.transport->report().removed_by == 2; }));
}

TEST_CASE("peers: one who has moved is found where he says") {
  TestPeer a(1), b(2);
  a.transport->set_peers({{2, "127.0.0.1:1"}});
  b.transport->set_peers({a.peer});
  CHECK(comes_true([&] { return a.send(2, "found"), !b.got.lock()->empty(); }));
}

TEST_CASE("peers: nobody is heard who has another authority or incarnation, nor spoken to in another's place") {
  TestPeer b(2);
  Credentials foreign = *issue_credentials(*auth::Authority::create("peers"), {7, 1});
  foreign.authority_pem = peer_authority().cert_pem();
  TestPeer impostor(1, foreign), left_behind(3, 6), mistaken(4);
  for (TestPeer* caller : {&impostor, &left_behind}) {
    const uint64_t before = b.transport->report().refused;
    caller->transport->set_peers({b.peer});
    CHECK(comes_true([&] { return caller->send(2, "let me in"), b.transport->report().refused > before; }));
    if (caller == &impostor) caller->transport.reset();
  }
  CHECK(comes_true([&] { return left_behind.transport->report().reset == 2; }));
  mistaken.transport->set_peers({{5, b.peer.address}});
  mistaken.send(5, "for somebody else");
  CHECK(comes_true([&] { return mistaken.transport->report().dropped > 0; }));
  CHECK(b.got.lock()->empty());
  CHECK(b.transport->report().heard.empty());
}

TEST_CASE("peers: what waits for a silent one is bounded, and holds up no other") {
  TestPeer a(1), b(2);
  const os::Fd silent = *listen_for_peers("127.0.0.1", 0);
  a.transport->set_peers(
      {b.peer, {3, "127.0.0.1:" + std::to_string(os::SocketAddress::of_socket(silent.get()).port())}});
  const Bytes megabyte = make_bytes(std::string(1 << 20, 'x'));
  int taken = 0;
  while (taken < 100 && a.transport->send(3, Channel::kSnapshot, megabyte)) ++taken;
  CHECK(taken < 20);
  CHECK(a.send(3, "another channel has room"));
  a.send(2, "heartbeat");
  CHECK(b.gets("1/0/heartbeat"));
}

TEST_CASE("peers: connections that say nothing are few, and keep no member out") {
  TestPeer a(1), b(2);
  std::vector<os::Fd> idle;
  for (int i = 0; i < 100; ++i) idle.push_back(b.knock());
  a.transport->set_peers({b.peer});
  CHECK(comes_true([&] { return a.send(2, "through"), !b.got.lock()->empty(); }));
  int open = 0;
  for (const os::Fd& fd : idle) {
    pollfd closed{fd.get(), POLLIN, 0};
    open += ::poll(&closed, 1, 0) == 0;
  }
  CHECK(open <= 32);
}

TEST_CASE("peers: addresses, hellos, frames") {
  for (const char* good : {"192.0.2.1:6444", "[2001:db8::1]:1"}) CHECK(endpoint_text(*parse_endpoint(good)) == good);
  for (const char* bad : {"", "192.0.2.1", "box:1", "[192.0.2.1]:1", "2001:db8::1:1", "192.0.2.1:0", "192.0.2.1:65536"})
    CHECK_MESSAGE(!parse_endpoint(bad), bad);

  const std::string hello = encode_hello({Channel::kSnapshot, "192.0.2.1:6444"});
  CHECK(parse_hello(hello + "what a later version adds")->address == "192.0.2.1:6444");
  const std::string of_last_release = hello.substr(0, hello.find("6444") + 4);
  CHECK(parse_hello(of_last_release)->machine.empty());
  CHECK(parse_hello(encode_hello({Channel::kRaft, "", "machine", 12}))->seniority == 12);
  CHECK_FALSE(parse_hello(of_last_release.substr(0, of_last_release.size() - 1)));
  CHECK_FALSE(parse_hello("\2" + hello.substr(1)));
  CHECK_FALSE(parse_hello(encode_hello({static_cast<Channel>(raft::kChannels), ""})));

  FrameReader reader;
  std::string frames;
  const auto note = [&](std::string_view frame) { return frames.append(frame).push_back('|'), true; };
  for (char byte : frame_head(2) + "ab" + frame_head(0) + frame_head(1) + "c") CHECK(reader.take({&byte, 1}, 2, note));
  CHECK(frames == "ab||c|");
  CHECK_FALSE(reader.take(frame_head(3), 2, note));
}

}  // namespace
}  // namespace skerry::peers
