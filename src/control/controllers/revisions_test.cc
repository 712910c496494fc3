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

TEST_CASE("revisions: another form of the same quantity starts no rollout") {
  const auto data = [](const char* memory, const char* argument) {
    Json container = {{"args", {argument}}};
    container["resources"]["limits"]["memory"] = memory;
    Json workload;
    workload["spec"]["template"]["spec"]["containers"].push_back(std::move(container));
    return revision_data(workload);
  };
  const auto is_present = [&](const Json& now) {
    return !plan_revisions({{"web-123", "123", 1, data("64000", "64000")}}, now).present.empty();
  };
  CHECK(is_present(data("64000", "64000")));
  CHECK(is_present(data("64k", "64000")));
  CHECK_FALSE(is_present(data("65k", "64000")));
  CHECK_FALSE(is_present(data("64k", "64k")));
}

}  // namespace skerry::controllers
