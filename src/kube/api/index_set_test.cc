#include "kube/api/index_set.h"

#include <doctest/doctest.h>

#include <set>

#include "lib/base/random.h"

using namespace skerry;
using api::IndexSet;

TEST_CASE("index set: is written as Kubernetes does, and read again") {
  IndexSet set;
  for (int64_t i : {7, 1, 4, 3, 5, 9, 10}) set.add(i);
  CHECK(set.text() == "1,3-5,7,9,10");
  CHECK(set.size() == 7);
  CHECK(IndexSet::read("1,3-5,7,9,10", 100).text() == set.text());
  CHECK(IndexSet::read("1,x,3-5,7,9-10", 5).text() == "1,3,4");
  CHECK(IndexSet::read("", 5).empty());
  CHECK(set.missing(4, 100) == std::vector<int64_t>{0, 2, 6, 8});
  CHECK(set.missing(9, 8) == std::vector<int64_t>{0, 2, 6});
  CHECK(set.common(IndexSet::read("0-4,10-20", 100)) == 4);
}

TEST_CASE("index set: what is wrong with a text") {
  auto problem = [](const char* text) {
    auto set = IndexSet::parse(text, 10);
    return set ? std::string() : set.error().message;
  };
  CHECK(problem("") == "");
  CHECK(problem("0,2-4,9") == "");
  CHECK(problem("1-2-3").starts_with("the fragment \"1-2-3\" violates"));
  CHECK(problem("a") == "cannot convert string to integer for index: \"a\"");
  CHECK(problem("3-10") == "too large index: \"10\"");
  CHECK(problem("4-4") == "non-increasing order, previous: 4, current: 4");
  CHECK(problem("3-4,4") == "non-increasing order, previous: 4, current: 4");
}

TEST_CASE("index set: agrees with a set of numbers") {
  SeededRandom random(20);
  for (int round = 0; round < 200; ++round) {
    IndexSet set;
    std::set<int64_t> model;
    for (int i = 0; i < 20; ++i) {
      const auto first = static_cast<int64_t>(random.below(60));
      const int64_t last = first + static_cast<int64_t>(random.below(5));
      set.add(first, last);
      for (int64_t n = first; n <= last; ++n) model.insert(n);
    }
    REQUIRE(set.size() == static_cast<int64_t>(model.size()));
    for (int64_t n = -1; n < 70; ++n) REQUIRE(set.has(n) == model.contains(n));
    REQUIRE(IndexSet::read(set.text(), 100).text() == set.text());
  }
}
