#include "ops/backup/incremental/transfer.h"

#include <algorithm>

#include "lib/base/strings.h"

namespace skerry::backup {
namespace {

constexpr size_t kRoundBytes = 4 << 20;

struct ChunkOffer {
  size_t bytes = 0;
  const ChunkIndex::Chunk* known = nullptr;
};

Result<std::vector<ChunkOffer>> parse_chunk_offers(std::string_view line, int64_t max_bytes, const PackWriter& writer) {
  std::vector<ChunkOffer> offers;
  for (const std::string_view offer : split(line, ' ')) {
    const auto fields = split(offer, ':');
    const std::string digest = base64_decode(fields.front()).value_or("");
    const int64_t bytes = parse_int(fields.back()).value_or(0);
    ChunkIndex::Id id{};
    if (fields.size() != 2 || digest.size() != id.size() || bytes < 1 ||
        bytes > std::min<int64_t>(max_bytes, kLargestBackupChunk))
      return internal_error("the node sent an invalid list of chunks");
    max_bytes -= bytes;
    std::ranges::copy(digest, id.begin());
    const ChunkIndex::Chunk* known = writer.find_in_base(id);
    offers.push_back({static_cast<size_t>(bytes), known != nullptr && known->plain_bytes == bytes ? known : nullptr});
  }
  return offers;
}

// Returns how many bytes of the tar the round has covered.
Result<int64_t> receive_round(const ChunkChannel& channel, int64_t max_bytes, PackWriter& writer) {
  TRY(channel.write(kAskForOffer));
  const std::string line = TRY(channel.read_line());
  const std::vector<ChunkOffer> offers = TRY(parse_chunk_offers(line, max_bytes, writer));
  std::string wanted;
  size_t covered = 0, missing = 0;
  for (const ChunkOffer& offer : offers) {
    wanted += offer.known != nullptr ? '0' : '1';
    covered += offer.bytes;
    if (offer.known == nullptr) missing += offer.bytes;
  }
  TRY(channel.write(wanted));
  const std::string data = TRY(channel.read(missing));
  std::string_view rest = data;
  for (const ChunkOffer& offer : offers) {
    if (offer.known != nullptr) {
      TRY(writer.reuse(*offer.known));
      continue;
    }
    TRY(writer.add_chunk(rest.substr(0, offer.bytes)));
    rest.remove_prefix(offer.bytes);
  }
  return static_cast<int64_t>(covered);
}

}  // namespace

ChunkSender::ChunkSender(ChunkChannel channel)
    : channel_(std::move(channel)),
      chunker_(backup_chunking(), [this](std::string_view chunk) { return add_chunk(chunk); }) {}

Status ChunkSender::add_chunk(std::string_view chunk) {
  if (bytes_ + chunk.size() > kRoundBytes) TRY(send_round());
  const ChunkIndex::Id id = id_of_chunk(chunk);
  offers_.push_back(base64_encode({id.data(), id.size()}) + ":" + std::to_string(chunk.size()));
  chunks_.emplace_back(chunk);
  bytes_ += chunk.size();
  return {};
}

Status ChunkSender::send_round() {
  (void)TRY(channel_.read(kAskForOffer.size()));
  TRY(channel_.write(join(offers_, " ") + "\n"));
  const std::string wanted = TRY(channel_.read(chunks_.size()));
  for (size_t i = 0; i < chunks_.size(); ++i)
    if (wanted[i] == '1') TRY(channel_.write(chunks_[i]));
  chunks_.clear();
  offers_.clear();
  bytes_ = 0;
  return {};
}

Status ChunkSender::finish() {
  TRY(chunker_.finish());
  return chunks_.empty() ? Status() : send_round();
}

Status receive_chunks(const ChunkChannel& channel, int64_t bytes, PackWriter& writer) {
  TRY(writer.end_chunk());
  while (bytes > 0) bytes -= TRY(receive_round(channel, std::min<int64_t>(bytes, kRoundBytes), writer));
  return {};
}

}  // namespace skerry::backup
