#include "control/controllers/node_heartbeats.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::controllers;
using Verdict = NodeHeartbeats::Verdict;
using Names = std::vector<std::string>;

namespace {

constexpr MonoTime at(int s) { return MonoTime(seconds(1000 + s)); }

// Nodes that renew every 10 s; the server's own beside them. Looked at when it asks for it, until somebody stops that.
struct Watched {
  NodeHeartbeats beats{seconds(50), "own"};
  MonoTime next = at(0);

  explicit Watched(const Names& nodes) {
    for (auto& n : nodes) beats.expect(n, at(0));
  }
  void look_until(int s) {
    while (next <= at(s)) next += beats.look(next).again_after;
  }
  void hear(const Names& nodes, int from, int to) {
    for (int s = from; s <= to; s += 10) {
      look_until(s - 1);
      for (auto& n : nodes) beats.heard(n, at(s));
    }
  }
  Verdict verdict(const std::string& node, int s) {
    look_until(s);
    return beats.verdict(node);
  }
};

}  // namespace

TEST_CASE("node heartbeats: a node is silent after the grace period, until it is heard") {
  Watched w({"a", "b", "own"});
  w.hear({"a", "b"}, 0, 10);
  w.hear({"own", "b"}, 20, 50);
  CHECK(w.verdict("a", 59) == Verdict::kPresumedWell);
  CHECK(w.verdict("a", 60) == Verdict::kSilent);
  CHECK(w.verdict("b", 61) == Verdict::kPresumedWell);
  CHECK(w.beats.heard("a", at(80)) == Names{"a"});
  CHECK(w.beats.verdict("a") == Verdict::kPresumedWell);
}

TEST_CASE("node heartbeats: one that never reported gets more time, until it is heard") {
  Watched w({"own"});
  w.beats.expect("a", at(0), seconds(10));
  w.beats.expect("b", at(0), seconds(10));
  w.hear({"own"}, 10, 20);
  w.beats.heard("b", at(2));
  w.hear({"own"}, 30, 50);
  CHECK(w.verdict("b", 51) == Verdict::kPresumedWell);
  CHECK(w.verdict("b", 52) != Verdict::kPresumedWell);
  CHECK(w.verdict("a", 59) == Verdict::kPresumedWell);
  CHECK(w.verdict("a", 60) != Verdict::kPresumedWell);
  CHECK(w.beats.heard("nobody", at(61)).empty());
  CHECK(w.verdict("nobody", 200) == Verdict::kPresumedWell);
}

TEST_CASE("node heartbeats: the only other node is silent by itself") {
  Watched w({"own", "a"});
  w.hear({"own"}, 10, 50);
  CHECK(w.verdict("a", 50) == Verdict::kSilent);
}

TEST_CASE("node heartbeats: a hundred nodes lost together are all judged at once") {
  Names lost, well{"own", "b", "c"};
  for (int i = 0; i < 100; ++i) lost.push_back("lost" + std::to_string(100 + i));
  Watched w(lost);
  for (auto& n : well) w.beats.expect(n, at(0));
  w.hear(well, 10, 40);
  w.look_until(49);
  CHECK(w.beats.look(at(50)).lost == lost);
  CHECK(w.beats.verdict(lost[99]) == Verdict::kSilent);
}

TEST_CASE("node heartbeats: where all vanish at once the server is cut off; on their return all get time anew") {
  Watched w({"own", "a", "b"});
  w.hear({"own", "a"}, 0, 20);
  w.beats.heard("b", at(25));
  w.hear({"own"}, 30, 600);
  CHECK(w.beats.verdict("a") == Verdict::kCutOff);
  CHECK(w.beats.verdict("b") == Verdict::kCutOff);
  CHECK(w.verdict("own", 600) == Verdict::kPresumedWell);
  CHECK(w.beats.heard("b", at(600)) == Names{"b", "a"});
  w.hear({"b"}, 610, 640);
  CHECK(w.verdict("a", 649) == Verdict::kPresumedWell);
  CHECK(w.verdict("a", 650) == Verdict::kSilent);  // this one did not come back
}

TEST_CASE("node heartbeats: nodes that were silent long before do not excuse another") {
  Watched w({"old", "a", "b"});
  w.hear({"a", "b"}, 10, 100);
  CHECK(w.beats.verdict("old") == Verdict::kSilent);
  w.beats.forget("b");
  CHECK(w.verdict("a", 150) == Verdict::kSilent);
}

TEST_CASE("node heartbeats: while the server stood still nobody's time ran, and no more than that is given") {
  Watched w({"own", "a", "dead"});
  w.hear({"own", "a"}, 10, 30);
  w.look_until(30);
  // Ten minutes later it looks before it hears: those who live had been heard shortly before.
  CHECK(w.beats.look(at(630)).lost.empty());
  for (auto& n : {"own", "a"}) w.beats.heard(n, at(631));
  w.next = at(640);
  // Its last sign of life is 40 s of listening ago, and the ten until the look that was late.
  CHECK(w.verdict("dead", 640) == Verdict::kSilent);
  CHECK(w.verdict("a", 641) == Verdict::kPresumedWell);
}

TEST_CASE(
    "node heartbeats: the nodes of other servers neither hide that all agents are cut off, nor share that excuse") {
  Watched w({"a", "b", "own", "second", "third"});
  for (const char* server : {"own", "second", "third"}) w.beats.set_beside_server(server, true);
  w.hear({"own", "second"}, 0, 70);
  CHECK(w.verdict("a", 71) == Verdict::kCutOff);
  CHECK(w.verdict("third", 71) == Verdict::kSilent);
}

TEST_CASE("node heartbeats: with seldom heartbeats a cut is still told from a death") {
  Watched w({"a", "b"});
  for (const char* node : {"a", "b"}) w.beats.set_pace(node, milliseconds(37500));
  w.hear({"b"}, 36, 36);
  CHECK(w.verdict("a", 49) == Verdict::kPresumedWell);
  CHECK(w.verdict("a", 50) == Verdict::kCutOff);  // nobody was due since
  SUBCASE("the other is heard on time") {
    w.look_until(73);
    CHECK(w.beats.heard("b", at(74)) == Names{"a"});
    CHECK(w.beats.verdict("a") == Verdict::kSilent);
  }
  SUBCASE("or never") {
    CHECK(w.verdict("b", 86) == Verdict::kCutOff);
    CHECK(w.beats.verdict("a") == Verdict::kCutOff);
  }
}

TEST_CASE("node heartbeats: a node on a metered link is waited for, but not as long as it likes") {
  Watched w({"metered", "liar"});
  w.beats.set_pace("metered", seconds(160));
  w.beats.set_pace("liar", milliseconds::max());
  CHECK(w.verdict("metered", 369) == Verdict::kPresumedWell);
  CHECK(w.verdict("metered", 370) != Verdict::kPresumedWell);
  CHECK(w.verdict("liar", 1249) == Verdict::kPresumedWell);
  CHECK(w.verdict("liar", 1250) != Verdict::kPresumedWell);
}
