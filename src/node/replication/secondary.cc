#include "node/replication/secondary.h"

#include <algorithm>
#include <string>
#include <utility>

namespace skerry::replication {
namespace {

Status require_valid(bool valid) { return valid ? Status() : Error(Reason::kBadRequest, "unexpected message"); }

}  // namespace

void Secondary::check_session() {
  if (link_ != 0 && (term_ < copy_.state().term || !copy_.failure().empty())) links_.close(std::exchange(link_, 0));
}

void Secondary::on_message(LinkId link, const Message& message) {
  check_session();
  const Status done = message.type == MessageType::kHello ? greet(link, message)
                      : link == link_                     ? apply(message)
                                                          : require_valid(false);
  if (done) return links_.push();
  links_.close(link);
  if (link == link_) link_ = 0;
}

Status Secondary::greet(LinkId link, const Message& hello) {
  TRY(require_valid(hello.length <= api::replication::kLargestVolume && hello.length % kBlockBytes == 0));
  CopyState state = copy_.state();
  // A primary saves each checkpoint before it sends it. If it lacks one of its own, its disk was rolled back.
  const bool is_rolled_back =
      hello.lineage == state.lineage && term_of_era(state.checkpoint) == hello.term && state.checkpoint > hello.era;
  if (hello.term < state.term || is_rolled_back) {
    links_.send(link, {.type = MessageType::kRejected, .term = state.term});
    return {};
  }
  state.term = hello.term;
  if (std::exchange(state.lineage, hello.lineage) != hello.lineage) state.checkpoint = 0;
  TRY(copy_.update(state));
  TRY(copy_.grow(hello.length));
  if (link_ != link) links_.close(link_);
  link_ = link;
  term_ = hello.term;

  const Era common = std::max<Era>(1, std::min(state.checkpoint, hello.era));
  const std::vector<Era>& stamps = copy_.stamps();
  std::string changed((stamps.size() + 7) / 8, '\0');
  for (size_t extent = 0; extent < stamps.size(); ++extent)
    if (stamps[extent] >= common) changed[extent / 8] |= static_cast<char>(1 << (extent % 8));
  links_.send(link, {.type = MessageType::kWelcome, .era = common, .length = copy_.state().size, .payload = changed});
  return {};
}

Status Secondary::apply(const Message& message) {
  TRY(require_valid(term_of_era(message.era) <= term_));
  switch (message.type) {
    case MessageType::kWrite:
      TRY(require_valid(copy_.contains(message.offset, message.payload.size())));
      return copy_.write(message.offset, message.payload, message.era);
    case MessageType::kZero:
      TRY(require_valid(copy_.contains(message.offset, message.length)));
      return copy_.zero(message.offset, message.length, message.era);
    case MessageType::kFlush:
      // Catching up may have raised stamps without writing anything.
      TRY(copy_.save_stamps());
      TRY(copy_.sync());
      links_.send(link_, {.type = MessageType::kFlushed, .sequence = message.sequence});
      return {};
    case MessageType::kCheckpoint: {
      CopyState state = copy_.state();
      state.checkpoint = message.era;
      return copy_.update(std::move(state));
    }
    case MessageType::kCompare:
      return compare(message);
    case MessageType::kResize:
      TRY(require_valid(message.length <= api::replication::kLargestVolume && message.length % kBlockBytes == 0));
      return copy_.grow(message.length);
    default:
      return require_valid(false);
  }
}

Status Secondary::compare(const Message& request) {
  TRY(require_valid(request.length <= kCompareBytes && copy_.contains(request.offset, request.length)));
  // This copy may later help another to catch up, so it must know of all that the primary knows to have changed.
  copy_.stamp(request.offset, request.length, request.era);
  std::string data(request.length, '\0'), hashes;
  TRY(copy_.read(request.offset, data));
  for (size_t at = 0; at < data.size(); at += kBlockBytes)
    hashes += hash_block(std::string_view(data).substr(at, kBlockBytes));
  links_.send(link_,
              {.type = MessageType::kHashes, .offset = request.offset, .length = request.length, .payload = hashes});
  return {};
}

}  // namespace skerry::replication
