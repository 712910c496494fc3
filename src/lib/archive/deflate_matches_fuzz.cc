// A base and a text, separated by the first line break. Both the delta and the zlib stream give the text back.
#include "lib/archive/deflate_matches.h"

#include <cassert>

#include "lib/archive/deflate.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  const std::string_view input(reinterpret_cast<const char*>(data), std::min(size, archive::kDeflateWindowBytes));
  const std::string_view base = input.substr(0, input.find('\n')), text = input.substr(base.size());
  const auto matches = find_matches(text, base, text.size());
  assert(matches);
  std::string restored;
  append_from_delta(encode_delta(text, *matches), base, restored);
  assert(restored == text);
  if (base.empty()) return 0;
  const std::string stream = archive::deflate_matches(text, *matches, archive::DictionaryId(base));
  std::string_view rest = stream;
  std::string buffer(text.size() + 1, '\0');
  archive::Inflater inflater(archive::Format::kZlib, base);
  const auto inflated = inflater.inflate(rest, buffer);
  assert(inflated && *inflated == text && inflater.finished());
  return 0;
}
