#include "lib/archive/deflate_matches.h"

#include <doctest/doctest.h>

#include "lib/archive/deflate.h"
#include "lib/base/random.h"

namespace skerry::archive {
namespace {

bool zlib_restores(const std::string& text, std::span<const TextMatch> matches, const std::string& dictionary) {
  const std::string stream = deflate_matches(text, matches, DictionaryId(dictionary));
  std::string_view rest = stream;
  std::string buffer(text.size() + 1, '\0');
  Inflater inflater(Format::kZlib, dictionary);
  const auto inflated = inflater.inflate(rest, buffer);
  return inflated && *inflated == text && inflater.finished() && rest.empty();
}

TEST_CASE("deflate from matches: zlib reads every literal, length and distance") {
  const std::string dictionary = SeededRandom(1).bytes(kDeflateWindowBytes - 8);
  std::string bytes;
  for (int byte = 0; byte < 256; ++byte) bytes += static_cast<char>(byte);
  CHECK(zlib_restores(bytes, {}, "a dictionary"));
  CHECK(zlib_restores("", {}, "a dictionary"));
  const std::string end = dictionary.substr(dictionary.size() - 1000);
  for (uint16_t size = 8; size < 800; ++size)
    CHECK(zlib_restores("a" + end.substr(5, size) + "z", {{{1, 5, size}}}, end));
  for (size_t distance = 8; distance <= dictionary.size(); distance += 1 + distance / 40) {
    const auto from = static_cast<uint16_t>(dictionary.size() - distance);
    CHECK(zlib_restores(dictionary.substr(from, 8), {{{0, from, 8}}}, dictionary));
  }
}

}  // namespace
}  // namespace skerry::archive
