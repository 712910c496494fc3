#include "control/controllers/not_honoured_events.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::controllers;

TEST_CASE("not honoured: an object has one event, the same each time, and none where all is done") {
  api::Catalog catalog;
  auto event = [&](const char* group, const char* kind, Json object) {
    object["metadata"] = {{"name", "x"}, {"namespace", "n"}, {"uid", "u"}};
    for (auto& row : catalog.all())
      if (row->is(group, kind))
        return not_honoured_event(*row, *api::Object::from_json(object), "2026-01-01T00:00:00Z");
    FAIL(kind);
    return Json();
  };
  CHECK(event("", "ConfigMap", {}).is_null());
  CHECK(event("", "Pod", {{"spec", {{"containers", Json::array()}}}}).is_null());
  const Json users = {{"spec", {{"securityContext", {{"windowsOptions", {{"runAsUserName", "u"}}}}}}}};
  const Json pod = event("", "Pod", users);
  REQUIRE(pod.is_object());
  CHECK(pod["reason"] == "NotHonoured");
  CHECK(pod["message"] == "spec.securityContext.windowsOptions: Windows options are not honoured yet");
  CHECK(pod["involvedObject"]["uid"] == "u");
  CHECK(pod == event("", "Pod", users));
  for (auto& row : catalog.all())
    if (row->stored && !row->stored_as && !row->acted_on) {
      const Json inert = event(std::string(row->group).c_str(), std::string(row->kind).c_str(), {});
      CHECK(inert["reason"] == "NotActedOn");
      CHECK(inert["metadata"]["name"].get<std::string>().starts_with("x."));
    }
  const auto odd = api::Object::from_json({{"metadata", {{"name", "fe80::1"}, {"uid", "u"}}}, {"spec", users["spec"]}});
  const Json told = not_honoured_event(*catalog.find("", "v1", "pods"), *odd, "");
  CHECK(told["metadata"]["name"].get<std::string>().starts_with("pod."));
}
