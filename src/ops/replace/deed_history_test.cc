#include "ops/replace/deed_history.h"

#include <doctest/doctest.h>

namespace skerry::estate {
namespace {

Deed deed_of_epoch(int64_t epoch) {
  SystemRandom random;
  return Holder::make("seed", "till", epoch, random).deed;
}

TEST_CASE("deed history: a replacement continues from an earlier deed, and no issued one takes the name back") {
  const Deed first = deed_of_epoch(5), unused = deed_of_epoch(100), replacement = deed_of_epoch(6);
  Json record = deed_history({{"deed", first.text()}, {"seed", "secret"}});
  CHECK(!record.contains("seed"));
  record["deed"] = unused.text();
  for (const Deed& deed : {first, unused, deed_of_epoch(4)}) CHECK(!is_new_replacement(record, deed));
  CHECK(last_replacement(record).empty());
  REQUIRE(is_new_replacement(record, replacement));
  record_replacement(record, replacement);
  for (const Deed& deed : {first, unused, replacement}) CHECK(!is_new_replacement(deed_history(record), deed));
  CHECK(is_new_replacement(record, deed_of_epoch(7)));
  record["swapped"] = "today";
  CHECK(last_replacement(deed_history(deed_history(record))) == replacement.text());
}

TEST_CASE("deed history: an epoch does not repeat after the datastore has lost it") {
  const WallTime now{seconds(1'800'000'000)};
  CHECK(epoch_after(5, now + seconds(1)) > epoch_after(5, now));
  CHECK(epoch_after(5, WallTime()) == 6);
  CHECK(next_epoch({{"deed", deed_of_epoch(100).text()}}, WallTime()) == 101);
  CHECK(Deed::parse(deed_of_epoch(with_suggested_epoch(5, {{"nextEpoch", INT64_MAX}}) + 1).text()));
  CHECK(Deed::parse(deed_of_epoch(epoch_after(5, WallTime::max()) + 1).text()));
}

}  // namespace
}  // namespace skerry::estate
