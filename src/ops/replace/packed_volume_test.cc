#include "ops/replace/packed_volume.h"

#include <doctest/doctest.h>

#include <map>

#include "ops/replace/chunks.h"

namespace skerry::estate {
namespace {

struct PeerInMemory {
  // Stores a generation, deletes what that does not list, and reads it back. Returns the bytes that were sent.
  size_t back_up(const std::string& tar) {
    size_t sent = 0;
    const PackStorage storage{[&](const std::string& id) { return objects.contains(id); },
                              [&](const std::string& id) -> Result<std::string> { return objects.at(id); },
                              [&](const std::string& id, const std::string& pack) {
                                CHECK(pack.size() <= kLargestSealed);
                                sent += (objects[id] = pack).size();
                                return Status();
                              }};
    const auto packed = write_packed([&](const backup::Sink& out) { return out(tar); }, part, storage);
    REQUIRE(packed);
    part = {{"stamp", kPackedStamp}, {"index", packed->index}, {"chunks", packed->pack_ids}};
    std::erase_if(objects,
                  [&](const auto& object) { return packed->pack_ids.find(object.first) == std::string::npos; });
    auto source = read_packed(part, storage.fetch);
    REQUIRE(source);
    CHECK((archive::Portions(std::move(*source)).take(tar.size() + 1).value_or("") == tar));
    return sent;
  }

  std::map<std::string, std::string> objects;
  Json part;
};

TEST_CASE("node backup: only changed chunks and those of missing packs are sent") {
  PeerInMemory peer;
  std::string tar = SeededRandom(1).bytes(4 << 20);
  CHECK(peer.back_up(tar) > tar.size());
  CHECK(peer.back_up(tar.insert(2 << 20, "more")) < 300 << 10);
  peer.objects.erase(json::str(peer.part, "chunks").substr(0, kIdLetters));
  CHECK(peer.back_up(tar) < 1 << 20);
}

TEST_CASE("node backup: the stored index is reused, and packs keep their numbers") {
  PeerInMemory peer;
  std::string tar = SeededRandom(3).bytes(2 << 20);
  peer.back_up(tar);
  CHECK(peer.back_up(tar) == 0);
  const std::string first_packs = json::str(peer.part, "chunks").substr(0, 3 * kIdLetters);
  peer.back_up(tar.insert(0, "more"));
  CHECK(json::str(peer.part, "chunks").starts_with(first_packs));
}

TEST_CASE("node backup: a volume that grows slowly does not get a pack for each generation") {
  PeerInMemory peer;
  SeededRandom random(2);
  std::string tar;
  for (int generation = 0; generation < 45; ++generation) peer.back_up(tar += random.bytes(100'000));
  CHECK(peer.objects.size() < 30);
}

}  // namespace
}  // namespace skerry::estate
