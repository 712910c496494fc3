#include "kube/api/finalizers.h"

#include <doctest/doctest.h>

namespace skerry::api {
namespace {

TEST_CASE("finalizers: the list is written only if it changes, and other finalizers stay") {
  using Names = std::vector<std::string>;
  const Json object = finalizers_patch({"ours", "other/a"}, "7");
  CHECK(json::str(object, {"metadata", "resourceVersion"}) == "7");
  CHECK(!changed_finalizers(object, "ours", true));
  CHECK(!changed_finalizers(object, "new", false));
  CHECK(changed_finalizers(object, "ours", false) == Names{"other/a"});
  CHECK(changed_finalizers(object, "new", true) == Names{"ours", "other/a", "new"});
  CHECK(changed_finalizers(object, "new", false, {"other/"}) == Names{"ours"});
}

}  // namespace
}  // namespace skerry::api
