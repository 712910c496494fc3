#include "store/raft/node.h"

#include <doctest/doctest.h>
#include <fcntl.h>

#include <set>

#include "lib/base/random.h"
#include "store/raft/message.h"
#include "store/raft/testing.h"

namespace skerry::raft {
namespace {

using testing::Cluster;
using testing::eventually;

MemberId other_than(MemberId id) { return id % 3 + 1; }

TEST_CASE("raft: one member commits alone, in a new term after each start, and applies again what the power took") {
  Cluster cluster(1);
  REQUIRE(cluster.write("a"));
  const uint64_t term = cluster[1].leadership().term;
  CHECK(cluster.confirm(1).value() == cluster[1].status().committed);
  CHECK(cluster[1].propose(term + 1, {make_bytes("x")}).error().is(Reason::kServiceUnavailable));
  cluster.stop(1);
  cluster.servers[1].machine.lose_power();
  cluster.start(1);
  REQUIRE(cluster.write("b"));
  CHECK(cluster[1].leadership().term > term);
  CHECK(cluster.servers[1].machine.state().values == std::vector<std::string>{"before", "a", "b"});
  CHECK(bootstrap(cluster.dir(1), Cluster::member(1)).error().is(Reason::kAlreadyExists));
  CHECK(read_identity(cluster.dir(1))->cluster == cluster.incarnation);
  CHECK(read_identity(cluster.dir(2)).error().is(Reason::kNotFound));
}

TEST_CASE("raft: joiners get what was there before, and the others go on when the leader dies") {
  Cluster cluster(3);
  REQUIRE(cluster.write("a"));
  REQUIRE(cluster.agree("a"));
  CHECK(cluster.servers[3].machine.state().values.front() == "before");
  const MemberId first = cluster.leader();
  cluster.stop(first);
  REQUIRE(cluster.write("b"));
  cluster.start(first);
  CHECK(cluster.agree("b"));
}

TEST_CASE(
    "raft: a leader that is cut off confirms nothing, and what it has appended is replaced, also a change of members") {
  Cluster cluster(3);
  MemberId old = 0;
  uint64_t term = 0;
  REQUIRE(eventually([&] {
    cluster.network.heal();
    old = cluster.leader();
    term = cluster[old].leadership().term;
    cluster.network.isolate(old);
    return cluster[old].propose(term, {make_bytes("lost")}).has_value();
  }));
  CHECK_FALSE(cluster[old].add_member(Cluster::member(9), milliseconds(20)));
  CHECK_FALSE(cluster.confirm(old, term));
  REQUIRE(cluster.write("kept", old));
  cluster.network.heal();
  REQUIRE(cluster.agree("kept"));
  CHECK(std::ranges::count(cluster.servers[old].machine.state().values, "lost") == 0);
  CHECK(cluster[old].members().size() == 3);
}

TEST_CASE("raft: a member that hears nobody raises no term; a leader that hears nobody is replaced") {
  Cluster cluster(3);
  std::atomic<int> asked = 0;
  const MemberId deaf = other_than(cluster.leader());
  cluster.network.cut(0, deaf);
  cluster.network.set_filter([&](MemberId from, MemberId, Channel, const std::string& bytes) {
    asked += from == deaf && decode_message(bytes)->type == Message::Type::kVote;
    return 1;
  });
  REQUIRE(eventually([&] { return asked >= 2; }));
  const uint64_t term = cluster[deaf].leadership().term;
  REQUIRE(eventually([&] { return asked >= 8; }));
  CHECK(cluster[deaf].leadership().term == term);
  cluster.network.set_filter(nullptr);
  cluster.network.heal();

  const MemberId old = cluster.leader();
  cluster.network.cut(0, old);
  CHECK(cluster.write("a", old));
}

TEST_CASE("raft: a leader is confirmed with all that was committed, and only by a majority that hears it now") {
  Cluster cluster(3);
  for (int i = 0; i < 20; ++i) {
    REQUIRE(cluster.write("v"));
    const uint64_t committed = cluster[cluster.leader()].status().committed;
    Result<uint64_t> index = 0;
    REQUIRE(eventually([&] { return (index = cluster.confirm(cluster.leader())).has_value(); }));
    CHECK(*index >= committed);
  }
  // Nothing but the probes is lost, so it goes on leading.
  const MemberId leader = cluster.leader();
  cluster.network.set_filter([](MemberId, MemberId, Channel, const std::string& bytes) {
    return decode_message(bytes)->type == Message::Type::kProbe ? 0 : 1;
  });
  CHECK_FALSE(cluster.confirm(leader));
  CHECK_FALSE(cluster.confirm(other_than(leader)));
  cluster.network.set_filter(nullptr);
}

TEST_CASE("raft: who was away gets entries from the leader's disk, or a snapshot through a lossy link") {
  Cluster cluster(3);
  const MemberId away = other_than(cluster.leader());
  const int installs = cluster.servers[away].machine.installs;
  const auto while_away = [&](int writes) {
    cluster.stop(away);
    for (int i = 0; i < writes; ++i) REQUIRE(cluster.write(std::string(50'000, static_cast<char>('a' + i % 26))));
    REQUIRE(cluster.write("end" + std::to_string(writes)));
  };
  while_away(20);
  cluster.start(away);
  REQUIRE(cluster.agree("end20"));
  CHECK(cluster.servers[away].machine.installs == installs);

  const uint64_t had = cluster[away].status().last_index;
  while_away(60);
  for (MemberId id : {other_than(away), other_than(other_than(away))})
    REQUIRE(eventually(
        [&] { return cluster[id].status().first_index > had + 2 && cluster[id].status().log_bytes < 3 << 20; }));
  cluster.network.set_filter([n = 0](MemberId, MemberId, Channel channel, const std::string&) mutable {
    return channel != Channel::kSnapshot ? 1 : ++n == 1 || n == 20 ? 0 : 1 + n % 2;
  });
  cluster.start(away);
  REQUIRE(cluster.agree("end60"));
  CHECK(cluster.servers[away].machine.installs > installs);
  REQUIRE(cluster.write("more"));
  cluster.stop(away);
  cluster.servers[away].machine.lose_power();
  cluster.start(away);
  CHECK(cluster.agree("more"));
}

TEST_CASE("raft: entries that have rotted on the leader's disk are not sent; a snapshot is") {
  Cluster cluster(3);
  const MemberId away = other_than(cluster.leader());
  cluster.stop(away);
  REQUIRE(cluster.write("will rot"));
  for (int i = 0; i < 20; ++i) REQUIRE(cluster.write(std::string(50'000, 'x')));
  REQUIRE(cluster.write("end"));
  REQUIRE(cluster.agree("end"));
  int rotted = 0;
  for (MemberId id : {other_than(away), other_than(other_than(away))}) {
    const auto names = os::list_directory(cluster.dir(id));
    for (const std::string& name : *names) {
      const std::string path = cluster.dir(id) + "/" + name;
      const size_t at = os::read_file(path).value_or("").find("will rot");
      const os::Fd file(::open(path.c_str(), O_WRONLY));
      if (at != std::string::npos) rotted += ::pwrite(file.get(), "W", 1, static_cast<off_t>(at)) == 1;
    }
  }
  REQUIRE(rotted >= 2);
  cluster.start(away);
  CHECK(cluster.agree("end"));
}

TEST_CASE("raft: members are changed through any of them") {
  Cluster cluster(3);
  const auto follower = [&] { return other_than(cluster.leader()); };
  cluster.join(4, false);
  REQUIRE(cluster.write("a"));
  REQUIRE(cluster.agree("a"));
  CHECK(cluster.all_know_voters(3));
  Member twin = Cluster::member(5);
  twin.name = "m4";
  CHECK(cluster[follower()].add_member(twin, Cluster::kLong).error().is(Reason::kAlreadyExists));
  CHECK(cluster[follower()].remove_member(77, Cluster::kLong).error().is(Reason::kNotFound));
  REQUIRE(eventually([&] { return cluster[follower()].promote(4, Cluster::kLong).has_value(); }));

  Member moved = Cluster::member(4);
  moved.address = "elsewhere:6444";
  REQUIRE(eventually([&] { return cluster[4].update_member(moved, Cluster::kLong).has_value(); }));
  CHECK(eventually([&] {
    return std::ranges::count(cluster.servers[1].transport->peers(), Peer{4, moved.address}) == 1;
  }));

  const MemberId old = cluster.leader();
  REQUIRE(eventually([&] { return cluster[old].remove_member(old, Cluster::kLong).has_value(); }));
  CHECK(eventually([&] { return cluster[old].status().removed; }));
  cluster.stop(old);
  REQUIRE(cluster.write("b"));
  CHECK(cluster.agree("b"));
  CHECK(cluster.all_know_voters(3));
  CHECK(eventually([&] { return cluster.servers[cluster.leader()].transport->peers().size() == 2; }));
}

TEST_CASE("raft: no voter is removed while the others have no majority that can write") {
  Cluster cluster(3);
  const MemberId failing = other_than(cluster.leader());
  cluster.servers[failing].machine.fails = true;
  REQUIRE(cluster.write("a"));
  REQUIRE(eventually([&] { return !cluster[failing].status().trouble.empty(); }));
  REQUIRE(cluster.write("b"));
  // The leader has this answer after the member's trouble.
  REQUIRE(eventually([&] {
    const NodeStatus status = cluster[cluster.leader()].status();
    return std::ranges::count(status.members, status.last_index, &MemberStatus::match) == 3;
  }));
  const MemberId healthy = other_than(failing);
  const Status refused = cluster[healthy].remove_member(healthy, Cluster::kLong);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().message.contains("only 1 of 2 voters"));
  cluster.stop(healthy);  // A dead member can still be replaced.
  const MemberId left = other_than(healthy);
  CHECK(eventually([&] {
    (void)cluster[left].remove_member(healthy, seconds(1));
    return cluster.all_know_voters(2);
  }));
}

TEST_CASE("raft: no voter is removed while the remaining majority waits for a snapshot") {
  Cluster cluster(3);
  const MemberId away = other_than(cluster.leader()), healthy = other_than(away);
  cluster.stop(away);
  REQUIRE(cluster.write("a"));
  REQUIRE(cluster.agree("a"));
  for (const MemberId id : {healthy, other_than(healthy)}) {
    cluster.servers[id].machine.fails_to_save = true;
    REQUIRE(cluster[id].cut_log());
  }
  cluster.start(away);
  REQUIRE(eventually([&] {
    return std::ranges::any_of(cluster[cluster.leader()].status().warnings,
                               [](const std::string& warning) { return warning.contains("no room for a snapshot"); });
  }));
  CHECK_FALSE(cluster[healthy].remove_member(healthy, seconds(1)));
  CHECK(cluster.write("b"));
  CHECK(cluster.all_know_voters(3));
}

TEST_CASE("raft: a leader that cannot make a snapshot hands over") {
  Cluster cluster(2);
  const MemberId first = cluster.leader();
  cluster.servers[first].machine.fails_to_save = true;
  cluster.join(3, true);
  REQUIRE(cluster.write("a"));
  CHECK(cluster.agree("a"));
  CHECK(eventually([&] { return cluster[first].status().warnings.empty(); }));
}

TEST_CASE("raft: a learner that has not heard of its promotion votes") {
  Cluster cluster(2);
  cluster.join(3, false);
  REQUIRE(cluster.write("a"));
  REQUIRE(cluster.agree("a"));
  cluster.network.set_filter([](MemberId, MemberId to, Channel, const std::string& bytes) {
    return to != 3 || !std::ranges::count(decode_message(bytes)->entries, LogEntry::Type::kMembers, &LogEntry::type);
  });
  REQUIRE(eventually([&] {
    (void)cluster[1].promote(3, milliseconds(200));
    const auto learners = [&](MemberId id) {
      return std::ranges::count(cluster[id].members(), Kind::kLearner, &Member::kind);
    };
    return learners(1) + learners(2) == 0;
  }));
  cluster.stop(1);
  CHECK(find_member(cluster[3].members(), 3)->kind == Kind::kLearner);
  cluster.network.set_filter(nullptr);
  CHECK(cluster.write("b"));
}

TEST_CASE("raft: a leader hands over when it stops, and when its state machine fails") {
  Cluster cluster(3);
  const MemberId failing = cluster.leader();
  cluster.servers[failing].machine.fails = true;
  REQUIRE(eventually([&] {
    (void)cluster[failing].propose(cluster[failing].leadership().term, {make_bytes("x")});
    return cluster[failing].leadership().leader != failing;
  }));
  REQUIRE(cluster.write("a", failing));
  CHECK(eventually([&] { return !cluster[failing].status().trouble.empty(); }));
  cluster.servers[failing].machine.fails = false;
  REQUIRE(cluster.agree("a"));

  const MemberId leaving = cluster.leader();
  CHECK(eventually([&] {
    cluster[leaving].hand_over(Cluster::kLong);
    return cluster[leaving].leadership().leader != leaving;
  }));
  CHECK(cluster.write("b", leaving));
}

TEST_CASE("raft: after a reset the survivor goes on alone, whatever the old members do") {
  Cluster cluster(3);
  REQUIRE(cluster.write("a"));
  REQUIRE(cluster.agree("a"));
  cluster.stop(2);
  const uint64_t old =
      std::exchange(cluster.incarnation, reset_to_lone_member(cluster.dir(2), Cluster::member(2))->cluster);
  CHECK(old != cluster.incarnation);
  cluster.start(2);
  REQUIRE(cluster.write("theirs", 2));
  cluster.stop(1);
  cluster.stop(3);
  cluster.join(4, true);
  REQUIRE(cluster.write("b"));
  REQUIRE(cluster.agree("b"));
  CHECK(std::ranges::count(cluster.servers[4].machine.state().values, "a") > 0);
  CHECK(std::ranges::count(cluster.servers[4].machine.state().values, "theirs") == 0);
}

TEST_CASE("raft: without a majority cut_log gives up long before its minute") {
  Cluster cluster(3);
  const MemberId alone = 1;
  REQUIRE(cluster.write("a"));
  REQUIRE(cluster.agree("a"));
  cluster.stop(alone);
  cluster.network.isolate(alone);
  cluster.start(alone);
  const MonoTime begun = SystemClock().mono();
  (void)cluster[alone].cut_log();
  CHECK(SystemClock().mono() - begun < std::chrono::seconds(50));
}

TEST_CASE("raft: cut_log leaves nothing of applied entries; a database from before the log is refused") {
  Cluster cluster(1);
  REQUIRE(cluster.write("a secret"));
  REQUIRE(cluster[1].cut_log());
  const auto names = os::list_directory(cluster.dir(1));
  for (const std::string& name : *names)
    if (const auto bytes = os::read_file(cluster.dir(1) + "/" + name))
      CHECK(bytes->find("a secret") == std::string::npos);
  cluster.stop(1);
  MemoryTransport transport(cluster.network, 1);
  Node::Options options;
  options.dir = cluster.dir(1);
  CHECK_FALSE(Node::open(options, transport, cluster.servers[1].machine));
}

TEST_CASE("raft: through random cuts, losses and restarts nothing acknowledged is lost") {
  const uint64_t seed = SystemRandom().next();
  CAPTURE(seed);
  SeededRandom random(seed);
  Cluster cluster(3);
  cluster.options.trailing_bytes = 16 << 10;
  cluster.network.set_filter([lots = SeededRandom(seed)](MemberId, MemberId, Channel, const std::string&) mutable {
    return lots.below(10) > 0 ? 1 : static_cast<int>(lots.below(3));
  });
  std::set<std::string> acknowledged;
  for (int round = 0; round < 12; ++round) {
    const MemberId victim = random.below(2) ? cluster.leader() : random.below(3) + 1;
    const uint64_t kind = random.below(4);
    if (kind < 2) cluster.network.cut(kind ? victim : 0, kind ? 0 : victim);
    (void)cluster[victim].propose(cluster[victim].leadership().term, {make_bytes("perhaps")});
    if (kind >= 2) cluster.stop(victim);
    for (int i = 0; i < 8; ++i) {
      const std::string value = std::to_string(round * 8 + i) + std::string(random.below(10'000), '.');
      REQUIRE(cluster.write(value, victim));
      acknowledged.insert(value);
    }
    cluster.network.heal();
    if (kind == 3) cluster.servers[victim].machine.lose_power();
    if (kind >= 2) cluster.start(victim);
  }
  REQUIRE(cluster.write("end"));
  REQUIRE(cluster.agree("end"));
  for (const std::string& value : cluster.servers[1].machine.state().values) acknowledged.erase(value);
  CHECK(acknowledged.empty());
}

}  // namespace
}  // namespace skerry::raft
