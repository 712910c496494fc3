#include "node/replication/replica.h"

#include <algorithm>
#include <utility>

#include "node/replication/divergence.h"
#include "node/replication/timing.h"

namespace skerry::replication {
namespace {

// A disk that fails again soon after it has recovered is left alone for twice as long.
constexpr milliseconds kFirstDiskRetry{5000}, kLastDiskRetry{320'000};

// A state that was written by 7a9bd3d9 has neither `is_partial` nor `in_sync_version`. Without a checkpoint it is the
// last choice anyway, and the flag would allow its deletion.
StoredCopy with_partial_flag(StoredCopy stored, const std::string& node) {
  const Copy* own = stored.state.record.find(node);
  stored.state.is_partial |=
      stored.state.in_sync_version == 0 && stored.state.checkpoint != 0 && own != nullptr && own->syncing;
  return stored;
}

}  // namespace

Replica::Replica(Parts parts, StoredCopy stored)
    : parts_(std::move(parts)),
      copy_(parts_.disk, with_partial_flag(std::move(stored), parts_.node)),
      secondary_(parts_.node, copy_, parts_.links),
      term_began_(parts_.clock.mono()) {
  if (copy_.state().served_term != copy_.state().term) parts_.heartbeats.assume_lease_was_granted();
  update_role();
}

void Replica::set_record(const Record& record) {
  CopyState state = copy_.state();
  if (record.version <= state.record.version) return;
  if (has_diverged_ || (!copy_.is_blank() && would_lose_writes_by(record, state, parts_.node))) return diverge();
  if (record.is_in_sync(parts_.node) && record.find(parts_.node)->id == parts_.id) {
    state.in_sync_version = record.version;
    state.is_partial = false;
  }
  if (record.term != state.record.term) term_began_ = parts_.clock.mono();
  // The primary could not ping a new address until now.
  for (const Copy& copy : record.copies) {
    const Copy* before = state.record.find(copy.node);
    if ((primary_ || copy.node == parts_.node) && before != nullptr && before->address != copy.address)
      term_began_ = parts_.clock.mono();
  }
  // The copy that has rejected this one may have been dropped just before, and cannot take over then.
  const bool must_continue = record.count_in_sync() == 1 && rejection_ && rejection_->is_by_history;
  if (!record.is_in_sync(parts_.node) || record.lineage != state.record.lineage || must_continue) rejection_.reset();
  state.record = record;
  if (record.count_in_sync() == record.copies.size()) state.has_unproven_blocks = false;
  state.proposed.clear();  // They were proposed for an earlier version, so this record has the outcome.
  state.term = std::max(state.term, static_cast<uint64_t>(record.term));
  (void)copy_.update(std::move(state));
  tick();
}

void Replica::diverge() {
  has_diverged_ = true;
  retire("it may have writes that the volume lacks, and is not set aside yet");
  update_role();
}

void Replica::learn_term(uint64_t term) {
  if (term <= copy_.state().term) return;
  CopyState state = copy_.state();
  state.term = term;
  term_began_ = parts_.clock.mono();
  (void)copy_.update(std::move(state));
}

std::string Replica::problem() const {
  if (rejection_) return "its data is older than it should be, as if its disk had been restored from an image";
  return retired_for_.empty() ? copy_.failure() : retired_for_;
}

bool Replica::may_be_primary() const {
  const Copy* own = record().find(parts_.node);
  return record().primary == parts_.node && own != nullptr && own->id == parts_.id &&
         static_cast<uint64_t>(record().term) == copy_.state().term && problem().empty();
}

bool Replica::is_serving() const { return attachment_ == Attachment::kServing && copy_.failure().empty(); }

void Replica::fence(std::string reason) {
  if (attachment_ != Attachment::kServing) return;
  attachment_ = Attachment::kFenced;
  has_formatted_ = false;
  fence_reason_ = std::move(reason);
  parts_.heartbeats.end_lease();
}

void Replica::update_role() {
  learn_term(parts_.heartbeats.newer_term());
  if (const auto rejection = primary_ ? primary_->rejection() : std::nullopt) {
    if (rejection->term == primary_->term()) rejection_ = rejection;
    learn_term(rejection->term);
  }
  secondary_.check_session();
  if (primary_ && (!may_be_primary() || primary_->term() != copy_.state().term)) {
    fence(problem().empty() ? "this node's copy is no longer the primary" : "this node's copy failed: " + problem());
    primary_.reset();
  }
  if (parts_.heartbeats.lease_has_expired())
    fence("this node reaches neither another copy that is in sync nor the server, so the volume may fail over");
  if (!primary_ && may_be_primary()) {
    CopyState state = copy_.state();
    state.lineage = static_cast<uint64_t>(record().lineage);
    if (copy_.update(std::move(state)))
      primary_ = std::make_unique<Primary>(parts_.node, copy_, parts_.links, parts_.heartbeats, parts_.clock);
  }
  publish_view();
}

void Replica::publish_view() {
  parts_.heartbeats.set_view({.term = copy_.state().term,
                              .primary = primary_ != nullptr,
                              .attached = attachment_ == Attachment::kWaiting || attachment_ == Attachment::kServing,
                              .healthy = copy_.failure().empty() && retired_for_.empty(),
                              .others = other_copies(record(), parts_.node),
                              .required = primary_ ? primary_->required() : std::set<std::string>()});
}

void Replica::retry_disk() {
  if (copy_.failure().empty()) return;
  const MonoTime now = parts_.clock.mono();
  if (!retry_disk_at_) {
    if (now - recovered_at_ > 2 * kLastDiskRetry) retry_disk_delay_ = {};
    retry_disk_delay_ = std::clamp(2 * retry_disk_delay_, kFirstDiskRetry, kLastDiskRetry);
    retry_disk_at_ = now + retry_disk_delay_;
  }
  if (now < *retry_disk_at_) return;
  retry_disk_at_ = now + kFirstDiskRetry;
  if (!copy_.recover()) return;
  retry_disk_at_.reset();
  recovered_at_ = term_began_ = now;  // It has ignored the primary's pings until now.
}

void Replica::tick() {
  update_role();
  retry_disk();
  copy_.tick(parts_.clock.mono());
  if (!scrub_request_.empty() && scrub_request_ != copy_.state().scrub.request) {
    CopyState state = copy_.state();
    state.scrub.request = scrub_request_;
    if (copy_.update(std::move(state)) && primary_) primary_->scrub_now();
  }
  if (!primary_) return;
  primary_->set_periodic_steps(has_periodic_steps_);
  primary_->set_questions(questioned_writes_);
  primary_->tick(attachment_ == Attachment::kWaiting || attachment_ == Attachment::kServing);
  update_role();
  if (primary_) continue_attaching();
}

void Replica::continue_attaching() {
  if (attachment_ != Attachment::kWaiting && attachment_ != Attachment::kServing) return;
  if (!primary_->grow(wanted_size_) || attachment_ == Attachment::kServing) return;
  // A file system assumes that all it reads at mount time is durable, so that must be true of every required copy.
  const uint64_t flush = primary_->flush();
  if (primary_->flushed() < flush || !parts_.heartbeats.begin_lease()) return;
  attachment_ = Attachment::kServing;
  primary_->begin_serving();
  CopyState state = copy_.state();
  state.served_term = state.term;
  (void)copy_.update(std::move(state));
}

void Replica::advance() {
  if (!copy_.failure().empty()) update_role();
  else if (primary_) primary_->advance();
}

void Replica::attach(uint64_t size) {
  wanted_size_ = std::max(wanted_size_, size);
  if (attachment_ != Attachment::kServing) attachment_ = Attachment::kWaiting;
  tick();
}

void Replica::detach() {
  if (primary_ && attachment_ == Attachment::kServing) primary_->checkpoint_soon();
  attachment_ = Attachment::kDetached;
  has_formatted_ = false;
  parts_.heartbeats.end_lease();
  tick();
}

// A primary that starts at another address first gives the other copies time to refuse it.
bool Replica::may_be_clone(const Copy& own) const {
  if (parts_.heartbeats.is_refused()) return true;
  if (!primary_ || own.address == address_ || parts_.clock.mono() - term_began_ >= kLease) return false;
  return std::ranges::any_of(other_copies(record(), parts_.node), [&](const Copy& copy) {
    return copy.in_sync && !parts_.heartbeats.last_answer_of(copy.node);
  });
}

std::optional<Record> Replica::proposal() const {
  const Copy* own = record().find(parts_.node);
  if (address_.empty() || own == nullptr || may_be_clone(*own)) return std::nullopt;
  const auto is_silent = [&](const std::string& node, milliseconds time) {
    const MonoTime heard = std::max(term_began_, parts_.heartbeats.last_ping_from(node).value_or(term_began_));
    return parts_.clock.mono() - heard > time;
  };
  const bool all_are_silent =
      std::ranges::all_of(record().copies, [&](const Copy& copy) { return is_silent(copy.node, kLostTermTimeout); });
  return next_record(record(),
                     {.node = parts_.node,
                      .id = parts_.id,
                      .address = address_,
                      .problem = problem(),
                      .term = copy_.state().term,
                      .wants_attachment = attachment_ == Attachment::kWaiting || attachment_ == Attachment::kServing,
                      .has_formatted = has_formatted_,
                      .primary_is_silent = own->address == address_ && is_silent(record().primary, kPrimaryTimeout),
                      .all_are_silent = all_are_silent,
                      .peers = primary_ ? std::optional(primary_->peer_changes()) : std::nullopt});
}

std::string Replica::explanation() const {
  if (attachment_ == Attachment::kFenced) return fence_reason_;
  if (attachment_ != Attachment::kWaiting) return "";
  const Copy* own = record().find(parts_.node);
  if (own == nullptr || own->removing) return "this node has no copy of the volume";
  if (!problem().empty()) return "this node's copy failed: " + problem();
  if (parts_.heartbeats.is_refused()) return "another machine with a clone of this node's disk is using the volume";
  if (record().formatted && (!own->in_sync || own->id != parts_.id))
    return own->problem.empty() ? "this node's copy is not in sync" : "this node's copy failed: " + own->problem;
  if (!primary_ && record().attached && record().primary != parts_.node)
    return "the volume is in use on node " + record().primary;
  if (!primary_) return "the server has not yet made this node's copy the primary";
  return "waiting for the other copies, or for the server to confirm that the volume may run without them";
}

bool Replica::knows(const std::string& id) const {
  return id != parts_.id &&
         std::ranges::any_of(record().copies, [&](const Copy& copy) { return copy.id == id && !copy.removing; });
}

// Whether the primary that has sent this may overwrite the copy. If not, it has been answered.
bool Replica::admits(LinkId link, const Message& hello) {
  const CopyState& state = copy_.state();
  if (hello.term < state.term || copy_.is_blank() || !would_lose_writes_to(hello, state, parts_.node)) return true;
  const bool knows_term = static_cast<uint64_t>(record().term) == hello.term;
  // A copy that is in sync has the volume's data, unless it is from an image that is older than the primary's history.
  if (knows_term && record().is_in_sync(parts_.node) && !is_older_than(hello, state)) {
    parts_.links.send(link, {.type = MessageType::kRejected,
                             .term = hello.term,
                             .offset = static_cast<uint64_t>(record().version),
                             .sequence = kProtocolRevision});
    parts_.links.push();
    return false;
  }
  parts_.links.close(link);
  if (knows_term) diverge();
  return false;
}

api::replication::Report Replica::report() const {
  const CopyState& state = copy_.state();
  api::replication::Report report{.id = parts_.id};
  // Also of a secondary, so that the damage stays known when it is promoted.
  if (record().primary == parts_.node || record().is_in_sync(parts_.node))
    report.damaged_blocks = static_cast<int64_t>(state.scrub.damaged_blocks);
  if (record().primary == parts_.node) {
    report.scrubbed_at = state.scrub.completed_at;
    report.repaired_blocks = static_cast<int64_t>(state.scrub.repaired_blocks);
    if (primary_) report.has_writes = primary_->answers();
  } else if (record().formatted && (!record().is_in_sync(parts_.node) || record().find(parts_.node)->id != parts_.id)) {
    report.in_sync_version = state.in_sync_version;
    report.checkpoint = static_cast<int64_t>(state.checkpoint);
    report.is_blank = copy_.is_blank();
    report.is_partial = state.is_partial;
    if (const Copy* own = record().find(parts_.node); own != nullptr && own->removing && !copy_.is_blank())
      report.last_write = last_write_of(state);
  }
  return report;
}

void Replica::on_message(LinkId link, const std::string& id, const Message& message) {
  if (primary_ && primary_->on_message(link, message)) {
    if (primary_->rejection()) update_role();
    return;
  }
  if (!knows(id) || !retired_for_.empty()) return parts_.links.close(link);
  if (message.type == MessageType::kHello) {
    // This copy stops being the primary before another one writes to it.
    learn_term(message.term);
    update_role();
    if (primary_ && message.term == primary_->term()) return parts_.links.close(link);
    if (!admits(link, message)) return;
  }
  secondary_.on_message(link, message);
  if (secondary_.has_last_good_block()) diverge();
}

void Replica::on_closed(LinkId link) {
  if (primary_) primary_->on_closed(link);
}

}  // namespace skerry::replication
