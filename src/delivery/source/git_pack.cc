// Packs, as gitformat-pack(5) tells them. The checksum at the end is not needed: each object's id is computed here, and
// only what the wanted commit names is used.
#include "delivery/source/git_objects.h"
#include "delivery/source/wire.h"
#include "lib/archive/deflate.h"
#include "lib/base/strings.h"

namespace skerry::source {

namespace {

constexpr uint32_t kDeltaByOffset = 6, kDeltaById = 7;
constexpr size_t kLongestPackHeader = 64;

Error malformed_pack() { return Error(Reason::kInvalid, "the pack from the server is malformed or cut short"); }

Error object_too_large(size_t bound) {
  return Error(Reason::kRequestEntityTooLarge,
               "a file of the commit has more than " + std::to_string(bound) + " bytes");
}

// Seven bits a byte, the lowest first.
uint64_t pack_number(Wire& wire) {
  uint64_t value = 0;
  for (int shift = 0; shift < 56; shift += 7) {
    const uint64_t byte = wire.byte();
    value |= (byte & 0x7f) << shift;
    if (byte < 0x80) return value;
  }
  return UINT32_MAX;
}

uint64_t pack_distance(Wire& wire) {
  uint64_t byte = wire.byte(), distance = byte & 0x7f;
  while (byte >= 0x80) {
    byte = wire.byte();
    distance = (distance + 1) << 7 | (byte & 0x7f);
  }
  return distance;
}

class PackReader {
 public:
  PackReader(const Job& job, int fd, GitObjects& objects) : job_(job), fd_(fd), objects_(objects) {}

  Status read_all() {
    Wire head(take(12));
    if (head.take(4) != "PACK" || head.number(4) != 2) return malformed_pack();
    const uint32_t count = head.number(4);
    if (count > job_.limits.bounds.files)
      return Error(Reason::kRequestEntityTooLarge,
                   "the commit has more than " + std::to_string(job_.limits.bounds.files) + " files and directories");
    for (uint32_t i = 0; i < count; ++i) TRY(read_entry());
    while (!postponed_.empty()) {
      const std::vector<uint64_t> again = std::exchange(postponed_, {});
      for (const uint64_t offset : again) {
        position_ = offset;
        TRY(read_entry());
      }
      if (postponed_.size() == again.size()) return Error(Reason::kGone, "the server did not send the base of a delta");
    }
    return {};
  }

 private:
  std::string_view take(size_t most) {
    const auto size =
        static_cast<size_t>(std::max<ssize_t>(0, pread(fd_, buffer_, most, static_cast<off_t>(position_))));
    position_ += size;
    return {buffer_, size};
  }

  Status read_entry() {
    TRY(job_.may_go_on());
    const uint64_t offset = position_;
    const size_t bound = job_.limits.bounds.file_bytes;
    Wire header(take(kLongestPackHeader));
    const uint32_t first = header.byte(), type = first >> 4 & 7;
    const uint64_t size = (first & 15) | (first & 0x80 ? pack_number(header) << 4 : 0);
    const GitObjects::Object* base = nullptr;
    if (type == kDeltaById) base = objects_.find(hex_encode(header.take(objects_.id_bytes())));
    if (type == kDeltaByOffset) base = by_offset_[offset - pack_distance(header)];
    if (!header.ok() || type == 0 || type == 5) return malformed_pack();
    if (size > bound) return object_too_large(bound);
    position_ -= header.rest().size();

    size_t unused = 0;
    auto content = archive::decompress([&] { return take(sizeof buffer_); }, size, &unused);
    if (!content || content->size() != size) return malformed_pack();
    position_ -= unused;
    if (base) {
      const std::string before = TRY(job_.store.get(base->digest));
      *content = TRY(apply_delta(before, *content, bound));
    } else if (type >= kDeltaByOffset) {
      postponed_.push_back(offset);
      return {};
    }
    by_offset_[offset] = TRY(objects_.add(base ? base->type : static_cast<GitType>(type), *content));
    return {};
  }

  const Job& job_;
  const int fd_;
  GitObjects& objects_;
  uint64_t position_ = 0;
  char buffer_[4096];
  std::map<uint64_t, const GitObjects::Object*> by_offset_;
  std::vector<uint64_t> postponed_;  // deltas whose base has not come yet
};

}  // namespace

Result<std::string> apply_delta(std::string_view base, std::string_view delta, size_t bound) {
  Wire wire(delta);
  if (pack_number(wire) != base.size()) return malformed_pack();
  const uint64_t size = pack_number(wire);
  if (size > bound) return object_too_large(bound);
  std::string out;
  out.reserve(size);
  while (wire.more()) {
    const uint32_t command = wire.byte();
    std::string_view piece;
    if (command < 0x80) {
      piece = wire.take(command);
    } else {
      uint64_t both = 0;  // four bytes of offset and three of length, of which only those that are not zero are sent
      for (int i = 0; i < 7; ++i)
        if (command >> i & 1) both |= uint64_t{wire.byte()} << 8 * i;
      const uint64_t from = both & UINT32_MAX, length = both >> 32 ? both >> 32 : 0x10000;
      if (from + length <= base.size()) piece = base.substr(from, length);
    }
    if (piece.empty() || out.size() + piece.size() > size) return malformed_pack();
    out += piece;
  }
  if (!wire.ok() || out.size() != size) return malformed_pack();
  return out;
}

Status read_pack(const Job& job, int fd, GitObjects& objects) { return PackReader(job, fd, objects).read_all(); }

}  // namespace skerry::source
