#include "store/raft/changes.h"

#include <algorithm>

namespace skerry::raft {
namespace {

size_t count_of_kind(const Members& members, Kind kind) {
  return static_cast<size_t>(std::ranges::count(members, kind, &Member::kind));
}

// Members that exchange addresses announce them one at a time, so only a new member needs an unused address.
Status check_members(const Members& members, ChangeOp op, const Member& subject,
                     const std::vector<MemberId>& reachable) {
  if (members.size() > kMaxMembers) return Error(Reason::kInvalid, "there are too many members");
  if (count_of_kind(members, Kind::kVoter) == 0) return Error(Reason::kInvalid, "the last voter cannot be removed");
  if (count_of_kind(members, Kind::kWitness) > 1) return Error(Reason::kAlreadyExists, "there is a witness already");
  size_t voters = 0, answering = 0;
  for (const Member& member : members) {
    if (member.id != subject.id && find_member(members, subject.id) &&
        (member.name == subject.name || (op == ChangeOp::kAdd && member.address == subject.address)))
      return Error(Reason::kAlreadyExists, "the member " + member.name + " has that name or address: remove it first");
    if (member.kind == Kind::kLearner) continue;
    ++voters;
    answering += std::ranges::count(reachable, member.id) > 0;
  }
  if (answering <= voters / 2)
    return Error(Reason::kServiceUnavailable,
                 "after this change only " + std::to_string(answering) + " of " + std::to_string(voters) +
                     " voters would be reachable and able to write, which is not a majority");
  return {};
}

}  // namespace

Result<Members> plan_change(const Members& members, ChangeOp op, const Member& subject,
                            const std::vector<MemberId>& reachable) {
  Members next = members;
  const auto found = std::ranges::find(next, subject.id, &Member::id);
  if (found == next.end() && op != ChangeOp::kAdd) return Error(Reason::kNotFound, "there is no such member");
  switch (op) {
    case ChangeOp::kAdd:
      if (found != next.end()) return next;
      if (subject.kind == Kind::kVoter) return Error(Reason::kInvalid, "a new member must be a learner or a witness");
      next.push_back(subject);
      break;
    case ChangeOp::kPromote:
      if (found->kind == Kind::kWitness) return Error(Reason::kInvalid, "a witness cannot be promoted");
      found->kind = Kind::kVoter;
      found->promote = false;
      break;
    case ChangeOp::kRemove:
      next.erase(found);
      break;
    case ChangeOp::kUpdate:
      found->address = subject.address;
      if (found->kind == Kind::kWitness) break;  // Its details hold the subterm, which must not go back.
      found->name = subject.name;
      found->details = subject.details;
      break;
    default:
      return Error(Reason::kInvalid,
                   "the leader runs an earlier version that does not support this change: upgrade it first");
  }
  const Member* changed = find_member(next, subject.id);
  if (next != members) TRY(check_members(next, op, changed ? *changed : subject, reachable));
  return next;
}

}  // namespace skerry::raft
