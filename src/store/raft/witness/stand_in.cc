#include "store/raft/witness/stand_in.h"

#include <algorithm>
#include <utility>

#include "lib/base/log.h"
#include "lib/os/disk_probe.h"
#include "store/raft/witness/forms.h"
#include "store/raft/witness/place.h"

namespace skerry::raft::witness {
namespace {

constexpr auto kAskAgainAfter = milliseconds(200);
// A leader that has reached neither the servers nor the witness for so long is left to step down.
constexpr auto kWitnessGrace = milliseconds(500);
constexpr char kReachMessage = 1;  // then the witness' id, a byte of flags, the trouble

// A witness process probes its own disk. On a share, each server does that with a file of its own, after the record has
// shown that the share is mounted.
Errands::Go asking_with_disk_probe(Member witness, std::shared_ptr<Guarded<std::string>> address, MemberId self) {
  os::DiskProbe disk(witness.address + "/disk-probe-" + std::to_string(self));
  return [witness = std::move(witness), address = std::move(address),
          disk = std::move(disk)](const Request& request) mutable -> Result<Answer> {
    witness.address = *address->lock();
    const Answer answer = TRY(ask(witness, request));
    if (request.ask == Ask::kLook && witness.address.starts_with('/')) TRY(disk.run(SystemClock().mono(), false));
    return answer;
  };
}

}  // namespace

StandIn::StandIn(Options options, Transport& transport, std::function<void()> wake)
    : options_(options), transport_(transport), wake_(std::move(wake)) {}

void StandIn::close() {
  errands_.reset();
  retired_.clear();
}

const Member* StandIn::witness() const { return find_witness(members_); }

void StandIn::follow(const Members& members) {
  const MemberId before = witness() ? witness()->id : 0;
  const std::string address_before = witness() ? witness()->address : "";
  members_ = members;
  const Member* member = witness();
  if (member && member->address != address_before) redirect(before, member->address);
  if (before == (member ? member->id : 0)) return;
  if (errands_) {
    errands_->retire();
    retired_.push_back(std::move(errands_));
  }
  lead_.reset();
  stale_.clear();
  told_.clear();
  if (!member) return;
  address_ = std::make_shared<Guarded<std::string>>();
  redirect(member->id, member->address);
  errands_ = std::make_unique<Errands>(asking_with_disk_probe(*member, address_, options_.self),
                                       request(Ask::kLook, 0, 0), options_.look_every, wake_);
}

void StandIn::redirect(MemberId id, const std::string& address) {
  if (witness() && witness()->id == id) *address_->lock() = address;
}

Request StandIn::request(Ask ask, uint64_t term, uint64_t last_term) const {
  return {ask, options_.cluster, witness()->id, options_.self, term, {last_term, subterm_of(*witness())}};
}

void StandIn::ask_for_vote(bool pre, uint64_t term, uint64_t last_term) {
  // The witness cannot tell a clone from its original, and would give it a majority of its own.
  if (errands_ && !transport_.is_outranked())
    errands_->send(request(pre ? Ask::kPreVote : Ask::kVote, term, last_term));
}

StandIn::Words StandIn::advance(const Sight& sight) {
  Words words;
  if (!errands_) return words;
  if (lead_ && (!sight.leads || lead_->term != sight.term)) lead_.reset();
  if (sight.leads && !lead_) lead_ = Lead{sight.term, Pace(sight.now, options_.patience)};
  if (const auto done = errands_->take(); done && done->answer) take_answer(*done, sight, words);
  // After a restore of both servers the record is ahead of them, and would refuse the survivor of the next failure.
  if (const uint64_t recorded = lead_ ? errands_->recorded_term() : 0; recorded > sight.term)
    words.later_term = recorded;
  if (lead_ && !transport_.is_outranked()) lead(sight, words);
  if (sight.has_leader) stale_.clear();
  tell_others(sight.now);
  return words;
}

void StandIn::take_answer(const Errands::Done& done, const Sight& sight, Words& words) {
  const Request& asked = done.request;
  const auto& [granted, record] = *done.answer;
  if (asked.ask == Ask::kAlone) {
    if (!lead_ || lead_->term != asked.term) return;
    if (granted) lead_->granted = asked.era;
    return;
  }
  const bool pre = asked.ask == Ask::kPreVote;
  if (sight.has_leader || asked.term != sight.term + (pre ? 1 : 0)) return;
  if (has_all(record, options_.self, asked.era)) {
    stale_.clear();
    words.vote = Vote{pre, std::max(asked.term, record.term), granted};
  } else if (stale_.empty()) {
    stale_ = "this server cannot lead: according to the witness, " + name_of(record.keeper) +
             " continued without it and may have acknowledged writes that no other server has. Start that server; if "
             "it is permanently lost, start this one with --cluster-reset, which discards those writes";
    log::write(log::Level::kError, "raft", stale_);
  }
}

void StandIn::lead(const Sight& sight, Words& words) {
  const Era era{sight.term, subterm_of(*witness())};
  lead_->pace.see(sight.now, sight.progress);
  const auto needed = lead_->pace.needed_since();
  if (needed && lead_->granted != era && (lead_->asked != era || sight.now - lead_->asked_at > kAskAgainAfter)) {
    lead_->asked = era;
    lead_->asked_at = sight.now;
    errands_->send(request(Ask::kAlone, sight.term, sight.term));
  }
  words.match = shortcut(lead_->granted, era, sight.progress.synced);
  words.present = words.match != 0 || !needed || sight.now - *needed < kWitnessGrace;
  const bool alone = lead_->granted == era || (lead_->alone && !sight.members_committed);
  if (alone != std::exchange(lead_->alone, alone))
    log::write(alone ? log::Level::kWarn : log::Level::kInfo, "raft",
               alone ? "the other servers are not keeping up: continuing alone with the approval of the witness"
                     : "no longer alone: the other servers have caught up");
  words.end_subterm = !needed && lead_->asked == era;
}

bool StandIn::confirms(uint64_t term) const {
  return lead_ && shortcut(lead_->granted, {term, subterm_of(*witness())}, 1) != 0;
}

bool StandIn::can_be_counted_on(uint64_t term) const {
  return confirms(term) || (errands_ && errands_->trouble(SystemClock().mono()) == "");
}

void StandIn::tell_others(MonoTime now) {
  const auto trouble = errands_->trouble(SystemClock().mono());
  if (!trouble) return;
  const bool alone = lead_ && lead_->alone;
  const auto [own, is_first] = told_.try_emplace(options_.self);
  const bool changed = own->second.trouble != *trouble;
  if (!is_first && !changed && own->second.alone == alone && now - own->second.at < options_.look_every) return;
  if (changed)
    log::write(
        trouble->empty() ? log::Level::kInfo : log::Level::kWarn, "raft",
        "the witness at " + *address_->lock() + (trouble->empty() ? " answers again" : " is unreachable: " + *trouble));
  own->second = {*trouble, alone, now};
  const Bytes message = make_bytes(kReachMessage + number_bytes(witness()->id) + static_cast<char>(alone) + *trouble);
  for (const Member& member : members_)
    if (member.kind != Kind::kWitness && member.id != options_.self)
      (void)transport_.send(member.id, Channel::kWitness, message);
}

void StandIn::hear(MemberId from, std::string_view message, MonoTime now) {
  if (message.size() < 10 || message[0] != kReachMessage || !witness() || number_at(message, 1) != witness()->id)
    return;
  if (from != options_.self && find_member(members_, from))
    told_[from] = {printable_text(message.substr(10)), (message[9] & 1) != 0, now};
}

Report StandIn::report(MonoTime now, MemberId leader) const {
  Report out;
  if (!errands_) return out;
  for (const Member& member : members_) {
    if (member.kind != Kind::kVoter) continue;
    out.reach.push_back({member.id, {}});
    const auto told = told_.find(member.id);
    if (told == told_.end() || now - told->second.at > 3 * options_.look_every) continue;
    out.reach.back().trouble = told->second.trouble;
    if (told->second.alone && member.id == leader) out.alone = leader;
  }
  out.address = *address_->lock();
  out.stale = stale_;
  return out;
}

std::string StandIn::name_of(MemberId id) const {
  const Member* member = find_member(members_, id);
  return member ? member->name : "another server";
}

}  // namespace skerry::raft::witness
