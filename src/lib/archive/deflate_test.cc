#include "lib/archive/deflate.h"

#include <doctest/doctest.h>

#include <string>
#include <utility>

#include "lib/archive/stream.h"
#include "lib/base/random.h"
#include "lib/base/testing/shell.h"
#include "lib/base/testing/temp_dir.h"
#include "lib/os/files.h"

namespace skerry::archive {
namespace {

TEST_CASE("deflate: gzip reads our output, and we read gzip's") {
  const test_support::TempDir dir;
  for (const std::string& text : {std::string(), std::string(256 << 10, 'x'), SeededRandom(1).bytes(300'000)}) {
    const std::string streamed = Portions(compressed(text_source(text))).take(SIZE_MAX).value();
    for (const std::string& ours : {streamed, compress(text, Format::kGzip)}) {
      REQUIRE(os::write_file_atomic(dir / "f.gz", ours));
      CHECK(test_support::shell_output("gzip -df f.gz; cat f", dir.path()) == text);
    }
    const std::string theirs = test_support::shell_output("gzip -9c f", dir.path());
    CHECK(Portions(decompressed(text_source(theirs))).take(SIZE_MAX).value() == text);
  }
}

TEST_CASE("deflate: a zlib stream must be complete and within the limit") {
  const std::string text(100'000, 'x'), packed = compress(text, Format::kZlib);
  size_t unused = 0;
  const auto read = [&](std::string_view input, size_t limit) {
    return decompress([&] { return std::exchange(input, {}); }, limit, &unused);
  };
  CHECK(read(packed + "abc", text.size()).value() == text);
  CHECK(unused == 3);
  CHECK(!read(packed, text.size() - 1));
  for (size_t size = 0; size < packed.size(); ++size) CHECK(!read(packed.substr(0, size), text.size()));
}

TEST_CASE("deflate: flushed output can be read at once, with the same dictionary only") {
  std::string packed, buffer(100, '\0');
  Deflater({.format = Format::kZlib, .dictionary = "hello"}).deflate("hello there", Flush::kSync, packed);
  for (const std::string_view dictionary : {"hello", "other", ""}) {
    std::string_view input = packed;
    const std::string_view output = Inflater(Format::kZlib, dictionary).inflate(input, buffer).value_or("error");
    CHECK(output == (dictionary == "hello" ? "hello there" : "error"));
  }
}

}  // namespace
}  // namespace skerry::archive
