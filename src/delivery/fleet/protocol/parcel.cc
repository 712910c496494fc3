#include "delivery/fleet/protocol/parcel.h"

namespace skerry::fleet {
namespace {

// 16 kB on average: smaller ones would compress worse, and lengthen the listing, which travels with every change.
constexpr size_t kShortestPiece = 8 << 10, kLongestPiece = 64 << 10;
constexpr int kCutBits = 13;
constexpr int kFirstPiece = 10000;  // numbers of one length sort as texts do

size_t first_piece_size(std::string_view content) {
  const size_t most = std::min(content.size(), kLongestPiece);
  uint64_t hash = 0;  // of the last 64 bytes
  for (size_t at = kShortestPiece; at < most; ++at) {
    hash = (hash << 1) + (static_cast<unsigned char>(content[at]) + 1u) * uint64_t{0x9e3779b97f4a7c15};
    if (hash >> (64 - kCutBits) == 0) return at;
  }
  return most;
}

}  // namespace

tree::Tree make_parcel(std::string spec, const std::map<std::string, std::string>& files) {
  std::map<std::string, std::string> parcel;
  parcel[kSpecFile] = std::move(spec);
  for (const auto& [path, content] : files) {
    std::string_view rest = content;
    int number = kFirstPiece;
    do {
      const size_t size = first_piece_size(rest);
      parcel["files/" + path + "/" + std::to_string(number++)] = rest.substr(0, size);
      rest.remove_prefix(size);
    } while (!rest.empty());
  }
  return tree::Tree::of(std::move(parcel));
}

Result<tree::Tree> files_of_parcel(const tree::Tree& parcel) {
  const tree::Tree pieces = parcel.subtree("files");
  std::map<std::string, std::string> files;
  for (const tree::File& piece : pieces.files()) {
    const std::string content = TRY(pieces.read(piece.path));
    files[piece.path.substr(0, piece.path.rfind('/'))] += content;
  }
  return tree::Tree::of(std::move(files));
}

}  // namespace skerry::fleet
