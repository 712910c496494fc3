#include "store/raft/consensus.h"

#include <algorithm>
#include <cassert>

#include "lib/base/log.h"
#include "lib/base/random.h"

namespace skerry::raft {
namespace {

constexpr uint64_t kAppendBytes = 256 << 10;  // of a message, unless one entry is larger
constexpr uint64_t kWindowBytes = 2 << 20;    // sent to a follower and not yet on its disk
constexpr uint64_t kProbeBytes = 512;         // of entries that may be repeated with each heartbeat
constexpr size_t kMaxHeld = 64;

std::vector<libraft_server> servers_of(const Members& members) {
  std::vector<libraft_server> servers;
  for (const Member& member : members) servers.push_back({member.id, member.kind != Kind::kLearner});
  return servers;
}

LogEntry first_entry(uint64_t term) { return {term, LogEntry::Type::kFirst, make_bytes("")}; }

}  // namespace

Consensus::Consensus(Settings settings, Log entries, Transport& transport, std::function<void()> wake)
    : settings_(std::move(settings)),
      log_(std::move(entries)),
      transport_(transport),
      stand_in_({log_.head().cluster, id(), milliseconds(settings_.election_ms * 7 / 10)}, transport, std::move(wake)),
      committed_(log_.base()) {}

Consensus::~Consensus() {
  if (raft_) libraft_close(raft_);
}

void Consensus::start(uint64_t now) {
  members_changed();
  open_library(now);
}

void Consensus::open_library(uint64_t now) {
  std::vector<uint64_t> terms;
  for (uint64_t index = log_.base() + 1; index <= log_.last(); ++index) terms.push_back(log_.term_at(index));
  const auto servers = servers_of(members_);
  const LogHead& head = log_.head();
  const libraft_start from{head.id,
                           now,
                           head.term,
                           head.vote,
                           static_cast<unsigned>(SystemRandom().next()),
                           static_cast<unsigned>(settings_.election_ms),
                           static_cast<unsigned>(settings_.heartbeat_ms),
                           head.base,
                           head.base_term,
                           terms.data(),
                           static_cast<unsigned>(terms.size()),
                           servers.data(),
                           static_cast<unsigned>(servers.size())};
  if (raft_) libraft_close(raft_);
  raft_ = libraft_open(&from);
  absorb(now);
}

uint64_t Consensus::match(MemberId member) const {
  return member == id() ? log_.stored() : is_leader() ? libraft_match(raft_, member) : 0;
}

std::optional<uint64_t> Consensus::heard_from(MemberId member) const {
  if (const auto found = followers_.find(member); found != followers_.end()) return found->second.heard;
  return member == leader() ? heard_leader_ : std::nullopt;
}

bool Consensus::answers(MemberId member, uint64_t now) const {
  if (is_witness(member)) return stand_in_.can_be_counted_on(term());
  const auto heard = heard_from(member);
  return member == id() || (heard && now - *heard < 2 * settings_.election_ms);
}

// ---- after each step of the library ----

// `entries` are those that the step was about, from the index `first` on.
void Consensus::absorb(uint64_t now, const std::vector<LogEntry>& entries, uint64_t first, bool quiet) {
  const libraft_view before = std::exchange(view_, libraft_look(raft_));
  log_.set_vote(view_.term, view_.vote);
  if (view_.first_new) {
    const uint64_t members_index = log_.members_index();
    for (uint64_t index = view_.first_new; index <= view_.last; ++index)
      log_.append(index, entries.empty() ? first_entry(view_.term) : entries[index - first]);
    if (view_.first_new <= members_index || log_.members_index() != members_index) members_changed();
  }
  assert(view_.last == log_.last());
  committed_ = std::max(committed_, view_.commit);
  log_.note_committed(committed_);
  const bool elected = is_leader() && before.role != LIBRAFT_LEADER;
  if (view_.role != before.role || view_.term != before.term || view_.leader != before.leader) role_changed(now);

  for (unsigned i = 0; i < view_.messages && !quiet; ++i) send_from_library(now, libraft_sent(raft_, i));
  // Reads and changes of members need an entry of this term, also where the library would do without.
  if (elected && !view_.first_new) return submit(now, {first_entry(term())});
  if (is_leader()) tell_commit();
}

void Consensus::role_changed(uint64_t now) {
  followers_.clear();
  yields_until_ = being_removed_ = 0;
  if (leader()) lost_elections_ = 0;
  else if (view_.role == LIBRAFT_CANDIDATE && view_.vote == id()) ++lost_elections_;  // until it is won
  if (!is_leader()) return;
  term_start_ = view_.first_new ? view_.first_new : log_.last() + 1;
  leads_since_ = now;
  next_beat_ = now + settings_.heartbeat_ms;
  committed_at_beat_ = term_start_;
  for (const Member& member : members_)
    if (member.id != id()) followers_[member.id];
}

void Consensus::members_changed() {
  const Members before = std::exchange(members_, log_.members());
  stand_in_.follow(members_);
  for (const Member& old : before) {
    const Member* member = find_member(members_, old.id);
    if (member && member->address != old.address)
      std::erase_if(addresses_, [&](const Address& known) { return known.id == old.id; });
    if (member || old.id == id()) continue;
    // It is still told that it has been removed, and may have asked for that itself.
    if (old.kind != Kind::kWitness && !std::ranges::count(addresses_, old.id, &Address::id))
      remember_address({old.id, old.address, false});
    strangers_until_ = 0;
    if (followers_.erase(old.id)) being_removed_ = old.id;
  }
  if (is_leader()) {
    for (const Member& member : members_)
      if (member.id != id()) followers_[member.id];
  } else if (raft_ && view_.role == LIBRAFT_FOLLOWER) {
    const auto servers = servers_of(members_);
    libraft_set_servers(raft_, servers.data(), static_cast<unsigned>(servers.size()));
  }
  tell_transport();
}

void Consensus::remember_address(Address address) {
  std::erase_if(addresses_, [&](const Address& known) { return known.id == address.id; });
  if (addresses_.size() >= kMaxMembers) addresses_.erase(addresses_.begin());
  addresses_.push_back(std::move(address));
  strangers_until_ = 0;
}

// Or the transport would call those who were removed for ever.
void Consensus::forget_strangers(uint64_t now) {
  if (strangers_until_ == 0) strangers_until_ = now + 20 * settings_.election_ms;
  if (now < strangers_until_) return;
  strangers_until_ = kNever;
  std::erase_if(addresses_,
                [&](const Address& known) { return known.id != leader() && !find_member(members_, known.id); });
  tell_transport();
}

void Consensus::tell_transport() {
  std::vector<Peer> peers;
  for (const Member& member : members_)
    if (member.id != id() && member.kind != Kind::kWitness) peers.push_back({member.id, member.address});
  for (const Address& known : addresses_) {
    const auto peer = std::ranges::find(peers, known.id, &Peer::id);
    if (peer == peers.end()) peers.push_back({known.id, known.address});
    else if (known.sure) peer->address = known.address;
  }
  std::vector<Peer> recorded;
  for (const Member& member : members_) recorded.push_back({member.id, member.address});
  transport_.set_last_index(log_.last());
  transport_.set_recorded_addresses(recorded);
  transport_.set_peers(std::move(peers));
}

// ---- sending ----

void Consensus::post(MemberId to, Message message) {
  using Type = Message::Type;
  if (diverged_) return;
  if (is_witness(to)) return post_to_witness(message);
  message.cluster = log_.head().cluster;
  message.to = to;
  message.unfit = unfit_ || leaves_;
  if (message.type == Type::kVote || message.type == Type::kChange ||
      (message.type == Type::kAppend && !message.quiet && (!is_leader() || !libraft_streams(raft_, to)))) {
    const Member* self = find_member(members_, id());
    message.sure_address = !settings_.address.empty();
    message.address = message.sure_address || !self ? settings_.address : self->address;
  }
  transport_.send(to, message.type == Type::kChunk ? Channel::kSnapshot : Channel::kRaft,
                  make_bytes(encode_message(message)));
}

void Consensus::send_when_durable(MemberId to, Message message) {
  if (!log_.owes_promise()) return post(to, std::move(message));
  if (held_.size() >= kMaxHeld) held_.erase(held_.begin());
  held_.emplace_back(to, std::move(message));
}

void Consensus::send_from_library(uint64_t now, const libraft_message& sent) {
  if (sent.type == LIBRAFT_NEEDS_SNAPSHOT) {
    (is_witness(sent.peer) ? witness_owes_answer_ : followers_[sent.peer].needs_snapshot) = true;
    return;
  }
  Message message;
  message.type = static_cast<Message::Type>(sent.type);
  message.term = sent.term;
  message.index = sent.index;
  message.log_term = sent.log_term;
  message.commit = sent.commit;
  message.rejected = sent.rejected;
  message.pre_vote = sent.pre_vote;
  message.disrupts = sent.disrupts;
  message.granted = sent.granted;
  if (sent.type == LIBRAFT_APPEND && !fill_append(now, sent.peer, sent.entries, message)) return;
  if (sent.type == LIBRAFT_APPEND && !libraft_streams(raft_, sent.peer))
    message.offset = fingerprint_at(log_, sent.index);
  if (sent.type == LIBRAFT_APPEND_RESULT) answered_at_ = now;
  send_when_durable(sent.peer, std::move(message));
}

// Whether a follower that is not streamed to gets the entries after `index`. The library repeats them with each
// heartbeat, and on a slow link the copies would hold up all heartbeats for minutes. So large ones go only where they
// are known to fit, and not again before a follower that is still receiving them counts as silent.
bool Consensus::probes_with_entries(uint64_t now, MemberId to, uint64_t index) const {
  const Follower& follower = followers_.at(to);
  if (now - follower.heard.value_or(leads_since_) >= 2 * settings_.election_ms) return false;
  return log_.bytes(index, log_.last()) <= kProbeBytes || (index <= match(to) && now >= follower.next_large_probe);
}

// Puts in as many of `count` entries as are at hand and may be under way. False: it is not worth sending.
bool Consensus::fill_append(uint64_t now, MemberId to, uint64_t count, Message& message) {
  Follower& follower = followers_[to];
  const bool streams = libraft_streams(raft_, to);
  const uint64_t first = message.index + 1;
  if (count > 0 &&
      (streams ? log_.bytes(match(to), message.index) < kWindowBytes : probes_with_entries(now, to, message.index)) &&
      find_member(members_, to)->kind != Kind::kWitness) {
    if (log_.at(first).data) {
      const uint64_t last = log_.fitting(first, message.index + count, kAppendBytes);
      for (uint64_t index = first; index <= last; ++index)
        message.entries.push_back({log_.at(index).term, log_.at(index).type, log_.at(index).data});
    } else if (follower.fetched_first == first) {
      message.entries = std::move(follower.fetched);
    } else {
      follower.wanted = first;
    }
    follower.fetched_first = 0;
    follower.fetched.clear();
  }
  if (streams) follower.next_large_probe = 0;
  else if (log_.bytes(message.index, message.index + message.entries.size()) > kProbeBytes)
    follower.next_large_probe = now + 3 * settings_.election_ms;
  if (streams && message.entries.size() != count) libraft_rewind(raft_, to, first + message.entries.size());
  if (streams && count > 0 && message.entries.empty() && now - follower.sent_at < settings_.heartbeat_ms / 2)
    return false;
  follower.sent_at = now;
  follower.told_commit =
      std::max(follower.told_commit, std::min(message.commit, message.index + message.entries.size()));
  return true;
}

// The library would tell it with the next entry or heartbeat, but a follower's clients wait for it.
void Consensus::tell_commit() {
  for (auto& [member, follower] : followers_) {
    if (follower.told_commit >= committed_ || !libraft_streams(raft_, member) ||
        log_.bytes(match(member), committed_) > kWindowBytes)
      continue;
    Message message;
    message.term = term();
    message.index = message.commit = follower.told_commit = committed_;
    message.log_term = log_.term_at(committed_);
    message.quiet = true;
    send_when_durable(member, std::move(message));
  }
  if (being_removed_ && log_.members_index() <= committed_) tell_removed(std::exchange(being_removed_, 0));
}

void Consensus::tell_removed(MemberId member) {
  Message message;
  message.type = Message::Type::kRemoved;
  message.index = log_.members_index();
  post(member, std::move(message));
}

// ---- receiving ----

bool Consensus::admit(MemberId from, const Message& message) {
  if (message.cluster != log_.head().cluster || message.to != id() || from == id() || from == 0) return false;
  if (is_witness(from)) return false;  // only the stand-in speaks for it
  diverged_ |= message.type == Message::Type::kAppend && proves_divergence(message, log_, applied_at_start_);
  if (diverged_) return false;
  if (message.address.empty()) return true;
  const auto known = std::ranges::find(addresses_, from, &Address::id);
  const Member* member = find_member(members_, from);
  if (member && !message.sure_address) return true;
  if (known != addresses_.end() ? known->address != message.address : !member || member->address != message.address) {
    remember_address({from, message.address, message.sure_address});
    tell_transport();
  }
  return true;
}

void Consensus::step_with(uint64_t now, MemberId from, const Message& message) {
  std::vector<uint64_t> terms;
  terms.reserve(message.entries.size());
  for (const LogEntry& entry : message.entries) terms.push_back(entry.term);
  const libraft_message in{static_cast<libraft_type>(message.type),
                           from,
                           message.term,
                           message.index,
                           message.log_term,
                           message.commit,
                           message.rejected,
                           static_cast<unsigned>(terms.size()),
                           message.pre_vote,
                           message.disrupts,
                           message.granted};
  if (!libraft_receive(raft_, now, &in, terms.data()) && !std::exchange(contradicted_, true))
    LOG_ERROR("raft",
              "member " << from << " sent entries that conflict with the committed log after index " << message.index);
  absorb(now, message.entries, message.index + 1, message.quiet);
}

void Consensus::receive(uint64_t now, MemberId from, Message message) {
  using Type = Message::Type;
  if (message.type != Type::kAppend) message.entries.clear(), message.quiet = false;
  switch (message.type) {
    case Type::kAppend:
      return receive_append(now, from, std::move(message));
    case Type::kAppendResult:
      if (const auto found = followers_.find(from); found != followers_.end() && message.term == term()) {
        found->second.heard = now;
        found->second.unfit = message.unfit;
        check_for_lost_entries(now, from, message);
      }
      step_with(now, from, message);
      return go_on_yielding(now);
    case Type::kVote:
      return receive_vote(now, from, message);
    case Type::kVoteResult:
      // The votes are split. Waiting for a whole time-out would double the time without a leader.
      if (view_.role == LIBRAFT_CANDIDATE && !message.pre_vote && !message.granted && message.term == term()) {
        quiet_until_ = now + settings_.election_ms / 16 + SystemRandom().below(settings_.election_ms / 2);
        libraft_stand_at(raft_, quiet_until_);
      }
      return step_with(now, from, message);
    case Type::kStandNow:
      if (!leaves_ && !unfit_) step_with(now, from, message);
      return;
    case Type::kRemoved:
      removed_ |= !is_leader() && message.index > log_.members_index();
      return;
    default:
      return;
  }
}

// The library never sends again what a follower has acknowledged, so one that has started from an old copy of its disk
// would never catch up. A single refusal proves nothing, because it may be late.
void Consensus::check_for_lost_entries(uint64_t now, MemberId from, const Message& result) {
  std::optional<uint64_t>& since = followers_.at(from).denies_since;
  if (result.rejected == 0 || result.index >= match(from)) return since.reset();
  if (!since) since = now;
  if (now - *since < 2 * settings_.election_ms) return;
  since.reset();
  const Member* member = find_member(members_, from);
  LOG_WARN("raft", (member ? member->name : "a member")
                       << " has lost entries that it acknowledged; sending them again");
  libraft_forget_progress(raft_, now);
}

void Consensus::receive_append(uint64_t now, MemberId from, Message message) {
  // The library refuses what begins before the base. That is committed, so the leader has the same.
  if (message.index < log_.base() && message.term >= term()) {
    const auto known = static_cast<ptrdiff_t>(std::min<uint64_t>(log_.base() - message.index, message.entries.size()));
    message.entries.erase(message.entries.begin(), message.entries.begin() + known);
    message.index = log_.base();
    message.log_term = log_.head().base_term;
    if (!message.entries.empty() && message.entries[0].term < message.log_term) return;
  }
  if (const uint64_t replaced = first_replaced(message, log_);
      replaced != 0 && discardable_ != EntryId{log_.last(), log_.term_at(log_.last())}) {
    pending_discard_ = replaced;
    message.entries.clear();
    message.commit = std::min(message.commit, message.index);
  }
  if (full_ && message.index >= log_.last()) message.entries.clear();
  step_with(now, from, message);
  if (leader() != from || message.term != term()) return;
  heard_leader_ = now;
  // Entries are answered when they are stored. However slow the disk is, the leader hears that it has a follower.
  if (!message.quiet && now - answered_at_ >= 2 * settings_.heartbeat_ms) {
    message.entries.clear();
    step_with(now, from, message);
  }
}

void Consensus::receive_vote(uint64_t now, MemberId from, const Message& message) {
  if (knows_commit() && log_.members_index() <= committed_ && !find_member(members_, from)) tell_removed(from);
  // The library holds to a leader until its own time-out, so an election would wait for the longest of them.
  if (heard_leader_ && now - *heard_leader_ + settings_.heartbeat_ms >= settings_.election_ms)
    libraft_forget_leader(raft_);
  step_with(now, from, message);
}

// ---- the disk ----

void Consensus::written(uint64_t now, const LogBatch& batch, const std::vector<LogPlace>& places) {
  const uint64_t stored = log_.stored();
  const bool owed = log_.owes_promise();
  log_.written(batch, places);
  if (owed && !log_.owes_promise()) {
    // An election's time runs from here, and is longer after each that was lost: the others' disks may be as slow.
    quiet_until_ = now + settings_.election_ms * std::clamp<uint64_t>(lost_elections_, 1, 20);
    for (auto& [to, message] : std::exchange(held_, {}))
      if (message.type != Message::Type::kAppend || followers_.contains(to)) post(to, std::move(message));
  }
  if (log_.stored() == stored) return;
  libraft_stored(raft_, now, log_.stored());
  absorb(now);
}

void Consensus::fetched(uint64_t now, MemberId member, uint64_t first, std::vector<LogEntry> entries) {
  const auto found = followers_.find(member);
  if (found == followers_.end()) return;
  if (found->second.wanted == first) found->second.wanted = 0;
  found->second.fetched_first = first;
  found->second.fetched = std::move(entries);
  libraft_tick(raft_, now);
  absorb(now);
}

void Consensus::cut(uint64_t now, uint64_t index) {
  log_.cut(index);
  libraft_cut(raft_, now, index);
  absorb(now);
}

void Consensus::installed(uint64_t now, uint64_t index, uint64_t last_term, Members members) {
  if (index <= committed_) return;
  committed_ = index;
  if (log_.term_at(index) == last_term) return;  // the entries have come meanwhile
  const MemberId followed = leader();
  log_.reset(index, last_term, std::move(members));
  libraft_close(std::exchange(raft_, nullptr));
  view_ = {};
  members_changed();
  open_library(now);
  if (followed == 0 || followed == id()) return;
  Message heartbeat;  // as if it had asked
  heartbeat.term = term();
  heartbeat.index = index;
  heartbeat.log_term = last_term;
  step_with(now, followed, heartbeat);
}

// ---- time ----

uint64_t Consensus::due() const { return std::min(role_due(), strangers_until_); }

uint64_t Consensus::role_due() const {
  if (is_leader()) return followers_.empty() ? kNever : next_beat_;
  return std::max(view_.deadline, quiet_until_);
}

void Consensus::tick(uint64_t now) {
  forget_strangers(now);
  if (now >= role_due()) is_leader() ? lead(now) : follow(now);
}

void Consensus::follow(uint64_t now) {
  libraft_forget_leader(raft_);
  const bool others_first = unfit_ && now - view_.deadline < 4 * settings_.election_ms;
  if (!leaves_ && !removed_ && !diverged_ && !others_first && !log_.owes_promise()) {
    libraft_tick(raft_, now);
    return absorb(now);
  }
  view_.leader = libraft_look(raft_).leader;
  quiet_until_ = now + settings_.election_ms;
}

void Consensus::lead(uint64_t now) {
  next_beat_ = now + settings_.heartbeat_ms;
  libraft_tick(raft_, now);
  absorb(now);
  if (!is_leader()) return;
  if (yields_until_ && now >= yields_until_) yields_until_ = 0;
  if (unfit_ && now >= next_yield_) yield(now);
  for (const Member& member : members_) {
    if (member.kind != Kind::kLearner || !member.promote || !can_change() || !caught_up(member.id, now)) continue;
    (void)change(now, ChangeOp::kPromote, Member(member));
    break;
  }
  committed_at_beat_ = committed_;
}

// ---- what a leader does ----

void Consensus::submit(uint64_t now, std::vector<LogEntry> entries) {
  const uint64_t first = log_.last() + 1;
  if (entries[0].type == LogEntry::Type::kMembers) {
    const auto servers = servers_of(decode_members(*entries[0].data).value());
    libraft_submit_servers(raft_, now, servers.data(), static_cast<unsigned>(servers.size()));
  } else {
    libraft_submit(raft_, now, static_cast<unsigned>(entries.size()));
  }
  absorb(now, entries, first);
}

bool Consensus::is_fit(MemberId member, uint64_t now) const {
  return answers(member, now) && !(member == id() ? unfit_ : followers_.at(member).unfit);
}

bool Consensus::caught_up(MemberId member, uint64_t now) const {
  return is_fit(member, now) && match(member) >= committed_at_beat_;
}

Result<bool> Consensus::change(uint64_t now, ChangeOp op, const Member& subject) {
  if (!can_change()) return false;
  const Member* member = find_member(members_, subject.id);
  if (op == ChangeOp::kPromote && member && member->kind == Kind::kLearner && !caught_up(subject.id, now)) return false;
  // The new members take effect at once. Unless a majority of them can store the entry, nothing commits any more.
  const bool loses_vote =
      op == ChangeOp::kRemove && member && member->kind != Kind::kLearner && answers(subject.id, now);
  std::vector<MemberId> usable;
  for (const Member& each : members_)
    if (loses_vote ? is_fit(each.id, now) : answers(each.id, now)) usable.push_back(each.id);
  const Members next = TRY(plan_change(members_, op, subject, usable));
  if (next == members_) return true;
  // Those may never get the snapshot that they need.
  std::erase_if(usable, [&](MemberId each) { return !is_witness(each) && match(each) < log_.base(); });
  if (loses_vote && !plan_change(members_, op, subject, usable)) return false;
  if (!find_member(next, id())) yield(now);  // the next leader is asked again
  else submit(now, {{term(), LogEntry::Type::kMembers, make_bytes(encode_members(next))}});
  return false;
}

bool Consensus::could_lead(const Member& member, uint64_t now) const {
  return member.kind == Kind::kVoter && member.id != id() && is_fit(member.id, now);
}

bool Consensus::yield(uint64_t now) {
  if (!is_leader() || std::ranges::none_of(members_, [&](const Member& each) { return could_lead(each, now); }))
    return false;
  if (!takes_entries()) return true;
  yields_until_ = now + settings_.election_ms;
  next_yield_ = now + 4 * settings_.election_ms;
  go_on_yielding(now);
  return true;
}

// The library would tell the successor too early, who would ignore it.
void Consensus::go_on_yielding(uint64_t now) {
  if (!yields_until_ || view_.transferee) return;
  const Member* best = nullptr;
  for (const Member& member : members_)
    if (could_lead(member, now) && match(member.id) == log_.last() &&
        (!best || heard_from(member.id) > heard_from(best->id)))
      best = &member;
  if (!best) return;
  yields_until_ = 0;
  libraft_transfer(raft_, now, best->id);
  absorb(now);
}

}  // namespace skerry::raft
