#include "node/replication/catch_up.h"

#include <algorithm>
#include <string>
#include <utility>

#include "node/replication/secondary.h"

namespace skerry::replication {
namespace {

// Together these keep the backlog below the level at which the primary holds back its pods' writes.
constexpr int kMostOpenCompares = 3;
constexpr size_t kMostQueuedForCompare = 128 << 10;

}  // namespace

CatchUp::CatchUp(LocalCopy& copy, Verifier& verifier, Links& links, LinkId link, const Message& welcome)
    : copy_(copy),
      verifier_(verifier),
      links_(links),
      link_(link),
      has_current_protocol_(welcome.sequence >= kProtocolRevision),
      may_differ_(copy.stamps().size()),
      end_(copy.state().size) {
  for (size_t extent = 0; extent < may_differ_.size(); ++extent) {
    const bool changed_there = extent / 8 < welcome.payload.size() && (welcome.payload[extent / 8] >> (extent % 8) & 1);
    may_differ_[extent] = changed_there || copy.stamps()[extent] >= welcome.era;
    if (changed_there) copy.stamp(extent * kExtentBytes, 1, 1);  // A scrub skips extents without a stamp.
  }
}

void CatchUp::advance() {
  static_assert(kCompareBytes == 2 * kChunkBytes);
  while (!deferred_.empty()) {
    const auto& [offset, hashes] = *deferred_.begin();
    if (verifier_.is_pending(offset) || verifier_.is_pending(offset + kChunkBytes)) break;
    const Result<Blocks> own = copy_.read(offset, hashes.size() / kHashBytes * kBlockBytes);
    if (!own) return;
    send_differences(*own, hashes);
    deferred_.erase(deferred_.begin());
  }
  while (next_offset_ < end_) {
    const size_t extent = next_offset_ / kExtentBytes;
    if (!may_differ_[extent]) {
      next_offset_ += kExtentBytes;
      continue;
    }
    if (open_requests_ >= kMostOpenCompares || links_.queued_bytes(link_) > kMostQueuedForCompare) return;
    const uint64_t length = std::min(kCompareBytes, end_ - next_offset_);
    links_.send(
        link_,
        {.type = MessageType::kCompare, .era = copy_.stamps()[extent], .offset = next_offset_, .length = length});
    next_offset_ += length;
    ++open_requests_;
  }
}

// Writes that were forwarded since the request do no harm: a block that is equal before them stays equal, and one that
// differs is sent as it is now.
Status CatchUp::on_hashes(const Message& hashes, Currency currency) {
  if (std::cmp_less_equal(open_requests_, deferred_.size()) || hashes.offset % kCompareBytes != 0 ||
      hashes.length == 0 || hashes.length > kCompareBytes || !copy_.contains(hashes.offset, hashes.length) ||
      hashes.length % kBlockBytes != 0 || hashes.payload.size() != hashes.length / kBlockBytes * kHashBytes)
    return Error(Reason::kBadRequest, "unexpected hashes");
  const Blocks own = TRY(copy_.read(hashes.offset, hashes.length));
  is_stale_ = currency == Currency::kStale;
  bool waits = false;
  for (size_t i = 0; i < own.count(); ++i) {
    if (currency == Currency::kStale && is_readable(own.states[i])) continue;
    if (hash_block(own, i) == hashes.payload.substr(i * kHashBytes, kHashBytes)) continue;
    verifier_.request(own.offset + i * kBlockBytes);
    waits = true;
  }
  if (waits) deferred_[hashes.offset] = hashes.payload;
  else if (currency == Currency::kStale) send_differences(own, hashes.payload);
  else --open_requests_;
  return {};
}

void CatchUp::send_differences(const Blocks& own, std::string_view hashes) {
  --open_requests_;
  enum class Block { kEqual, kZero, kData, kLost, kUnproven };
  const auto classify = [&](size_t index) {
    if (hash_block(own, index) == hashes.substr(index * kHashBytes, kHashBytes)) return Block::kEqual;
    if (is_damaged(own.states[index])) {
      // A copy without checksums would take a damaged block for good, and may have the only good one. A sector that
      // was readable during its verification is not reported as damage, and may be readable again.
      const bool is_sent = has_current_protocol_ && verifier_.is_beyond_repair(own.offset + index * kBlockBytes);
      has_skipped_block_ |= !is_sent;
      return is_sent ? Block::kLost : Block::kEqual;
    }
    const bool is_zero = is_all_zeros(own.block(index));
    const bool lacks_checksum =
        own.states[index] == BlockState::kUnknown && !is_zero && copy_.state().had_all_checksums;
    if ((own.states[index] == BlockState::kUnproven || lacks_checksum) && is_stale_ && has_current_protocol_)
      return Block::kUnproven;
    return is_zero ? Block::kZero : Block::kData;
  };
  const std::string_view data = own.data;
  const Era era = copy_.stamps()[own.offset / kExtentBytes];
  Block run = Block::kEqual;
  size_t run_start = 0;
  for (size_t at = 0; at <= data.size(); at += kBlockBytes) {
    const Block block = at < data.size() ? classify(at / kBlockBytes) : Block::kEqual;
    if (block == run && run < Block::kLost) continue;
    Message change{.type = MessageType::kZero, .era = era, .offset = own.offset + run_start, .length = at - run_start};
    if (run >= Block::kData) {
      change.type = run == Block::kData   ? MessageType::kWrite
                    : run == Block::kLost ? MessageType::kWriteLost
                                          : MessageType::kWriteUnproven;
      change.payload = data.substr(run_start, at - run_start);
    }
    if (run != Block::kEqual) links_.send(link_, change);
    run = block;
    run_start = at;
  }
}

}  // namespace skerry::replication
