#include "control/admission/image_pins.h"

#include <doctest/doctest.h>

namespace skerry::admission {
namespace {

TEST_CASE("image pins: a new image gets its digest, and an update keeps what the pod has") {
  const struct {
    std::string stored, sent, policy, expected;
  } cases[] = {{"", "a:1", "Always", "a:1@new"},       {"", "a:1", "Never", "a:1"},
               {"", "b:1", "Always", "b:1"},           {"", "a@own", "Always", "a@own"},
               {"a:1", "a:1", "Always", "a:1"},        {"a:1@old", "a:1", "Always", "a:1@old"},
               {"a:0@old", "a:1", "Always", "a:1@new"}};
  for (const auto& one : cases) {
    const auto spec_with = [&](const std::string& image) {
      Json spec;
      spec["containers"][0] = {{"name", "main"}, {"image", image}, {"imagePullPolicy", one.policy}};
      spec["initContainers"] = spec["containers"];
      spec["volumes"][0] = {{"name", "model"}, {"image", {{"reference", image}, {"pullPolicy", one.policy}}}};
      return spec;
    };
    Json spec = spec_with(one.sent);
    pin_pod_images(spec, one.stored.empty() ? Json() : spec_with(one.stored),
                   {{"a:1", "new"}, {"a@own", "own"}, {"b:1", ""}});
    CHECK(json::dump(spec) == json::dump(spec_with(one.expected)));
  }
}

}  // namespace
}  // namespace skerry::admission
