#include "control/controllers/revisions.h"

#include <doctest/doctest.h>

namespace skerry::controllers {

TEST_CASE("revisions: only a name that does not fit is shortened") {
  CHECK(name_with_hash("abcd", "123", 8) == "abcd-123");
  CHECK(name_with_hash("abcde", "123", 8) == "abcd-123");
  CHECK(name_with_hash("abc.e", "123", 8) == "abc-123");
}

TEST_CASE("revisions: a stored revision whose name is too long is succeeded by a new one") {
  const Json data = {{"spec", "same"}};
  const RevisionPlan plan = plan_revisions({{"abcde-123", "123", 1, data}}, data, 8);
  CHECK(plan.present.empty());
  CHECK(plan.number == 2);
}

}  // namespace skerry::controllers
