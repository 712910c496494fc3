#include "node/replication/verifier.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace skerry::replication {
namespace {

static_assert(kChunkBytes / kBlockBytes == 32, "a chunk's blocks are the bits of a uint32_t");

// The bits of those blocks of a chunk that begin in [from, to).
uint32_t blocks_beginning_in(uint64_t chunk, uint64_t from, uint64_t to) {
  uint32_t bits = 0;
  for (uint64_t i = 0; i < kChunkBytes / kBlockBytes; ++i)
    if (const uint64_t at = chunk + i * kBlockBytes; at >= from && at < to) bits |= 1U << i;
  return bits;
}

BlockVersion version_in_answer(const Verifier::Peer& peer, const Blocks& own, size_t index) {
  const std::string_view answer = *peer.answer;
  const bool has_data = answer.size() > own.count();
  return {has_data ? answer.substr(own.count() + index * kBlockBytes, kBlockBytes) : own.block(index),
          static_cast<BlockState>(answer[index]), peer.currency};
}

}  // namespace

Result<std::string> answer_verification(LocalCopy& copy, const Message& request) {
  if (request.offset % kChunkBytes != 0 || request.offset >= copy.state().size)
    return Error(Reason::kBadRequest, "no such chunk");
  const Blocks own = copy.inspect_chunk(request.offset);
  if (request.payload.size() != own.count() * kHashBytes) return Error(Reason::kBadRequest, "wrong number of hashes");
  std::string answer;
  uint32_t equal = 0;
  for (size_t i = 0; i < own.count(); ++i) {
    answer += static_cast<char>(own.states[i]);
    if (hash_block(own, i) != request.payload.substr(i * kHashBytes, kHashBytes)) continue;
    if (is_damaged(own.states[i])) TRY(copy.note_damage());
    else equal |= 1U << i;
  }
  TRY(copy.confirm(own, equal));
  return std::cmp_equal(std::popcount(equal), own.count()) ? answer : answer + own.data;
}

bool Verifier::is_pending(uint64_t offset) const {
  return requested_.contains(chunk_start(offset)) || (running_ && running_->own.offset == chunk_start(offset));
}

bool Verifier::is_beyond_repair(uint64_t offset) const {
  const auto chunk = beyond_repair_.find(chunk_start(offset));
  return chunk != beyond_repair_.end() && (chunk->second >> (offset % kChunkBytes / kBlockBytes) & 1) != 0;
}

uint64_t Verifier::count_beyond_repair() const {
  uint64_t count = 0;
  for (const auto& [chunk, blocks] : beyond_repair_) count += std::popcount(blocks);
  return count;
}

void Verifier::start(std::vector<Peer> peers) {
  running_ = Running{copy_.inspect_chunk(requested_.extract(requested_.begin()).value()), std::move(peers)};
  const Blocks& own = running_->own;
  std::string hashes;
  for (size_t i = 0; i < own.count() && !running_->peers.empty(); ++i) hashes += hash_block(own, i);
  ++sequence_;
  for (const Peer& peer : running_->peers)
    links_.send(peer.link,
                {.type = MessageType::kVerify, .offset = own.offset, .sequence = sequence_, .payload = hashes});
  links_.push();
}

Status Verifier::on_answer(LinkId link, const Message& answer) {
  if (!running_ || answer.sequence != sequence_) return {};
  const size_t count = running_->own.count(), size = answer.payload.size();
  if (size != count && size != count + count * kBlockBytes) return Error(Reason::kBadRequest, "wrong number of blocks");
  for (Peer& peer : running_->peers)
    if (peer.link == link) peer.answer = answer.payload;
  return {};
}

bool Verifier::awaits(LinkId link) const {
  return running_ &&
         std::ranges::any_of(running_->peers, [&](const Peer& peer) { return peer.link == link && !peer.answer; });
}

bool Verifier::can_finish() const {
  return running_ && std::ranges::all_of(running_->peers, [](const Peer& peer) { return peer.answer.has_value(); });
}

Result<Verifier::Repairs> Verifier::finish() {
  const Running done = *std::exchange(running_, std::nullopt);
  const Blocks& own = done.own;
  Repairs repairs;
  uint32_t confirmed = 0, unproven = 0, undecided = 0;
  uint64_t repaired = 0;
  // A first checksum would otherwise let old damage win against a copy that is away.
  const bool is_compared =
      copy_.state().record.copies.size() == 1 ||
      std::ranges::any_of(done.peers, [](const Peer& peer) { return peer.currency != Currency::kStale; });
  for (size_t i = 0; i < own.count(); ++i) {
    if ((done.written >> i & 1) != 0) continue;
    std::vector<BlockVersion> versions{
        {own.block(i), own.states[i], Currency::kEqual, copy_.state().flushes_checksums}};
    for (const Peer& peer : done.peers) versions.push_back(version_in_answer(peer, own, i));
    const std::optional<std::string_view> chosen = choose_block(versions, own.checksums[i]);
    const auto is_wrong = [&](const BlockVersion& version) {
      return version.currency != Currency::kStale && (version.bytes != *chosen || is_damaged(version.state));
    };
    if (!chosen) {
      undecided |= 1U << i;
    } else if (std::ranges::any_of(versions, is_wrong)) {
      if (const std::optional<std::string_view> outvoted = outvoted_block(versions, *chosen))
        TRY(copy_.keep_block(own.offset + i * kBlockBytes, *outvoted));
      repairs[own.offset + i * kBlockBytes] = *chosen;
      // Differences that unflushed writes can explain are no sign of a failing disk.
      if (std::ranges::count(versions, Currency::kFlushed, &BlockVersion::currency) == 0 || is_damaged(own.states[i]))
        ++repaired;
    } else if (own.states[i] != BlockState::kUnknown || is_compared) {
      confirmed |= 1U << i;
      if (!is_compared && own.states[i] == BlockState::kDoubtful) unproven |= 1U << i;
    }
  }
  if (undecided == 0) beyond_repair_.erase(own.offset);
  else beyond_repair_[own.offset] = undecided;
  // A chunk stays in doubt until all its blocks are confirmed. A disk that keeps no repair must not cause a loop.
  if ((!repairs.empty() || done.written != 0) && std::exchange(repeated_, own.offset) != own.offset)
    request(own.offset);
  copy_.count_repairs(repaired);
  TRY(copy_.confirm(own, confirmed, unproven));
  return repairs;
}

void Verifier::retry_beyond_repair() {
  constexpr size_t kMostRequested = 64;  // Reads wait behind them, so further chunks are left to the scrub.
  for (const auto& [chunk, blocks] : beyond_repair_)
    if (requested_.size() < kMostRequested) request(chunk);
}

void Verifier::restart() {
  if (running_) request(std::exchange(running_, std::nullopt)->own.offset);
}

void Verifier::note_write(uint64_t offset, uint64_t length) {
  const uint64_t end = offset + length;
  if (running_) running_->written |= blocks_beginning_in(running_->own.offset, offset - offset % kBlockBytes, end);
  for (auto it = beyond_repair_.lower_bound(chunk_start(offset)); it != beyond_repair_.end() && it->first < end;) {
    it->second &= ~blocks_beginning_in(it->first, offset, end - end % kBlockBytes);
    it = it->second == 0 ? beyond_repair_.erase(it) : std::next(it);
  }
}

}  // namespace skerry::replication
