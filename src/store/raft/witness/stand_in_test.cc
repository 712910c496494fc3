// Real Nodes with a witness in a folder. Faults at any moment are the simulation's (test/sim/members).
#include "store/raft/witness/stand_in.h"

#include <doctest/doctest.h>

#include "store/raft/testing.h"
#include "store/raft/witness/place.h"
#include "store/raft/witness/record_file.h"

namespace skerry::raft::witness {
namespace {

using testing::eventually;

struct TwoBoxes : testing::Cluster {
  TwoBoxes() : Cluster(1) {
    options.heartbeat = milliseconds(30);
    options.election = milliseconds(200);
    stop(1);
    start(1);
    join(2, true);
    REQUIRE(eventually([&] { return all_know_voters(2); }));
    add_witness(100);
  }

  void add_witness(MemberId id) {
    witness = *describe(id, "witness", share.path, "");
    REQUIRE(create(witness, incarnation));
    change([&](Node& node) { return node.add_member(witness, seconds(1)); });
  }
  void change(const std::function<Status(Node&)>& how) {
    REQUIRE(eventually([&] {
      const Status done = how((*this)[leader()]);
      return done || done.error().is(Reason::kNotFound);
    }));
  }
  void remove(MemberId id) {
    change([&](Node& node) { return node.remove_member(id, seconds(1)); });
  }
  void mount(bool mounted) const {
    const std::string path = record_path(share.path, witness.id), away = record_path(unmounted.path, witness.id);
    REQUIRE((mounted ? os::rename_file(away, path) : os::rename_file(path, away)));
  }
  // Unmounts the share, so that no leader can start to continue alone, and waits until none does. Returns the leader.
  MemberId sync_without_witness() {
    mount(false);
    MemberId first = 0;
    REQUIRE(eventually([&] {
      if (!write("settle") || !agree("settle")) return false;
      first = leader();
      const MemberId other = 3 - first;
      const Era era{(*this)[other].leadership().term, subterm_of(*find_witness((*this)[other].members()))};
      const auto seen = answer_from_file(unmounted.path, {Ask::kLook, incarnation, witness.id, other, 0, {}});
      return !(*this)[first].status().witness.alone && seen && has_all(seen->record, other, era);
    }));
    return first;
  }
  // Stops the leader, or the other server, at a moment when the witness would vote for either.
  MemberId stop_one(bool leads) {
    const MemberId first = sync_without_witness(), stopped = leads ? first : 3 - first;
    network.isolate(stopped);
    stop(stopped);
    network.heal();
    mount(true);
    return stopped;
  }

  testing::Folder share, unmounted;
  Member witness;
};

TEST_CASE("witness: either of two servers may die, in turn, and the other writes and reads") {
  TwoBoxes shop;
  for (const bool leads : {true, false, true, true}) {
    const MemberId dead = shop.stop_one(leads);
    REQUIRE(shop.write("alone"));
    CHECK(eventually([&] { return shop.confirm(3 - dead).has_value(); }));
    shop.start(dead);
    REQUIRE(shop.agree("alone"));
  }
}

TEST_CASE("witness: who comes back stale does not lead, and says why; who goes on alone outlives the witness") {
  TwoBoxes shop;
  const MemberId stale = shop.stop_one(false), keeper = 3 - stale;
  REQUIRE(shop.write("only here"));
  CHECK(shop[keeper].status().witness.alone == keeper);
  shop.mount(false);
  REQUIRE(shop.write("and this"));
  CHECK(shop.confirm(keeper));
  shop.stop(keeper);
  shop.mount(true);
  shop.start(stale);
  REQUIRE(eventually([&] { return !shop[stale].status().witness.stale.empty(); }));
  CHECK(shop[stale].status().witness.stale.find(shop.member(keeper).name + " continued without it") !=
        std::string::npos);
  CHECK(shop[stale].leadership().leader == 0);
  shop.start(keeper);
  CHECK(shop.agree("and this"));
}

TEST_CASE("witness: without it and the other server no read is confirmed, and the leader steps down") {
  TwoBoxes shop;
  const MemberId left = shop.sync_without_witness();
  shop.network.isolate(left);
  CHECK_FALSE(shop.confirm(left));
  REQUIRE(eventually([&] { return !shop[left].leadership().leads; }));
  shop.stop(3 - left);
  CHECK(eventually([&] { return shop[left].status().witness.reach[left - 1].trouble.value_or("") != ""; }));
  CHECK(!shop[left].leadership().leads);
  shop.network.heal();
  shop.start(3 - left);
  CHECK(shop.write("together"));
}

TEST_CASE("witness: servers that were restored from images pass the term in its record before one of them fails") {
  TwoBoxes shop;
  const uint64_t term = shop[shop.leader()].leadership().term + 1000;
  REQUIRE(answer_from_file(shop.share.path, {Ask::kAlone, shop.incarnation, shop.witness.id, 2, term, {term, 0}}));
  REQUIRE(eventually([&] { return shop[shop.leader()].leadership().term > term; }));
  shop.stop_one(true);
  CHECK(shop.write("alone"));
}

TEST_CASE("witness: a dead server and the witness are replaced, and the cluster grows to three") {
  TwoBoxes shop;
  const MemberId dead = shop.stop_one(true);
  REQUIRE(shop.write("a"));
  shop.remove(dead);
  REQUIRE(shop.write("b"));
  shop.join(3, true);
  REQUIRE(eventually([&] { return shop.all_know_voters(2); }));

  Node& node = shop[shop.leader()];
  CHECK(!node.add_member(*describe(101, "second", "/mnt", ""), seconds(10)));
  Member altered = shop.witness;
  altered.details = "other";
  CHECK(node.update_member(altered, seconds(10)));
  CHECK(find_member(node.members(), altered.id)->details != altered.details);
  shop.mount(false);
  shop.remove(100);
  shop.add_witness(101);
  shop.join(4, true);
  REQUIRE(eventually([&] { return shop.all_know_voters(3); }));
  shop.remove(101);
  shop.stop(shop.leader());
  REQUIRE(shop.write("c"));
  CHECK(shop.agree("c"));
}

}  // namespace
}  // namespace skerry::raft::witness
