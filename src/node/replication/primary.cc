#include "node/replication/primary.h"

#include <algorithm>
#include <utility>

#include "kube/api/replication_reports.h"
#include "node/replication/divergence.h"
#include "node/replication/timing.h"

namespace skerry::replication {
namespace {

constexpr size_t kMostQueuedBytes = 1 << 20;
constexpr int kMostVerificationsAtOnce = 8;
constexpr milliseconds kReconnectDelay{250}, kIncompleteCatchUpDelay{120'000};
// A shorter catch-up is not worth a change of the record.
constexpr milliseconds kReportSyncingAfter{1000};
constexpr Era kErasSkippedByUpgrade = 1 << 16;

}  // namespace

std::vector<Copy> other_copies(const Record& record, const std::string& node) {
  std::vector<Copy> others = record.copies;
  std::erase_if(others, [&](const Copy& copy) { return copy.node == node || copy.id.empty() || copy.removing; });
  return others;
}

Primary::Primary(std::string node, LocalCopy& copy, Links& links, const Heartbeats& heartbeats, const Clock& clock)
    : node_(std::move(node)),
      copy_(copy),
      links_(links),
      heartbeats_(heartbeats),
      clock_(clock),
      term_(copy.state().term),
      era_(std::max(first_era_of(term_), copy.state().checkpoint)) {
  for (const Era stamp : copy.stamps()) era_ = std::max(era_, stamp);
  // With the same checkpoint, an image from before the upgrade would look like a rollback of Skerry.
  if (copy.state().history.generations.empty() && era_ - first_era_of(term_) < INT32_MAX) era_ += kErasSkippedByUpgrade;
  ++era_;
  follow_record();
}

Primary::~Primary() {
  for (const auto& [node, peer] : peers_) links_.close(peer.link);
}

std::set<std::string> Primary::required() const {
  std::set<std::string> nodes = copy_.state().proposed;
  for (const Copy& copy : copy_.state().record.copies)
    if (copy.in_sync && copy.node != node_) nodes.insert(copy.node);
  return nodes;
}

bool Primary::accepts_writes() const {
  return std::ranges::all_of(
      peers_, [&](const auto& entry) { return links_.queued_bytes(entry.second.link) < kMostQueuedBytes; });
}

void Primary::forward(const Message& message) {
  for (auto& [node, peer] : peers_) {
    if (peer.phase < Phase::kCatchingUp) continue;
    if (peer.phase == Phase::kCurrent && peer.last_flushed == last_flush_) peer.progress_at = clock_.mono();
    links_.send(peer.link, message);
  }
}

// The stamp is durable here before another copy hears of the era, so a restart never uses an era twice.
Status Primary::prepare_change(uint64_t offset, uint64_t length) {
  copy_.stamp(offset, length, era_);
  TRY(copy_.save_stamps());
  needs_flush_ = true;
  has_new_writes_ = has_served_;
  verifier_.note_write(offset, length);
  if (!checkpoint_due_) checkpoint_due_ = clock_.mono() + kCheckpointInterval;
  return {};
}

Status Primary::write(uint64_t offset, std::string_view bytes) {
  TRY(prepare_change(offset, bytes.size()));
  forward({.type = MessageType::kWrite, .era = era_, .offset = offset, .payload = bytes});
  return copy_.write(offset, bytes, era_);
}

Status Primary::zero(uint64_t offset, uint64_t length) {
  for (const uint64_t end = offset + length; offset < end; offset += length) {
    length = std::min(end - offset, kExtentBytes - offset % kExtentBytes);
    if (copy_.stamps()[offset / kExtentBytes] == 0) continue;
    TRY(prepare_change(offset, length));
    forward({.type = MessageType::kZero, .era = era_, .offset = offset, .length = length});
    TRY(copy_.zero(offset, length, era_));
  }
  return {};
}

Status Primary::grow(uint64_t size) {
  if (size <= copy_.state().size) return {};
  TRY(copy_.grow(size));
  forward({.type = MessageType::kResize, .length = size});
  return {};
}

uint64_t Primary::flush() {
  if (needs_flush_) start_flush();
  if (std::exchange(has_new_writes_, false)) generations_.on_flush_of_new_writes(last_flush_);
  return last_flush_;
}

void Primary::send_flush(std::string_view step) {
  for (auto& [node, peer] : peers_) {
    if (peer.phase != Phase::kCurrent) continue;
    if (peer.last_flushed == last_flush_) peer.progress_at = clock_.mono();
    links_.send(peer.link, {.type = MessageType::kFlush, .sequence = last_flush_ + 1, .payload = step});
  }
  ++last_flush_;
  links_.push();  // All disks work at the same time.
}

uint64_t Primary::start_flush() {
  needs_flush_ = false;
  send_flush({});
  if (copy_.sync()) flushed_here_ = last_flush_;
  return last_flush_;
}

uint64_t Primary::flush_history() {
  for (const auto& [node, peer] : peers_) send_history(peer);
  return start_flush();
}

uint64_t Primary::flush_step(std::string_view step) {
  send_flush(step);
  flushed_here_ = last_flush_;
  return last_flush_;
}

bool Primary::all_keep_history() const {
  return std::ranges::all_of(peers_, [](const auto& entry) {
    return entry.second.phase != Phase::kCurrent || entry.second.has_current_protocol;
  });
}

std::string Primary::unique_seed() const {
  return node_ + " " + std::to_string(era_) + " " + std::to_string(clock_.mono().time_since_epoch().count()) + " " +
         std::to_string(clock_.now().time_since_epoch().count());
}

void Primary::send_history(const Peer& peer) {
  if (peer.phase == Phase::kCurrent && peer.has_current_protocol)
    links_.send(peer.link, {.type = MessageType::kHistory,
                            .attached = copy_.state().is_history_shared,
                            .payload = copy_.state().history.encode()});
}

uint64_t Primary::durable() {
  uint64_t everywhere = flushed_here_;
  // A current copy is waited for even if it is not required, or it would never have all flushed writes and join.
  for (const auto& [node, peer] : peers_)
    if (peer.phase == Phase::kCurrent) everywhere = std::min(everywhere, peer.last_flushed);
  const CopyState& state = copy_.state();
  for (const Copy& copy : state.record.copies) {
    if (copy.node == node_ || (!copy.in_sync && !state.proposed.contains(copy.node))) continue;
    const auto peer = peers_.find(copy.node);
    if (peer == peers_.end() || peer->second.phase != Phase::kCurrent || peer->second.copy.id != copy.id)
      everywhere = 0;
  }
  durable_ = std::max(durable_, everywhere);
  return durable_;
}

void Primary::set_questions(const std::vector<std::string>& questions) {
  const auto known = std::exchange(question_flushes_, {});
  for (const std::string& question : questions)
    question_flushes_[question] = known.contains(question) ? known.at(question) : start_flush();
  if (!questions.empty()) durable();
}

std::map<std::string, bool> Primary::answers() const {
  std::map<std::string, bool> answers;
  for (const auto& [question, flush] : question_flushes_)
    if (flush <= durable_)
      answers[question] =
          has_write(copy_.state(), question.substr(0, question.find(api::replication::kNonceSeparator)));
  return answers;
}

void Primary::follow_record() {
  const std::vector<Copy> others = other_copies(copy_.state().record, node_);
  for (auto it = peers_.begin(); it != peers_.end();) {
    const auto now = std::ranges::find(others, it->first, &Copy::node);
    const bool stays = now != others.end() && now->id == it->second.copy.id;
    if (!stays) disconnect(it->second);
    it = stays ? std::next(it) : peers_.erase(it);
  }
  const MonoTime now = clock_.mono();
  for (const Copy& copy : others) {
    Peer& peer = peers_.try_emplace(copy.node, Peer{copy, now, now}).first->second;
    if (peer.copy.address != copy.address) disconnect(peer);  // It may be another machine.
    peer.copy = copy;
    peer.was_in_sync |= copy.in_sync;
    peer.was_dropped = !copy.in_sync || (peer.was_dropped && peer.phase != Phase::kCurrent);
  }
}

bool Primary::has_peer(Phase phase) const {
  return std::ranges::any_of(peers_, [&](const auto& entry) { return entry.second.phase == phase; });
}

bool Primary::is_silent(const Peer& peer) const {
  return clock_.mono() - heartbeats_.last_answer_of(peer.copy.node).value_or(peer.added_at) > kPeerTimeout;
}

void Primary::disconnect(Peer& peer) {
  if (peer.phase == Phase::kCurrent) {
    peer.behind_since = clock_.mono();
    generations_.require_generation();
    if (!copy_.state().flushes_checksums) checkpoint_soon();
  }
  if (peer.phase >= Phase::kCatchingUp) verifier_.restart();
  links_.close(std::exchange(peer.link, 0));
  peer.phase = Phase::kDisconnected;
  peer.catch_up.reset();
  peer.connect_at = clock_.mono() + kReconnectDelay;
}

void Primary::tick(bool attached) {
  follow_record();
  for (auto& [node, peer] : peers_) tend(peer, attached);
  continue_checkpoint();
  generations_.tick(clock_.mono());
  scrub_.tick();
  const bool is_damaged = copy_.state().scrub.damaged_blocks > 0;
  if (std::exchange(was_damaged_, is_damaged) != is_damaged) checkpoint_soon();  // It tells the other copies.
  advance();
  links_.push();
}

void Primary::tend(Peer& peer, bool attached) {
  const MonoTime now = clock_.mono();
  const bool is_reachable = !is_silent(peer) && peer.copy.problem.empty();
  if (peer.phase == Phase::kDisconnected) {
    if (!is_reachable || now < peer.connect_at) return;
    const CopyState& state = copy_.state();
    const std::string checkpoints = state.checkpoints.encode();
    peer.link = links_.connect(peer.copy);
    links_.send(peer.link, {.type = MessageType::kHello,
                            .term = term_,
                            .lineage = state.lineage,
                            .era = state.checkpoint,
                            .offset = checkpoints.size(),
                            .length = state.size,
                            .sequence = kProtocolRevision,
                            .payload = state.history.encode() + checkpoints});
    peer.phase = Phase::kGreeting;
    peer.progress_at = now;
    return;
  }
  const bool is_awaited = peer.phase != Phase::kCurrent || peer.last_flushed < last_flush_ ||
                          verifier_.awaits(peer.link) || links_.queued_bytes(peer.link) >= kMostQueuedBytes;
  if (!is_reachable || (is_awaited && now - peer.progress_at > kStallTimeout)) return disconnect(peer);

  // A copy that joins knows nothing of the previous primary's lease, and could take over before that has ended.
  const bool may_join = peer.phase == Phase::kCurrent && peer.last_flushed >= peer.first_flush &&
                        !heartbeats_.has_granted_lease() && (!attached || heartbeats_.has_lease_from(peer.copy.node));
  if (!may_join || peer.copy.in_sync) return;
  CopyState state = copy_.state();
  state.proposed.insert(peer.copy.node);
  (void)copy_.update(std::move(state));  // After a failure, the Replica ends this primary and proposes nothing of it.
}

PeerChanges Primary::peer_changes() const {
  const std::set<std::string>& proposed = copy_.state().proposed;
  PeerChanges changes{.needs_new_version = !proposed.empty()};
  for (const auto& [node, peer] : peers_) {
    if (peer.phase == Phase::kCurrent) {
      if (proposed.contains(node) && peer.last_flushed >= peer.first_flush) changes.to_add.insert(node);
      if (peer.copy.syncing) changes.syncing.insert(node);
      continue;
    }
    const auto behind_for = clock_.mono() - peer.behind_since;
    if (is_silent(peer) || behind_for > kCatchUpGrace) changes.to_drop.insert(node);
    if (peer.phase == Phase::kCatchingUp && behind_for > kReportSyncingAfter) changes.syncing.insert(node);
  }
  return changes;
}

void Primary::begin_serving() {
  if (!std::exchange(has_served_, true)) verifier_.restart();
}

Primary::Read Primary::read(uint64_t offset, size_t length, std::string& out) {
  // A file system takes what it reads to be durable.
  if (durable_ < repair_flush_ && durable() < repair_flush_) return Read::kWaiting;
  // The pod leaves a failing disk if it can.
  const bool can_fail_over = copy_.state().record.count_in_sync() > 1;
  Result<Blocks> blocks =
      copy_.read(offset, length, can_fail_over ? LocalCopy::BadSector::kFailsCopy : LocalCopy::BadSector::kFailsBlock);
  if (!blocks) return Read::kWaiting;
  bool waits = false;
  for (size_t i = 0; i < blocks->count(); ++i) {
    const uint64_t at = blocks->offset + i * kBlockBytes;
    if (is_readable(blocks->states[i])) continue;
    waits = true;
    if (verifier_.is_pending(at)) continue;
    if (verifier_.is_beyond_repair(at)) return Read::kDamaged;
    verifier_.request(at);
  }
  if (waits) return Read::kWaiting;
  out = std::move(blocks->data);
  out.erase(0, offset - blocks->offset).resize(length);
  return Read::kDone;
}

Currency Primary::currency_of(const Peer& peer) const {
  if (peer.phase == Phase::kCurrent) return Currency::kEqual;
  return peer.was_in_sync && peer.has_flushed_writes && !has_served_ ? Currency::kFlushed : Currency::kStale;
}

void Primary::continue_verifying() {
  // Without other copies, a verification ends at once. Pods must not wait for many of those.
  for (int rounds = 0; rounds < kMostVerificationsAtOnce && copy_.failure().empty(); ++rounds) {
    if (verifier_.can_finish()) {
      const Verifier::Repairs repairs = verifier_.finish().value_or(Verifier::Repairs());
      for (const auto& [offset, block] : repairs) (void)write(offset, block);
      if (has_served_ && !repairs.empty()) repair_flush_ = start_flush();
    }
    // Alone, a scrub would accept each doubtful block that a returning copy could repair.
    if (!has_peer(Phase::kCatchingUp) && (has_peer(Phase::kCurrent) || peers_.empty() || !copy_.has_doubts()))
      scrub_.advance();
    if (!verifier_.can_start()) return;
    std::vector<Verifier::Peer> asked;
    for (const auto& [node, peer] : peers_) {
      if (peer.phase < Phase::kCatchingUp && peer.copy.in_sync) return;  // It either connects or is dropped.
      if (peer.phase >= Phase::kCatchingUp && peer.has_current_protocol)
        asked.push_back({peer.link, currency_of(peer)});
    }
    for (auto& [node, peer] : peers_)
      if (peer.phase == Phase::kCurrent && peer.last_flushed == last_flush_) peer.progress_at = clock_.mono();
    verifier_.start(std::move(asked));
  }
}

// A read of a bad sector takes seconds, which does not count against the other copies.
void Primary::discount_time_since(MonoTime began) {
  const MonoTime now = clock_.mono();
  for (auto& [node, peer] : peers_) peer.progress_at = std::min(now, peer.progress_at + (now - began));
}

void Primary::advance() {
  const MonoTime began = clock_.mono();
  continue_verifying();
  for (auto& [node, peer] : peers_) {
    if (peer.phase != Phase::kCatchingUp) continue;
    peer.catch_up->advance();
    links_.push();
    if (!peer.catch_up->is_done()) continue;
    if (peer.catch_up->is_incomplete()) {
      disconnect(peer);
      peer.connect_at += kIncompleteCatchUpDelay;
      continue;
    }
    peer.catch_up.reset();
    peer.phase = Phase::kCurrent;
    send_history(peer);
    generations_.require_generation();
    // A volume without a pod must also record that a copy has been upgraded or rolled back.
    if (has_served_ || peer.has_current_protocol != copy_.state().is_history_shared) generations_.require_step();
    peer.last_flushed = 0;
    peer.first_flush = start_flush();
    checkpoint_soon();
  }
  discount_time_since(began);
}

// The flush that separates two eras makes the older one durable on all current copies, which are then equal.
void Primary::continue_checkpoint() {
  if (!checkpoint_ && checkpoint_due_ && *checkpoint_due_ <= clock_.mono()) {
    checkpoint_due_.reset();
    ++era_;
    checkpoint_ = Checkpoint{era_, start_flush()};
    if (has_new_writes_) generations_.require_step();
  }
  if (!checkpoint_ || durable() < checkpoint_->flush) return;
  const Checkpoint reached = *std::exchange(checkpoint_, std::nullopt);
  CopyState state = copy_.state();
  state.checkpoint = reached.era;
  state.checkpoints.append(reached.era, unique_seed());
  if (!copy_.update(std::move(state))) return;
  for (const auto& [node, peer] : peers_)
    if (peer.phase == Phase::kCurrent && peer.first_flush <= reached.flush)
      links_.send(peer.link, {.type = MessageType::kCheckpoint,
                              .era = reached.era,
                              .length = copy_.state().scrub.damaged_blocks,
                              .sequence = kProtocolRevision,
                              .payload = copy_.state().checkpoints.encode()});
}

bool Primary::on_message(LinkId link, const Message& message) {
  for (auto& [node, peer] : peers_) {
    if (peer.link != link) continue;
    if (!handle(peer, message)) disconnect(peer);
    peer.progress_at = clock_.mono();
    advance();
    return true;
  }
  return false;
}

Status Primary::handle(Peer& peer, const Message& message) {
  if (message.type == MessageType::kFlushed && peer.phase == Phase::kCurrent && message.sequence <= last_flush_) {
    peer.last_flushed = message.sequence;
    return {};
  }
  if (message.type == MessageType::kHashes && peer.phase == Phase::kCatchingUp)
    return peer.catch_up->on_hashes(message, currency_of(peer));
  if (message.type == MessageType::kVerified) return verifier_.on_answer(peer.link, message);
  if (message.type == MessageType::kWelcome && peer.phase == Phase::kGreeting) return begin_catch_up(peer, message);
  // A diverged copy that has been dropped cannot take over. It sets itself aside once it has the record.
  const bool is_dropped = message.sequence >= kProtocolRevision && !peer.copy.in_sync &&
                          std::cmp_less_equal(message.offset, copy_.state().record.version);
  if (message.type == MessageType::kRejected && message.term >= term_ && !is_dropped)
    rejection_ = Rejection{message.term, message.sequence >= kProtocolRevision};
  return Error(Reason::kBadRequest, "unexpected message");
}

Status Primary::begin_catch_up(Peer& peer, Message welcome) {
  if (welcome.length > api::replication::kLargestVolume || welcome.length % kBlockBytes != 0)
    return Error(Reason::kBadRequest, "unexpected size");
  // An earlier primary may have grown only that copy, and this one may have grown since its greeting.
  TRY(grow(welcome.length));
  links_.send(peer.link, {.type = MessageType::kResize, .length = copy_.state().size});
  peer.has_current_protocol = welcome.sequence >= kProtocolRevision;
  // An earlier version knows no checkpoint IDs, and this disk may have been restored while that copy was away.
  // Era 0 also compares the extents that only it has written. From era 1, it has listed those itself.
  if (!peer.has_current_protocol && peer.was_dropped && welcome.era > 1) welcome.era = 0;
  peer.has_flushed_writes = welcome.era >= copy_.state().checkpoint && !welcome.attached;
  if (welcome.offset != 0 || copy_.state().scrub.damaged_blocks > 0) scrub_.schedule(kScrubDelay);
  verifier_.retry_beyond_repair();
  peer.catch_up.emplace(copy_, verifier_, links_, peer.link, welcome);
  peer.phase = Phase::kCatchingUp;
  return {};
}

void Primary::on_closed(LinkId link) {
  for (auto& [node, peer] : peers_)
    if (peer.link == link) disconnect(peer);
}

}  // namespace skerry::replication
