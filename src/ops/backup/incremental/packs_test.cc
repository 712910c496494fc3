#include "ops/backup/incremental/packs.h"

#include <doctest/doctest.h>

#include "lib/base/random.h"
#include "lib/base/strings.h"
#include "ops/backup/incremental/transfer.h"

using namespace skerry;
using namespace skerry::backup;

namespace {

struct PacksInMemory {
  ChunkIndex store(const std::string& name, const std::string& data, ChunkIndex base = {}) {
    std::map<std::string, uint64_t> present;
    for (const auto& [pack, bytes] : packs) present[pack] = bytes.size();
    uploaded = 0;
    PackWriter writer(name, worth_reusing(std::move(base), present),
                      [&](const std::string& pack, const std::string& bytes) {
                        packs[pack] = bytes;
                        uploaded += bytes.size();
                        return Status();
                      });
    REQUIRE(writer.add(data));
    return *writer.finish();
  }
  Result<std::string> load(const ChunkIndex& index) {
    const ReadPack read = [&](const std::string& pack, uint64_t offset, uint64_t bytes) -> Result<std::string> {
      return packs.at(pack).substr(static_cast<size_t>(offset), static_cast<size_t>(bytes));
    };
    return archive::Portions(read_chunks(index, read)).take(64 << 20);
  }

  std::map<std::string, std::string> packs;
  size_t uploaded = 0;
};

}  // namespace

TEST_CASE("packs: an insertion costs the chunks around it, and both versions can be read") {
  PacksInMemory bucket;
  const std::string first = SeededRandom(1).bytes(5 << 20) + std::string(2 << 20, '\0') + "end";
  const std::string second = std::string(first).insert(1 << 20, "inserted");
  const ChunkIndex old_index = bucket.store("one", first), new_index = bucket.store("two", second, old_index);
  CHECK(bucket.uploaded < 300 << 10);
  CHECK((bucket.load(old_index).value_or("") == first));
  CHECK((bucket.load(new_index).value_or("") == second));
}

TEST_CASE("packs: one that is missing, or mostly unused, is not reused") {
  PacksInMemory bucket;
  const std::string data = SeededRandom(2).bytes(2 << 20), part = data.substr(0, 600 << 10);
  const ChunkIndex whole = bucket.store("one", data), shrunk = bucket.store("two", part, whole);
  CHECK(shrunk.packs[0].name == "one.0.pack");
  for (const ChunkIndex::Pack& pack : bucket.store("three", part, shrunk).packs) CHECK(pack.name != "one.0.pack");
  bucket.packs.clear();
  CHECK((bucket.load(bucket.store("four", data, whole)).value_or("") == data));
}

TEST_CASE("packs: a node's chunk is reused only with its true size") {
  const ChunkIndex base = PacksInMemory().store("one", "12345");
  const auto requests = [&](const std::string& size, int64_t announced) {
    std::string sent;
    const ChunkChannel node{.write =
                                [&](std::string_view bytes) {
                                  sent += bytes;
                                  return Status();
                                },
                            .read = [](size_t bytes) -> Result<std::string> { return std::string(bytes, 'x'); },
                            .read_line = [&]() -> Result<std::string> {
                              return base64_encode({base.chunks[0].id.data(), sizeof(ChunkIndex::Id)}) + ":" + size;
                            }};
    PackWriter writer("two", base, nullptr);
    return receive_chunks(node, announced, writer) ? sent : "refused";
  };
  CHECK(requests("5", 5) == "c0");
  CHECK(requests("4", 4) == "c1");
  for (const char* size : {"5", "0", "-1", "", "4:4"}) CHECK(requests(size, 4) == "refused");
}

TEST_CASE("packs: one that was changed or cut is an error") {
  PacksInMemory bucket;
  const ChunkIndex index = bucket.store("one", SeededRandom(3).bytes(300 << 10));
  std::string& pack = bucket.packs.at("one.0.pack");
  SUBCASE("changed") { pack[pack.size() / 2] ^= 1; }
  SUBCASE("cut") { pack.pop_back(); }
  CHECK(!bucket.load(index));
}

TEST_CASE("packs: an index and a list of references decode as they were, and not if they are cut") {
  const ChunkIndex index = PacksInMemory().store("one", SeededRandom(4).bytes(300 << 10));
  const std::string text = archive::Portions(index.encoded()).take(1 << 20)->substr(kIndexMark.size());
  for (size_t length = 0; length <= text.size(); ++length) {
    archive::Portions input(archive::text_source(text.substr(0, length)));
    CHECK((ChunkIndex::decode(input).value_or(ChunkIndex()) == index) == (length == text.size()));
  }
  const PackReferences references{7, 1'800'000'000, {"one.0.pack", "two.3.pack"}};
  const std::string list = references.encoded();
  CHECK((PackReferences::decode(list).value_or(PackReferences()) == references));
  for (size_t length = 0; length < list.size(); ++length) CHECK(!PackReferences::decode(list.substr(0, length)));
}
