#include "lib/base/fair_shares.h"

#include <doctest/doctest.h>

#include <vector>

namespace skerry {

TEST_CASE("fair shares: one party gets half, and there is always something for the next") {
  FairShares all(120);
  std::vector<FairShares::Share> held;
  auto take_all = [&](std::string_view party) {
    size_t got = 0;
    while (auto share = all.take(party, 1)) held.push_back(std::move(*share)), ++got;
    return got;
  };
  CHECK(take_all("a") == 60);
  CHECK(take_all("b") == 30);
  CHECK(take_all("c") == 15);
  CHECK(take_all("a") == 0);
  held.clear();
  CHECK(all.used() == 0);
  CHECK(take_all("a") == 60);
}

TEST_CASE("fair shares: smaller parts leave something behind many who grab") {
  FairShares all(128, 8);
  std::vector<FairShares::Share> held;
  for (int party = 0; party < 16; ++party)
    while (auto share = all.take(std::to_string(party), 1)) held.push_back(std::move(*share));
  CHECK(all.take("next", 1));
}

TEST_CASE("fair shares: who may have everything gets what is left") {
  FairShares all(10);
  auto tenant = all.take("tenant", 5);
  REQUIRE(tenant);
  CHECK(!all.take("tenant", 1));
  auto node = all.take("node", 5, FairShares::Claim::kAll);
  REQUIRE(node);
  CHECK(!all.take("node", 1, FairShares::Claim::kAll));
}

TEST_CASE("fair shares: a share grows only where there is room, and shrinks always") {
  FairShares all(100);
  auto a = all.take("10.0.0.7", 10);
  REQUIRE(a);
  CHECK(!a->resize(51));
  CHECK(all.used() == 10);
  CHECK(a->resize(50));
  CHECK(!all.take("10.0.0.7", 1));
  CHECK(a->resize(1));
  CHECK(all.used() == 1);
  a.reset();
  CHECK(all.used() == 0);
}

}  // namespace skerry
