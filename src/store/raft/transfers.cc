#include "store/raft/transfers.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "lib/base/log.h"
#include "lib/base/random.h"
#include "lib/os/files.h"

namespace skerry::raft {
namespace {

constexpr uint64_t kChunkBytes = 128 << 10;
constexpr uint64_t kChunksUnderWay = 6;
constexpr uint64_t kFailuresPerYield = 720;  // about an hour
// In election time-outs.
constexpr uint64_t kResendAfter = 2, kLatestResend = 20, kPauseAfterFailure = 10, kGiveUpAfter = 60;

}  // namespace

Transfers::Transfers(Consensus& consensus, StateMachine& machine, const std::string& dir, Unlocked unlocked)
    : consensus_(consensus),
      machine_(machine),
      outgoing_path_(dir + "/snapshot.out"),
      incoming_path_(dir + "/snapshot.in"),
      unlocked_(std::move(unlocked)) {}

void Transfers::remove_leftovers() const {
  (void)os::remove_file(outgoing_path_);
  (void)os::remove_file(incoming_path_);
}

std::string Transfers::trouble() const {
  for (const auto& [member, out] : out_)
    if (!out.trouble.empty()) return out.trouble;
  return "";
}

bool Transfers::sends_to(MemberId member) const {
  const auto found = out_.find(member);
  return found != out_.end() && found->second.file;
}

uint64_t Transfers::lowest_index() const {
  uint64_t lowest = kNever;
  for (const auto& [member, out] : out_)
    if (out.file) lowest = std::min(lowest, out.chunk.index);
  return lowest;
}

void Transfers::receive(uint64_t now, MemberId from, Message message) {
  if (message.type == Message::Type::kChunk) {
    if (message.round == installed_round_) return answer(from, message.round, message.size, true, false);
    // Chunks can delay heartbeats until the leader is forgotten. Nobody else sends chunks in its term.
    if ((consensus_.leader() != 0 && from != consensus_.leader()) || message.term != consensus_.term()) return;
    if (arrived()) return answer(from, message.round, message.round == in_->round ? in_->size : 0, false, false);
    if (chunks_.size() < 2 * kChunksUnderWay && message.body.size() <= 8 * kChunkBytes)
      chunks_.emplace_back(from, std::move(message));
    return;
  }
  const auto found = out_.find(from);
  if (found == out_.end() || found->second.chunk.round != message.round) return;
  Outgoing& out = found->second;
  if (out.file) out.due = resend_due(now, out);
  out.heard = now;
  out.failed |= message.rejected != 0;
  out.ended |= message.granted || out.failed;
  if (!out.file || message.offset > out.chunk.size) return;
  // Less than before: it has started anew, or the answer is late. The same when asked: a chunk was lost.
  const bool rewinds =
      message.offset < out.answered || (message.offset == out.answered && out.answered < out.asked && !message.quiet);
  if (rewinds) out.asked = 0;
  out.sent = rewinds ? message.offset : std::max(out.sent, message.offset);
  out.answered = message.offset;
}

// Twice the last silence: on a slow link a chunk takes seconds.
uint64_t Transfers::resend_due(uint64_t now, const Outgoing& out) const {
  const uint64_t election_ms = consensus_.settings().election_ms, silence = now - std::min(now, out.heard);
  return now + std::clamp(2 * silence, kResendAfter * election_ms, kLatestResend * election_ms);
}

void Transfers::answer(MemberId to, uint64_t round, uint64_t offset, bool done, bool gives_up, bool lacks_no_chunk) {
  Message message;
  message.type = Message::Type::kChunkResult;
  message.round = round;
  message.offset = offset;
  message.granted = done;
  message.rejected = gives_up;
  message.quiet = lacks_no_chunk;
  consensus_.post(to, std::move(message));
}

uint64_t Transfers::due_of(MemberId member, const Outgoing& out) const {
  if (!out.file) return out.due;
  const bool over = out.ended || out.chunk.term != consensus_.term() || !consensus_.followers().contains(member);
  const bool has_room = out.sent < out.chunk.size && out.sent < out.answered + kChunksUnderWay * kChunkBytes;
  return over || has_room ? 0 : out.due;
}

uint64_t Transfers::due() const {
  if (!chunks_.empty()) return 0;
  uint64_t first = in_ && !in_->whole ? in_->heard + kGiveUpAfter * consensus_.settings().election_ms : kNever;
  for (const auto& [member, out] : out_) first = std::min(first, due_of(member, out));
  for (const auto& [member, follower] : consensus_.followers())
    if (follower.needs_snapshot) return 0;
  return first;
}

void Transfers::work(uint64_t now) {
  if (!chunks_.empty()) {
    const auto [from, chunk] = std::move(chunks_.front());
    chunks_.pop_front();
    return store(now, from, chunk);
  }
  if (in_ && !in_->whole && now >= in_->heard + kGiveUpAfter * consensus_.settings().election_ms) {
    in_.reset();
    return unlocked_([&] { (void)os::remove_file(incoming_path_); });
  }
  for (auto& [member, follower] : consensus_.followers()) {
    // The library asks again with each heartbeat that is refused.
    if (!std::exchange(follower.needs_snapshot, false)) continue;
    if (!out_.contains(member) && !follower.unfit && consensus_.match(member) <= consensus_.log().base())
      return make(now, member);
  }
  for (auto& [member, out] : out_) {
    if (due_of(member, out) > now) continue;
    if (out.file) return send(now, member, out);
    return void(out_.erase(MemberId(member)));
  }
}

void Transfers::make(uint64_t now, MemberId member) {
  const uint64_t term = consensus_.term();
  Result<uint64_t> index = 0;
  auto file = std::make_shared<os::Fd>();
  struct stat facts {};
  const MonoTime began = SystemClock().mono();
  unlocked_([&] {
    index = machine_.save_snapshot(outgoing_path_);
    if (index) file->reset(::open(outgoing_path_.c_str(), O_RDONLY | O_CLOEXEC));
    if (index && (!*file || ::fstat(file->get(), &facts) != 0)) index = errno_error("open " + outgoing_path_, errno);
    (void)os::remove_file(outgoing_path_);
  });
  const auto took = static_cast<uint64_t>((SystemClock().mono() - began) / milliseconds(1));
  now += took;

  const Log& entries = consensus_.log();
  if (index && entries.head().founding) index = std::max(*index, entries.base());
  if (index && entries.term_at(*index) == 0)
    index = internal_error("it is at index " + std::to_string(*index) + ", outside of the log");
  Outgoing& out = out_[member];
  if (!index) {
    out.trouble = "cannot create a snapshot for a member: " + index.error().message;
    LOG_WARN("raft", out.trouble);
    out.due = now + kPauseAfterFailure * (consensus_.settings().election_ms + took);
    // Not after each failure, because every member may fail, and each new leader restarts the controllers.
    asks_to_yield_ = ++failed_makes_ % kFailuresPerYield == 2;
    return;
  }
  failed_makes_ = 0;
  out.file = std::move(file);
  out.heard = now;
  out.took = took;
  out.due = now + kResendAfter * consensus_.settings().election_ms;
  Message& chunk = out.chunk;
  chunk.type = Message::Type::kChunk;
  chunk.term = term;
  chunk.index = *index;
  chunk.log_term = entries.term_at(*index);
  chunk.round = SystemRandom().next() >> 4 | 1;
  chunk.size = static_cast<uint64_t>(facts.st_size);
  chunk.entries = {{chunk.log_term, LogEntry::Type::kMembers, make_bytes(encode_members(entries.members_at(*index)))}};
  if (chunk.size == 0) out.due = now;
}

void Transfers::send(uint64_t now, MemberId member, Outgoing& out) {
  const uint64_t election_ms = consensus_.settings().election_ms;
  if (out.ended || out.chunk.term != consensus_.term() || !consensus_.followers().contains(member) ||
      now >= out.heard + kGiveUpAfter * election_ms) {
    // Refusals from before it was installed may still come, and ask for the next.
    // One that has no room for it must not keep the leader's disk busy.
    out.due = now + (out.failed ? kPauseAfterFailure * (election_ms + out.took) : kResendAfter * election_ms);
    auto file = std::move(out.file);
    return unlocked_([&] { file.reset(); });
  }
  Message chunk = out.chunk;
  chunk.offset = out.sent;
  // An empty chunk asks what has arrived or been installed. On a slow link, copies would only delay the next chunks.
  if (now >= out.due) {
    if (out.answered >= out.asked) out.asked = out.sent;
    out.due = resend_due(now, out);
    return consensus_.post(member, std::move(chunk));
  }
  chunk.body.resize(std::min(kChunkBytes, chunk.size - chunk.offset));
  out.sent += chunk.body.size();
  ssize_t got = 0;
  unlocked_(
      [&] { got = ::pread(out.file->get(), chunk.body.data(), chunk.body.size(), static_cast<off_t>(chunk.offset)); });
  if (got != static_cast<ssize_t>(chunk.body.size())) out.ended = out.failed = true;
  else consensus_.post(member, std::move(chunk));
}

void Transfers::store(uint64_t now, MemberId from, const Message& chunk) {
  if (arrived() || chunk.round == installed_round_) return;
  const bool begins = !in_ || in_->round != chunk.round;
  if (begins) {
    if (chunk.round == failed_round_) return answer(from, chunk.round, 0, false, true);
    in_ = Incoming();
    in_->from = from;
    in_->round = chunk.round;
    in_->size = chunk.size;
    in_->snapshot = {incoming_path_, chunk.index, chunk.log_term, decode_members(*chunk.entries[0].data).value()};
  }
  Incoming& in = *in_;
  in.heard = now;
  const bool fits = chunk.offset == in.written && chunk.body.size() <= in.size - in.written;
  Status stored;
  unlocked_([&] {
    if (begins) {
      (void)os::remove_file(incoming_path_);
      in.file.reset(::open(incoming_path_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
      if (!in.file) stored = errno_error("create " + incoming_path_, errno);
    }
    if (stored && fits) stored = os::write_all(in.file.get(), chunk.body);
    // The log's syncs would wait for all of it at once.
    const uint64_t end = in.written + chunk.body.size();
    if (stored && fits && (end == in.size || end % (32 * kChunkBytes) == 0) && ::fdatasync(in.file.get()) != 0)
      stored = errno_error("sync " + incoming_path_, errno);
    if (!stored) (void)os::remove_file(incoming_path_);
  });
  if (!stored) return installed(stored);
  if (fits) in.written += chunk.body.size();
  in.whole = in.written == in.size;
  if (in.whole) in.file.reset();
  answer(from, in.round, in.written, false, false, chunk.offset <= in.written);
}

void Transfers::installed(const Status& outcome) {
  (outcome ? installed_round_ : failed_round_) = in_->round;
  if (!outcome) LOG_WARN("raft", "the leader's snapshot could not be installed: " << outcome.error().message);
  answer(in_->from, in_->round, in_->written, outcome.has_value(), !outcome);
  in_.reset();
}

}  // namespace skerry::raft
