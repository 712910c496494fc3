// The part of Consensus that turns what the stand-in says (witness/stand_in.h) into a voter's messages.
#include <algorithm>
#include <functional>
#include <utility>

#include "store/raft/consensus.h"
#include "store/raft/witness/place.h"

namespace skerry::raft {

bool Consensus::is_witness(MemberId member) const { return stand_in_.witness() && stand_in_.witness()->id == member; }

void Consensus::post_to_witness(const Message& message) {
  if (message.type == Message::Type::kAppend && !message.quiet) witness_owes_answer_ = true;
  // The subterm that goes with it is that of the log as it is now.
  if (message.type == Message::Type::kVote && view_.role == LIBRAFT_CANDIDATE && message.index == log_.last() &&
      message.log_term == log_.term_at(log_.last()))
    stand_in_.ask_for_vote(message.pre_vote, message.term, message.log_term);
}

witness::Progress Consensus::progress_of_servers() const {
  uint64_t matches[kMaxMembers] = {}, heard[kMaxMembers] = {};
  size_t voters = 0, others = 0;
  for (const Member& member : members_) {
    voters += member.kind != Kind::kLearner;
    if (member.kind != Kind::kVoter || member.id == id()) continue;
    matches[others] = match(member.id);
    heard[others++] = heard_from(member.id).value_or(0);
  }
  for (uint64_t* numbers : {matches, heard}) std::sort(numbers, numbers + others, std::greater());
  const size_t last = std::max<size_t>(voters / 2, 1) - 1;  // that a majority needs beside this one
  witness::Progress progress{log_.stored(), matches[last], {}};
  if (heard[last] != 0) progress.heard = MonoTime(milliseconds(heard[last]));
  return progress;
}

void Consensus::heed_witness(uint64_t now) {
  transport_.set_last_index(log_.last());
  if (!stand_in_.witness()) return;
  const MemberId from = stand_in_.witness()->id;
  const auto words = stand_in_.advance({MonoTime(milliseconds(now)), term(), is_leader(), leader() != 0,
                                        log_.members_index() <= committed_,
                                        is_leader() ? progress_of_servers() : witness::Progress()});
  Message message;
  if (words.vote) {
    message.type = Message::Type::kVoteResult;
    message.term = words.vote->term;
    message.pre_vote = words.vote->pre;
    message.granted = words.vote->granted;
    return receive(now, from, std::move(message));
  }
  message.type = Message::Type::kAppendResult;
  message.term = std::max(term(), words.later_term);
  // To have what is committed anyway decides nothing, and keeps the library from sending it.
  message.index = std::max(words.match, committed_);
  const bool answers_heartbeat = std::exchange(witness_owes_answer_, false) && words.present;
  if (words.later_term != 0 || answers_heartbeat || words.match > match(from)) receive(now, from, std::move(message));

  if (!words.end_subterm || !can_change()) return;
  Members next = members_;
  for (Member& member : next)
    if (member.id == from) member = witness::in_next_subterm(member);
  submit(now, {{term(), LogEntry::Type::kMembers, make_bytes(encode_members(next))}});
}

}  // namespace skerry::raft
