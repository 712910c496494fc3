#include "net/dns/server.h"

#include <arpa/inet.h>
#include <doctest/doctest.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <memory>
#include <thread>
#include <vector>

#include "lib/base/random.h"

using namespace skerry;
using namespace skerry::dns;

namespace {

// Asks once, by UDP; the answer's addresses and aliases.
std::optional<Response> ask(uint16_t port, const std::string& name, uint16_t type) {
  const int fd = ::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  sockaddr_in to{};
  to.sin_family = AF_INET;
  to.sin_port = htons(port);
  to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  Query q;
  q.recursion_desired = true;
  q.question.type = type;
  const std::string packet = write_query(q, name);
  REQUIRE(::sendto(fd, packet.data(), packet.size(), 0, reinterpret_cast<sockaddr*>(&to), sizeof to) ==
          static_cast<ssize_t>(packet.size()));
  pollfd p{fd, POLLIN, 0};
  char buffer[4096];
  REQUIRE(::poll(&p, 1, 60'000) == 1);
  const ssize_t n = ::recv(fd, buffer, sizeof buffer, 0);
  ::close(fd);
  REQUIRE(n > 0);
  return parse_response({buffer, static_cast<size_t>(n)});
}

}  // namespace

TEST_CASE("server: the address of an external name is asked upstream and told under the name that was asked for") {
  SystemClock clock;
  SeededRandom random(1);
  Zone outer("example.org"), inner("cluster.local");
  const Json db = Json::parse(R"({"spec":{"clusterIP":"192.0.2.7","clusterIPs":["192.0.2.7"]}})");
  outer.set_service("shop/db", &db);
  const Json ext = Json::parse(R"({"spec":{"type":"ExternalName","externalName":"DB.shop.svc.example.org."}})");
  inner.set_service("shop/ext", &ext);
  auto upstream = Server::start({.listen = {"127.0.0.1:0"}, .upstreams = {}}, outer, clock, random);
  REQUIRE(upstream);
  auto server =
      Server::start({.listen = {"127.0.0.1:0"}, .upstreams = {"127.0.0.1:" + std::to_string((*upstream)->port())}},
                    inner, clock, random);
  REQUIRE(server);

  auto answer = ask((*server)->port(), "ext.shop.svc.cluster.local", kA);
  REQUIRE(answer);
  CHECK(answer->rcode == kNoError);
  REQUIRE(answer->answers.size() == 2);
  CHECK(answer->answers[0].name == "ext.shop.svc.cluster.local");
  CHECK(answer->answers[0].type == kCname);
  CHECK(answer->answers[1].name == "db.shop.svc.example.org");
  CHECK(answer->answers[1].data == std::string("\xc0\x00\x02\x07", 4));

  CHECK(ask((*server)->port(), "ext.shop.svc.cluster.local", kCname)->answers.size() == 1);
  CHECK(ask((*server)->port(), "ext.shop.svc.cluster.local", kAaaa)->answers.size() == 1);  // only the alias
  CHECK(ask((*server)->port(), "db.shop.svc.example.org", kA)->answers.size() == 1);

  // Without an upstream the alias is all there is to tell.
  auto alone = Server::start({.listen = {"127.0.0.1:0"}, .upstreams = {}}, inner, clock, random);
  REQUIRE(alone);
  auto refused = ask((*alone)->port(), "ext.shop.svc.cluster.local", kA);
  CHECK(refused->rcode == kRefused);
  CHECK(refused->answers.size() == 1);
}

namespace {

// A UDP socket of its own address, so that several clients are told apart.
struct Udp {
  int fd = ::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  uint16_t port = 0;
  explicit Udp(const char* address) {
    sockaddr_in a{};
    a.sin_family = AF_INET;
    a.sin_addr.s_addr = inet_addr(address);
    socklen_t size = sizeof a;
    REQUIRE(::bind(fd, reinterpret_cast<sockaddr*>(&a), size) == 0);
    ::getsockname(fd, reinterpret_cast<sockaddr*>(&a), &size);
    port = ntohs(a.sin_port);
  }
  ~Udp() { ::close(fd); }
  void ask_for(uint16_t server, const std::string& name) const {
    sockaddr_in to{};
    to.sin_family = AF_INET;
    to.sin_port = htons(server);
    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    Query q;
    q.recursion_desired = true;
    q.question.type = kA;
    const std::string packet = write_query(q, name);
    REQUIRE(::sendto(fd, packet.data(), packet.size(), 0, reinterpret_cast<sockaddr*>(&to), sizeof to) > 0);
  }
  std::string receive(sockaddr_in* from = nullptr) const {
    pollfd p{fd, POLLIN, 0};
    char buffer[4096];
    if (::poll(&p, 1, 60'000) != 1) return "";
    socklen_t size = sizeof *from;
    const ssize_t n =
        ::recvfrom(fd, buffer, sizeof buffer, 0, reinterpret_cast<sockaddr*>(from), from != nullptr ? &size : nullptr);
    return n > 0 ? std::string(buffer, static_cast<size_t>(n)) : "";
  }
  // Answers the next question, without records.
  void answer(Rcode rcode) const {
    sockaddr_in from{};
    std::string packet = receive(&from);
    REQUIRE(packet.size() > 3);
    packet[2] = '\x81';
    packet[3] = static_cast<char>(rcode);
    REQUIRE(::sendto(fd, packet.data(), packet.size(), 0, reinterpret_cast<sockaddr*>(&from), sizeof from) > 0);
  }
};

}  // namespace

TEST_CASE("server: an upstream that was silent once regains its place") {
  const SystemClock clock;
  SeededRandom random(1);
  Zone zone("cluster.local");
  const Udp first("127.0.0.1"), second("127.0.0.1"), client("127.0.0.99");
  const auto server =
      Server::start(
          {.listen = {"127.0.0.1:0"},
           .upstreams = {"127.0.0.1:" + std::to_string(first.port), "127.0.0.1:" + std::to_string(second.port)}},
          zone, clock, random)
          .value();
  const auto rcode_for = [&](const char* name, bool first_answers, bool second_is_asked) {
    client.ask_for(server->port(), name);
    if (first_answers) first.answer(kNoError);
    else REQUIRE_FALSE(first.receive().empty());
    if (second_is_asked) second.answer(kNxDomain);
    return parse_response(client.receive()).value().rcode;
  };
  CHECK(rcode_for("a.example", false, true) == kNxDomain);
  CHECK(rcode_for("b.example", true, true) == kNxDomain);  // The first one has only been probed.
  CHECK(rcode_for("c.example", true, false) == kNoError);
}

TEST_CASE("server: clients together cannot use up what is forwarded; beyond its share each hears so at once") {
  struct Still final : Clock {  // no query ever times out
    WallTime now() const override { return {}; }
    MonoTime mono() const override { return MonoTime(std::chrono::hours(1)); }
  } clock;
  SeededRandom random(1);
  Zone zone("cluster.local");
  const Udp silent("127.0.0.1"), modest("127.0.0.99");
  auto server = Server::start({.listen = {"127.0.0.1:0"}, .upstreams = {"127.0.0.1:" + std::to_string(silent.port)}},
                              zone, clock, random);
  REQUIRE(server);
  const auto forwarded = [&] { return (*server)->stats().forwarded; };
  const auto failed = [&] { return (*server)->stats().failed; };
  std::vector<std::unique_ptr<Udp>> greedy;
  for (int i = 0; i < 16; ++i) greedy.push_back(std::make_unique<Udp>(("127.0.1." + std::to_string(i)).c_str()));
  for (uint64_t more = 1, had = 0; more > 0; had += more) {  // in turn, until nobody gets more
    for (auto& client : greedy) {
      const uint64_t seen = forwarded() + failed();
      client->ask_for((*server)->port(), "greedy.example");
      while (forwarded() + failed() == seen) std::this_thread::yield();
    }
    more = forwarded() - had;
  }
  for (auto& client : greedy) {
    auto refused = parse_response(client->receive());
    REQUIRE(refused);
    CHECK(refused->rcode == kServFail);
  }
  const uint64_t before = forwarded(), refused = failed();
  modest.ask_for((*server)->port(), "modest.example");
  while (forwarded() + failed() == before + refused) std::this_thread::yield();
  CHECK(forwarded() == before + 1);
}
