#include "control/registry/later_fields.h"

#include <doctest/doctest.h>

using namespace skerry;

TEST_CASE("fields of a later version stay with what they stood in") {
  const api::Schema& spec = *api::find_schema("core/v1.PodSpec");
  const Json whole =
      *json::parse_json(R"({"later": 1, "nodeSelector": {"any": "name"}, "os": {"name": "linux", "later": 2},
      "containers": [{"name": "a"}, {"name": "b", "later": 3}], "tolerations": [{"key": "x", "later": 4}, {"key": "y", "later": 5}]})");
  Json known = whole;
  CHECK(registry::take_later_fields(spec, known));
  CHECK(json::dump(known).find("later") == std::string::npos);
  CHECK(known["nodeSelector"] == whole["nodeSelector"]);
  CHECK(!registry::take_later_fields(spec, known));
  registry::put_back_later_fields(spec, whole, known);
  CHECK(known == whole);

  Json changed = *json::parse_json(
      R"({"containers": [{"name": "b", "image": "new"}], "tolerations": [{"key": "z"}, {"key": "x"}]})");
  registry::put_back_later_fields(spec, whole, changed);
  CHECK(changed == *json::parse_json(R"({"later": 1, "containers": [{"name": "b", "image": "new", "later": 3}],
      "tolerations": [{"key": "z"}, {"key": "x", "later": 4}]})"));
}
