#include "lib/archive/stream.h"

#include <doctest/doctest.h>

#include "lib/archive/tar_reader.h"
#include "lib/archive/tar_writer.h"
#include "lib/base/random.h"
#include "store/snapshots/s3.h"
#include "store/snapshots/sealing.h"

using namespace skerry;
using namespace skerry::backup;

namespace {
Result<std::string> whole(Result<archive::Source> source) {
  return archive::Portions(TRY(std::move(source))).take(SIZE_MAX);
}
}  // namespace

TEST_CASE("streams: what is compressed comes back, and not if it is cut, changed or continued") {
  for (const size_t size : {0u, 1u, 128u << 10, 300'000u}) {
    const std::string text = SeededRandom(size).bytes(size),
                      packed = *whole(archive::compressed(archive::text_source(text)));
    CHECK(*whole(archive::decompressed(archive::text_source(packed))) == text);
    std::string changed = packed;
    changed[changed.size() - 6] ^= 1;
    for (const std::string& bad : {packed.substr(0, packed.size() - 1), changed, packed + "x", std::string()})
      CHECK(!whole(archive::decompressed(archive::text_source(bad))));
  }
}

TEST_CASE("sealing: it opens only whole, in order, under its name and with its passphrase") {
  constexpr size_t kRecord = (256 << 10) + 32, kLast = 32;
  const std::string text = SeededRandom(1).bytes(512 << 10),
                    box = *whole(sealed(archive::text_source(text), "right", "name"));
  const auto open = [](const std::string& bytes, const char* label = "name") {
    return whole(unsealed(archive::text_source(bytes), {"right"}, label));
  };
  CHECK(*whole(unsealed(archive::text_source(box), {"wrong", "right"}, "")) == text);
  CHECK(whole(unsealed(archive::text_source(box), {"wrong"}, "")).error().is(Reason::kBadRequest));
  CHECK(!open(box, "another"));
  CHECK(!open(box.substr(0, box.size() - kLast)));
  const size_t first = box.size() - kLast - 2 * kRecord;
  CHECK(!open(box.substr(0, first) + box.substr(first + kRecord, kRecord) + box.substr(first, kRecord) +
              box.substr(first + 2 * kRecord)));
}

TEST_CASE("s3: a listing has the signature that botocore computes for it") {
  const S3Keys keys{"shop-17", "not/a+secret", "", "eu-north-1"};
  const http::Headers headers = sign_s3(keys, *parse_rfc3339("2026-03-04T05:06:07Z"), "GET", "backups.example.com", "/",
                                        encode_s3_query({{"prefix", "shop"}, {"max-keys", "7"}}), "");
  CHECK(headers.get("Authorization").ends_with("=5036634ddce9415d8beeac6237079b18ddf8b7512fd7909a600491ccaf90ab0c"));
}

TEST_CASE("s3: answers are read by their elements") {
  CHECK(xml_elements("<a>1</a><ab>2</ab><a></a><a>open", "a") == std::vector<std::string_view>{"1", ""});
  CHECK(xml_text("<Key>a &amp;lt; &#34;b&</Key>", "Key") == "a &lt; \"b&");
  CHECK(printable("a\x1b[2J\xff") == "a?[2J?");
}

TEST_CASE("tar: an archive that is cut anywhere before its end blocks is an error") {
  const std::string member = archive::tar_header({.name = "a", .size = 4}) + "data" + archive::tar_padding(4),
                    members = member + member;
  const auto count_items = [](const std::string& bytes) -> Result<int> {
    archive::TarReader reader(archive::text_source(bytes));
    int count = 0;
    for (archive::TarEntry item; TRY(reader.next(item));) ++count;
    return count;
  };
  CHECK(count_items(members + archive::tar_end()).value_or(0) == 2);
  CHECK(count_items(archive::tar_end()).value_or(-1) == 0);
  for (size_t size = 0; size <= members.size(); size += 128) CHECK_MESSAGE(!count_items(members.substr(0, size)), size);
}
