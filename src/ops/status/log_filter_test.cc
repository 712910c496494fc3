#include "ops/status/log_filter.h"

#include <doctest/doctest.h>

#include "lib/base/strings.h"
#include "lib/json/yaml.h"

namespace skerry::status {

TEST_CASE("log filter: it hides the pod's secrets and credentials, and keeps the rest") {
  const Json pod =
      json::parse_yaml(
          "spec: {containers: [{env: [{name: API_TOKEN, value: opensesame}, {name: HOST, value: database}]}]}")
          .value();
  const Json secrets = json::parse_yaml("[{data: {any: " + base64_encode("swordfish") + "}}]").value();
  CHECK(hide_secrets_in_log("database refuses swordfish and opensesame\nretrying with password=letmein", pod,
                            secrets) == "database refuses [hidden] and [hidden]\nretrying with password=[hidden]");
}

}  // namespace skerry::status
