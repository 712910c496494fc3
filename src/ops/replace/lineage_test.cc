#include "ops/replace/lineage.h"

#include <doctest/doctest.h>

namespace skerry::estate {
namespace {

TEST_CASE("node backup: only ancestors and generations with the same volumes are superseded") {
  Json lineage, parts, other;
  extend_lineage(lineage, "salt", 10);
  extend_lineage(lineage, "before-the-image", 20);
  extend_lineage(lineage, "after-the-rollback", 90);
  parts["volume/a"]["chunks"] = "one";
  other["volume/a"]["chunks"] = "two";
  const auto superseded = [&](Json says) {
    return is_superseded({{"till", 1, "salt", "", ""}, std::move(says), ""}, lineage, parts);
  };
  CHECK(superseded({{"serial", 10}}));
  CHECK(!superseded({{"serial", 11}}));
  CHECK(superseded({{"serial", 20}, {"run", "before-the-image"}, {"volumes", volume_digests(other)}}));
  CHECK(!superseded({{"serial", 21}, {"run", "before-the-image"}, {"volumes", volume_digests(other)}}));
  CHECK(!superseded({{"serial", 5}, {"run", "unknown"}, {"volumes", volume_digests(other)}}));
  CHECK(superseded({{"serial", 99}, {"run", "unknown"}, {"volumes", volume_digests(parts)}}));
  for (int run = 100; run < 400; ++run) extend_lineage(lineage, std::to_string(run), run);
  CHECK(!superseded({{"serial", 10}}));
  CHECK(superseded({{"serial", 200}, {"run", "200"}}));
}

}  // namespace
}  // namespace skerry::estate
