#include "node/replication/catch_up.h"

#include <algorithm>
#include <string>

#include "node/replication/secondary.h"

namespace skerry::replication {
namespace {

// Together these keep the backlog below the level at which the primary holds back its pods' writes.
constexpr int kMostOpenCompares = 3;
constexpr size_t kMostQueuedForCompare = 128 << 10;

}  // namespace

CatchUp::CatchUp(LocalCopy& copy, Links& links, LinkId link, const Message& welcome)
    : copy_(copy), links_(links), link_(link), may_differ_(copy.stamps().size()), end_(copy.state().size) {
  for (size_t extent = 0; extent < may_differ_.size(); ++extent) {
    const bool changed_there = extent / 8 < welcome.payload.size() && (welcome.payload[extent / 8] >> (extent % 8) & 1);
    may_differ_[extent] = changed_there || copy.stamps()[extent] >= welcome.era;
  }
}

void CatchUp::advance() {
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
Status CatchUp::on_hashes(const Message& hashes) {
  if (open_requests_ == 0 || hashes.length == 0 || hashes.length > kCompareBytes ||
      !copy_.contains(hashes.offset, hashes.length) || hashes.length % kBlockBytes != 0 ||
      hashes.payload.size() != hashes.length / kBlockBytes * kHashBytes)
    return Error(Reason::kBadRequest, "unexpected hashes");
  --open_requests_;
  std::string buffer(hashes.length, '\0');
  TRY(copy_.read(hashes.offset, buffer));
  const std::string_view data = buffer;

  enum class Block { kEqual, kZero, kData };
  const auto classify = [&](size_t at) {
    const std::string own = hash_block(data.substr(at, kBlockBytes));
    if (own == hashes.payload.substr(at / kBlockBytes * kHashBytes, kHashBytes)) return Block::kEqual;
    return own.find_first_not_of('\0') == std::string::npos ? Block::kZero : Block::kData;
  };
  const Era era = copy_.stamps()[hashes.offset / kExtentBytes];
  Block run = Block::kEqual;
  size_t run_start = 0;
  for (size_t at = 0; at <= data.size(); at += kBlockBytes) {
    const Block block = at < data.size() ? classify(at) : Block::kEqual;
    if (block == run) continue;
    Message change{
        .type = MessageType::kZero, .era = era, .offset = hashes.offset + run_start, .length = at - run_start};
    if (run == Block::kData) {
      change.type = MessageType::kWrite;
      change.payload = data.substr(run_start, at - run_start);
    }
    if (run != Block::kEqual) links_.send(link_, change);
    run = block;
    run_start = at;
  }
  return {};
}

}  // namespace skerry::replication
