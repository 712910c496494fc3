#include "delivery/fleet/protocol/parcel.h"

#include "lib/base/content_chunker.h"

namespace skerry::fleet {
namespace {

// 16 kB on average: smaller ones would compress worse, and lengthen the listing, which travels with every change.
constexpr size_t kShortestPiece = 8 << 10, kLongestPiece = 64 << 10;
constexpr int kCutBits = 13;
constexpr int kFirstPiece = 10000;  // numbers of one length sort as texts do

ContentChunker::Parameters parcel_chunking() {
  ContentChunker::Parameters parameters{.min_bytes = kShortestPiece,
                                        .max_bytes = kLongestPiece,
                                        .zero_bits = kCutBits,
                                        .match = ContentChunker::Match::kStartsChunk};
  for (size_t i = 0; i < parameters.gear.size(); ++i) parameters.gear[i] = (i + 1) * uint64_t{0x9e3779b97f4a7c15};
  return parameters;
}

// An empty file has one empty piece, so that it appears in the listing.
std::vector<std::string> parcel_pieces(std::string_view content) {
  if (content.empty()) return {""};
  std::vector<std::string> pieces;
  ContentChunker chunker(parcel_chunking(), [&](std::string_view piece) {
    pieces.emplace_back(piece);
    return Status();
  });
  chunker.add(content).value();
  chunker.finish().value();
  return pieces;
}

}  // namespace

tree::Tree make_parcel(std::string spec, const std::map<std::string, std::string>& files) {
  std::map<std::string, std::string> parcel;
  parcel[kSpecFile] = std::move(spec);
  for (const auto& [path, content] : files) {
    int number = kFirstPiece;
    for (std::string& piece : parcel_pieces(content))
      parcel["files/" + path + "/" + std::to_string(number++)] = std::move(piece);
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
