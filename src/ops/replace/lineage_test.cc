#include "ops/replace/lineage.h"

#include <doctest/doctest.h>

#include "node/volumes/copy_number.h"
#include "ops/replace/pins.h"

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

TEST_CASE("node backup: a lost volume pins one generation, until the same host has copied it again") {
  Json before, local, pins = Json::object();
  before["volume/data"] = before["volume/wal"] = {{"namespace", "shop"}, {"stamp", "packs:1"}};
  before["volume/other"] = {{"namespace", "office"}, {"stamp", "packs:1"}};
  local["volume/wal"]["stamp"] = "1";
  Json after = before;
  after["volume/other"]["stamp"] = "packs:2";
  CHECK(volumes_left_behind(pins, local, before, after, "host").empty());
  after["volume/wal"]["stamp"] = "packs:2";
  CHECK(volumes_left_behind(pins, local, before, after, "host") == std::vector<std::string>{"volume/data"});
  Json restored = after;
  restored["volume/wal"]["claim"] = restored["volume/data"]["claim"] = "data";
  CHECK(volumes_left_behind(pins, local, before, restored, "host").empty());
  pins["7"]["volume/data"] = {{"host", "host"}, {"stamp", "packs:1"}};
  CHECK(volumes_left_behind(pins, local, before, after, "host").empty());
  release_pins(pins, local, after, "host");
  after["volume/data"]["stamp"] = "packs:2";
  release_pins(pins, local, after, "replacement");
  CHECK(!pins["7"].empty());
  release_pins(pins, local, after, "host");
  CHECK(pins["7"].empty());
}

TEST_CASE("node backup: an older generation inherits the pins that are open") {
  Json pins;
  pins["7"]["volume/data"] = Json::object();
  inherit_pins(pins, 8, Json::object());
  inherit_pins(pins, 5, {{"7", true}});
  CHECK(pins.size() == 1);
  inherit_pins(pins, 6, Json::object());
  CHECK(pins["6"].contains("volume/data"));
}

TEST_CASE("node backup: a volume without a number is rolled back, unless it was replaced on purpose") {
  const auto is_rolled_back = [](int64_t here, int64_t copied) {
    Json local, parts;
    local["volume/data"]["copyNumber"] = here;
    parts["volume/data"]["copyNumber"] = copied;
    return !volumes_rolled_back(local, parts).empty();
  };
  CHECK(is_rolled_back(0, 5));
  CHECK(is_rolled_back(4, 5));
  CHECK(!is_rolled_back(0, 0));
  CHECK(is_rolled_back(-4, 5));  // An image from between a restore and the next copy.
  CHECK(!is_rolled_back(-6, 5));
  CHECK(!is_rolled_back(agent::kNoCopyNumber, 5));
}

TEST_CASE("node backup: a running restore needs no decision, unless the volume was also rolled back") {
  Json volumes, local;
  volumes["volume/data"]["host"] = "host";
  CHECK(!awaits_only_restores(volumes, local, "host"));
  local["volume/data"]["restoring"] = true;
  CHECK(awaits_only_restores(volumes, local, "host"));
  CHECK(!awaits_only_restores(Json(), local, "host"));
  volumes["volume/data"] = Json::object();
  CHECK(!awaits_only_restores(volumes, local, "host"));
}

}  // namespace
}  // namespace skerry::estate
