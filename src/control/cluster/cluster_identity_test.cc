#include "control/cluster/cluster_identity.h"

#include <doctest/doctest.h>

using namespace skerry::app;

TEST_CASE("identity: a server starts when its parts are of one cluster, or all new") {
  struct Row {
    const char* name;
    IdentityParts parts;
    bool fits;
  };
  const Row rows[] = {
      {"first start", {"", false, ""}, true},
      {"a first start that was cut off", {"", true, ""}, true},
      {"as it should be", {"a", true, "a"}, true},
      {"of a version that wrote no identity", {"", true, "a"}, true},
      {"the store was lost", {"a", true, ""}, false},
      {"the store was lost, and the file is unreadable",
       {"", true, "", "", skerry::internal_error("I/O error")},
       false},
      {"only the file is unreadable", {"", true, "a", "", skerry::internal_error("I/O error")}, true},
      {"the certificates were lost", {"", false, "a"}, false},
      {"the certificates were lost but for the file", {"a", false, "a"}, false},
      {"somebody else's store", {"a", true, "b"}, false},
  };
  for (const Row& row : rows) {
    CAPTURE(row.name);
    CHECK(check_identity(row.parts).has_value() == row.fits);
  }
}
