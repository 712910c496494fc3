#include "ops/replace/deed_history.h"

#include <doctest/doctest.h>

#include "lib/base/strings.h"

namespace skerry::estate {
namespace {

Deed deed_of_epoch(int64_t epoch) {
  SystemRandom random;
  return Holder::make("seed", "till", epoch, random).deed;
}

TEST_CASE("deed history: a replacement continues from an earlier deed, and no issued one takes the name back") {
  const Deed first = deed_of_epoch(5), unused = deed_of_epoch(100), replacement = deed_of_epoch(6);
  Json record = {{"deed", first.text()}, {"seed", "secret"}};
  record_issue(record, unused, std::nullopt);
  CHECK(!record.contains("seed"));
  for (const Deed& deed : {first, unused, deed_of_epoch(4)}) CHECK(!is_new_replacement(record, deed));
  CHECK(last_replacement(record).empty());
  REQUIRE(is_new_replacement(record, replacement));
  record_replacement(record, replacement);
  CHECK(is_new_replacement(record, deed_of_epoch(7)));
  record["swapped"] = "today";
  for (const int epoch : {200, 300}) record_issue(record, deed_of_epoch(epoch), std::nullopt);
  for (const Deed& deed : {first, unused, replacement}) CHECK(!is_new_replacement(record, deed));
  CHECK(last_replacement(record) == replacement.text());
}

TEST_CASE("deed history: an earlier release sees the deed that the host has kept, until that takes the offered one") {
  const Deed kept = deed_of_epoch(5), offered = deed_of_epoch(100);
  Json record;
  record_issue(record, offered, kept);
  CHECK(!record_adoption(record, kept));
  CHECK(json::str(record, "deed") == kept.text());
  CHECK(is_new_replacement(record, deed_of_epoch(6)));
  CHECK(record_adoption(record, offered));
  CHECK(json::str(record, "deed") == offered.text());
  CHECK(!is_new_replacement(record, deed_of_epoch(6)));
}

TEST_CASE("deed history: only the holder of a deed of the current code can report it") {
  SystemRandom random;
  const Holder holder = Holder::make("seed", "till", 5, random);
  const auto reported = [](const std::string& report, const char* seed) {
    Json node;
    node["metadata"]["annotations"][kReportedDeed] = report;
    return reported_deed(node, seed);
  };
  CHECK(next_epoch({}, reported(deed_report(holder), "seed"), WallTime()) == 6);
  CHECK(deed_report(holder) ==
        deed_report(Holder::of("seed", holder.deed)));  // Otherwise the Node would keep changing.
  CHECK(!reported(deed_report(holder), "other"));
  CHECK(!reported(deed_report({deed_of_epoch(6), holder.secret}), "seed"));
  CHECK(!reported(base64_encode(holder.state({{"op", "who"}})), "seed"));
}

TEST_CASE("deed history: an epoch does not repeat after the datastore has lost it") {
  const WallTime now{seconds(1'800'000'000)};
  CHECK(epoch_after(5, now + seconds(1)) > epoch_after(5, now));
  CHECK(epoch_after(5, WallTime()) == 6);
  CHECK(next_epoch({{"deed", deed_of_epoch(100).text()}}, std::nullopt, WallTime()) == 101);
  CHECK(Deed::parse(deed_of_epoch(with_suggested_epoch(5, {{"nextEpoch", INT64_MAX}}) + 1).text()));
  CHECK(Deed::parse(deed_of_epoch(epoch_after(5, WallTime::max()) + 1).text()));
}

}  // namespace
}  // namespace skerry::estate
