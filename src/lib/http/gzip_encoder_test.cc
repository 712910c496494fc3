#include "lib/http/gzip_encoder.h"

#include <doctest/doctest.h>

#include <vector>

#include "lib/base/random.h"
#include "lib/http/gzip.h"

namespace skerry::http {
namespace {

TEST_CASE("gzip encoder: zlib reads a body of any pieces, which are freed after each call") {
  for (uint64_t seed = 0; seed < 60; ++seed) {
    CAPTURE(seed);
    SeededRandom random(seed);
    GzipEncoder encoder;
    std::string plain, packed;
    for (uint64_t calls = 1 + random.below(6); calls > 0; --calls) {
      std::vector<Bytes> parts;
      for (uint64_t count = random.below(5); count > 0; --count) {
        const size_t size = random.below(uint64_t{1} << random.below(19));
        const uint64_t kind = random.below(3);
        parts.push_back(make_bytes(kind == 0   ? random.bytes(size)
                                   : kind == 1 ? std::string(size, 'x')
                                               : plain.substr(0, size)));
        plain += *parts.back();
      }
      packed += encoder.compress(parts, calls == 1);
    }
    const bool is_equal = gunzip(packed, plain.size()).value_or("damaged") == plain;
    CHECK(is_equal);
  }
}

TEST_CASE("gzip encoder: zlib reads members of any size one after another") {
  SeededRandom random(1);
  std::string plain, packed;
  for (size_t size = 0; size < (4 << 20); size = size * 2 + 1)
    for (const std::string& text : {random.bytes(size), std::string(size, 'x'), random.name_suffix(size)}) {
      plain += text;
      packed += gzip_member(text);
    }
  const bool is_equal = gunzip(packed, plain.size()).value_or("damaged") == plain;
  CHECK(is_equal);
  CHECK(packed.size() < plain.size() * 2 / 3);
}

}  // namespace
}  // namespace skerry::http
