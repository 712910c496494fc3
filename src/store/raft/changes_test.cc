#include "store/raft/changes.h"

#include <doctest/doctest.h>

namespace skerry::raft {
namespace {

// One letter for each, whose id is its position: Voter, Learner, Witness.
Members members_like(std::string_view kinds) {
  Members members;
  for (char kind : kinds) {
    const std::string name = std::to_string(members.size() + 1);
    members.push_back({members.size() + 1, name, name + ":1",
                       kind == 'V'   ? Kind::kVoter
                       : kind == 'L' ? Kind::kLearner
                                     : Kind::kWitness,
                       false, ""});
  }
  return members;
}

TEST_CASE("raft changes: what a leader agrees to") {
  struct Case {
    const char* members;
    ChangeOp op;
    const char* subject;  // the last of these
    std::vector<MemberId> reachable;
    const char* outcome;
  };
  const Case cases[] = {
      {"V", ChangeOp::kAdd, "VL", {1}, "VL"},
      {"VV", ChangeOp::kAdd, "VL", {1, 2}, "VV"},  // asked again, and promoted meanwhile
      {"V", ChangeOp::kAdd, "VV", {1}, "Invalid"},
      {"VV", ChangeOp::kAdd, "VVW", {1, 2}, "VVW"},
      {"VVW", ChangeOp::kAdd, "VVWW", {1, 2, 3}, "AlreadyExists"},
      {"VLLLLLLLLLLLLLLL", ChangeOp::kAdd, "VLLLLLLLLLLLLLLLL", {1}, "Invalid"},
      {"VL", ChangeOp::kPromote, "VL", {1, 2}, "VV"},
      {"VL", ChangeOp::kPromote, "VL", {1}, "ServiceUnavailable"},
      {"VVW", ChangeOp::kPromote, "VVW", {1, 2, 3}, "Invalid"},
      {"VVV", ChangeOp::kRemove, "VVV", {1, 2}, "VV"},
      {"VVV", ChangeOp::kRemove, "VV", {1, 2}, "ServiceUnavailable"},
      {"VL", ChangeOp::kRemove, "V", {1, 2}, "Invalid"},
      {"V", ChangeOp::kRemove, "VL", {1}, "NotFound"},
      {"V", ChangeOp::kUpdate, "VL", {1}, "NotFound"},
      {"V", static_cast<ChangeOp>(99), "V", {1}, "Invalid"},
  };
  for (const Case& each : cases) {
    const auto next =
        plan_change(members_like(each.members), each.op, members_like(each.subject).back(), each.reachable);
    std::string outcome(next ? "" : reason_name(next.error().reason));
    for (const Member& member : next.value_or(Members())) outcome += "LVW"[static_cast<int>(member.kind)];
    CAPTURE(&each - cases);
    CHECK(outcome == each.outcome);
  }
}

TEST_CASE("raft changes: a member may move to the recorded address of another, but not join there") {
  const Members members = members_like("VVW");
  for (Member moved : {members[0], members[2]}) {
    moved.address = members[1].address;
    moved.details = "other";
    const Member after = plan_change(members, ChangeOp::kUpdate, moved, {1, 2}).value()[moved.id - 1];
    CHECK(after.address == moved.address);
    CHECK(after.details == (moved.kind == Kind::kWitness ? "" : "other"));
  }
  Member joiner = members_like("VVWL").back();
  joiner.address = members[1].address;
  CHECK(plan_change(members, ChangeOp::kAdd, joiner, {1, 2}).error().is(Reason::kAlreadyExists));
}

}  // namespace
}  // namespace skerry::raft
