#include "delivery/gitops/expansion/withheld_files.h"

#include <doctest/doctest.h>

namespace skerry::gitops {
namespace {

TEST_CASE("withheld files: a filtered directory needs them only if its filters could select one") {
  const tree::Tree files = with_one_stub(
      with_stubs(tree::Tree::of({{"apps/a.yaml", "a"}}), tree::Tree::of({{"sites/oslo/a.yaml", "b"}}), "fleet.yaml"));
  const auto needs_them = [&](const char* path, const char* include, const char* exclude) {
    Json application;
    application["spec"]["path"] = path;
    application["spec"]["directory"] = json::object_of("recurse", true, "include", include, "exclude", exclude);
    return names_withheld_file(application, files);
  };
  CHECK(needs_them(".", "{apps/*,sites/oslo/*}", ""));
  CHECK(needs_them(".", "*/oslo/*", ""));
  CHECK(needs_them(".", "{apps/*,*/oslo/*}", "sites/test/*"));
  CHECK(needs_them(".", "s?tes/oslo/*", "sites/*/test.yaml"));
  CHECK_FALSE(needs_them(".", "websites/*", ""));
  CHECK_FALSE(needs_them(".", "apps/*.yaml", ""));
  CHECK_FALSE(needs_them(".", "*.yaml", "sites/*"));
  CHECK_FALSE(needs_them("apps", "*.yaml", ""));
}

}  // namespace
}  // namespace skerry::gitops
