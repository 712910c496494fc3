#include "backup/stream.h"

#include <doctest/doctest.h>

#include "backup/s3.h"
#include "backup/sealing.h"
#include "base/random.h"

using namespace skerry;
using namespace skerry::backup;

namespace {
Result<std::string> whole(Result<Source> source) { return Portions(TRY(std::move(source))).take(SIZE_MAX); }
}  // namespace

TEST_CASE("streams: what is compressed comes back, and not if it is cut, changed or continued") {
  for (const size_t size : {0u, 1u, 128u << 10, 300'000u}) {
    const std::string text = SeededRandom(size).bytes(size), packed = *whole(compressed(text_source(text)));
    CHECK(*whole(decompressed(text_source(packed))) == text);
    std::string changed = packed;
    changed[changed.size() - 6] ^= 1;
    for (const std::string& bad : {packed.substr(0, packed.size() - 1), changed, packed + "x", std::string()})
      CHECK(!whole(decompressed(text_source(bad))));
  }
}

TEST_CASE("sealing: it opens only whole, in order, under its name and with its passphrase") {
  constexpr size_t kRecord = (256 << 10) + 32, kLast = 32;
  const std::string text = SeededRandom(1).bytes(512 << 10), box = *whole(sealed(text_source(text), "right", "name"));
  const auto open = [](const std::string& bytes, const char* label = "name") {
    return whole(unsealed(text_source(bytes), {"right"}, label));
  };
  CHECK(*whole(unsealed(text_source(box), {"wrong", "right"}, "")) == text);
  CHECK(whole(unsealed(text_source(box), {"wrong"}, "")).error().is(Reason::kBadRequest));
  CHECK(!open(box, "another"));
  CHECK(!open(box.substr(0, box.size() - kLast)));
  const size_t first = box.size() - kLast - 2 * kRecord;
  CHECK(!open(box.substr(0, first) + box.substr(first + kRecord, kRecord) + box.substr(first, kRecord) +
              box.substr(first + 2 * kRecord)));
}

TEST_CASE("s3: the example of a listing in Amazon's reference has its signature") {
  const S3Keys keys{"AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY", "", "us-east-1"};
  const http::Headers headers =
      sign_s3(keys, *parse_rfc3339("2013-05-24T00:00:00Z"), "GET", "examplebucket.s3.amazonaws.com", "/",
              encode_s3_query({{"prefix", "J"}, {"max-keys", "2"}}), "");
  CHECK(headers.get("Authorization").ends_with("=34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7"));
}

TEST_CASE("s3: answers are read by their elements") {
  CHECK(xml_elements("<a>1</a><ab>2</ab><a></a><a>open", "a") == std::vector<std::string_view>{"1", ""});
  CHECK(xml_text("<Key>a &amp;lt; &#34;b&</Key>", "Key") == "a &lt; \"b&");
  CHECK(printable("a\x1b[2J\xff") == "a?[2J?");
}
