// The store's contract, for a lone member, a leader and a follower.
#include "store/store/contract.h"

#include "store/replicated/testing.h"

namespace skerry::store::contract {
namespace {

class MemberSubject final : public Subject {
 public:
  MemberSubject(raft::MemberId members, bool leads) : members_(members), leads_(leads) {
    steps = 400;
    rounds = 40;
    starts_take_revisions = true;
    cluster_.options.store.volatile_room = kSmallRoom;
    // The contract knows no outcome that is unknown: so no election and no loss by a busy machine.
    cluster_.options.late = cluster_.options.raft.election = seconds(30);
    cluster_.found(members);
    choose();
  }
  Store& store() override { return cluster_[own_]; }
  Store& other() override { return cluster_[own_ % members_ + 1]; }
  void restart() override {
    REQUIRE(store().flush());
    crash();
  }
  void crash() override {
    cluster_[own_].node().hand_over(seconds(30));
    cluster_.stop(own_);
    cluster_.start(own_);
    choose();
  }

 private:
  void choose() {
    const raft::MemberId leader = cluster_.leader();
    own_ = leads_ ? leader : leader % members_ + 1;
    REQUIRE(store().barrier());
  }

  replica::testing::Cluster cluster_;
  const raft::MemberId members_;
  const bool leads_;
  raft::MemberId own_ = 1;
};

}  // namespace

std::vector<Implementation> implementations() {
  return {
      {"a lone member", []() -> std::unique_ptr<Subject> { return std::make_unique<MemberSubject>(1, true); }},
      {"the leader of three", []() -> std::unique_ptr<Subject> { return std::make_unique<MemberSubject>(3, true); }},
      {"a follower", []() -> std::unique_ptr<Subject> { return std::make_unique<MemberSubject>(3, false); }},
  };
}

}  // namespace skerry::store::contract
