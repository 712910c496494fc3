#include "delivery/fleet/protocol/parcel.h"

#include <doctest/doctest.h>

#include "lib/base/testing/chunking_sample.h"

namespace skerry::fleet {
namespace {

TEST_CASE("parcel: chunk boundaries are those of release 31cf7654") {
  const std::string content = test_support::chunking_sample(256 << 10);
  const tree::Tree parcel = make_parcel("{}", {{"large", content}, {"empty", ""}});
  const tree::Tree pieces = parcel.subtree("files/large");
  std::string sizes;
  for (const tree::File& piece : pieces.files()) sizes += std::to_string(piece.size) + " ";
  CHECK(sizes == "15102 13264 9116 14701 8352 9846 13125 18602 17653 65536 65536 11311 ");
  CHECK(parcel.read("files/empty/10000").value_or("missing").empty());
  CHECK(files_of_parcel(parcel)->read("large").value() == content);
}

}  // namespace
}  // namespace skerry::fleet
