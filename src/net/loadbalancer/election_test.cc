#include "net/loadbalancer/election.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::balancer;

namespace {

constexpr IpAddress kShared = IpAddress::v4(0xc000020a);

// Three nodes on a link; those that are cut off neither hear nor are heard.
struct SimulatedLink {
  const std::string names = "abc";
  std::vector<Election> nodes{Election("a"), Election("b"), Election("c")};
  std::string cut;
  MonoTime now{};

  SimulatedLink() {
    for (Election& node : nodes) node.stand_for({{kShared, 1}}, {}, now);
  }
  bool holds(size_t i) { return nodes[i].seats()[kShared].state == Election::Seat::State::kHolds; }
  void say(size_t i, milliseconds hold) {
    Heartbeat beat{names.substr(i, 1), hold, {}, nodes[i].is_standby(kShared)};
    if (holds(i)) beat.addresses = {kShared};
    for (size_t other = 0; other < nodes.size(); ++other)
      if (cut.find(names[other]) == std::string::npos) nodes[other].hear(1, beat, now);
  }
  // Who holds it then, of those that are not cut off.
  std::string after(milliseconds time) {
    std::string holders;
    for (const MonoTime end = now + time; now < end; now += kBeat) {
      holders.clear();
      for (Election& node : nodes) node.advance(now);
      for (size_t i = 0; i < nodes.size(); ++i)
        if (cut.find(names[i]) == std::string::npos) say(i, kHold);
      for (size_t i = 0; i < nodes.size(); ++i)
        if (holds(i) && cut.find(names[i]) == std::string::npos) holders += names[i];
    }
    return holders;
  }
};

}  // namespace

TEST_CASE("election: one holds an address, another within two seconds of its loss, and one after a split") {
  SimulatedLink link;
  CHECK(link.after(kHold) == "");
  const std::string first = link.after(seconds(1));
  REQUIRE(first.size() == 1);
  CHECK(link.after(seconds(60)) == first);
  link.cut = first;
  CHECK(link.after(kHold - kBeat) == "");
  const std::string second = link.after(seconds(1));
  REQUIRE(second.size() == 1);
  CHECK(link.nodes[link.names.find(second)].silence(link.now).dead == std::set{first});
  link.cut = "";
  CHECK(link.after(kBeat).size() == 1);
}

TEST_CASE("election: the others wait for a holder that restarts, and one that is back too late takes nothing back") {
  SimulatedLink link;
  const std::string first = link.after(seconds(2));
  const size_t holder = link.names.find(first);
  const auto restart = [&](seconds away) {
    link.say(holder, kLongestHold);
    link.cut = first;
    const std::string meanwhile = link.after(away);
    link.nodes[holder].seats().clear();
    link.nodes[holder].stand_for({{kShared, 1}}, {kShared}, link.now);
    link.cut = "";
    return meanwhile;
  };
  CHECK(restart(seconds(8)) == "");
  CHECK(link.after(seconds(20)) == first);
  const std::string other = restart(seconds(12));
  REQUIRE(other.size() == 1);
  CHECK(link.after(seconds(20)) == other);
}

TEST_CASE("election: a standby loses its address to a node that is none, and holds it if all others are standbys") {
  SimulatedLink link;
  const std::string first = link.after(seconds(2));
  link.nodes[link.names.find(first)].set_standby({kShared.plus(1)});
  CHECK(link.after(seconds(5)) == first);
  link.nodes[link.names.find(first)].set_standby({kShared});
  for (int beat = 0; beat < 8; ++beat) CHECK(link.after(kBeat).size() == 1);
  const std::string second = link.after(kBeat);
  CHECK(second != first);

  for (Election& node : link.nodes) node.set_standby({kShared});
  CHECK(link.after(seconds(10)) == second);
  link.cut = second;
  CHECK(link.after(seconds(2)).size() == 1);
}

TEST_CASE("election: a node that has never sent a heartbeat is silent but not dead, and a server is neither") {
  Election election("a");
  election.expect("old", {});
  election.hear(1, {"server/b", kHold}, {});
  CHECK(!election.has_company(MonoTime() + kHold));
  CHECK(election.silence(MonoTime() + seconds(5)) == Silence{.silent = {"old"}});
}

TEST_CASE("frames: a heartbeat is read as it was written, and no part of it is one") {
  const Heartbeat beat{"node", kHold, {kShared, *IpAddress::parse("fd00::1")}};
  const std::string frame = write_heartbeat(beat).at(0);
  CHECK(parse_heartbeat(frame + std::string(20, '\0')) == beat);
  const Heartbeat standby{"node", kHold, {kShared}, true};
  CHECK(parse_heartbeat(write_heartbeat(standby).at(0)) == standby);
  for (size_t size = 0; size < frame.size(); ++size) CHECK(!parse_heartbeat(frame.substr(0, size)));
  CHECK(parse_heartbeat(write_heartbeat({"liar", seconds(60)})[0])->hold == kLongestHold);

  size_t addresses = 0;
  for (const std::string& part : write_heartbeat({"node", kHold, std::vector(500, kShared)})) {
    CHECK(part.size() < 1280);
    addresses += parse_heartbeat(part)->addresses.size();
  }
  CHECK(addresses == 500);
}
