#include "delivery/render/random_jobs.h"

#include <doctest/doctest.h>

#include "lib/tree/tree.h"

namespace skerry::render {
namespace {

// By kind. The chart has a Job with that name, in which $random may be used.
std::map<std::string, Json> objects_of_job_chart(const std::string& job_name, const std::string& more, int64_t time) {
  const std::string text = "{{ $random := randAlphaNum 5 | lower }}{{ $job := " + job_name + R"( }}
{apiVersion: batch/v1, kind: Job, metadata: {name: {{ $job }} }, spec: {uses: {{ $job }}, password: p{{ randAlpha 9 }} }}
---
)" + more;
  const tree::Tree files =
      tree::Tree::of({{"Chart.yaml", "{apiVersion: v2, name: c, version: 1.0.0}"}, {"templates/a.yaml", text}});
  const Result<Rendered> out = render(files, {}, {.seed = "seed", .now = WallTime(seconds(time))});
  REQUIRE_MESSAGE(out, (out ? "" : out.error().message));
  std::map<std::string, Json> by_kind;
  for (const Json& object : out->objects) by_kind[json::str(object, "kind")] = object;
  return by_kind;
}

std::string name_of_job(const std::map<std::string, Json>& objects) {
  return json::str(objects.at("Job"), {"metadata", "name"});
}

TEST_CASE("random jobs: each rendering gives another name, and keeps the passwords") {
  const std::string random = R"(print "migrate-" $random)";
  const std::string waits = "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {run: wait job/{{ $job }} }}";
  const auto first = objects_of_job_chart(random, waits, 1), second = objects_of_job_chart(random, waits, 2);
  CHECK(name_of_job(first) != name_of_job(second));
  CHECK(first == objects_of_job_chart(random, waits, 1));
  CHECK(json::str(second.at("ConfigMap"), {"data", "run"}) == "wait job/" + name_of_job(second));
  CHECK(json::str(first.at("Job"), {"spec", "password"}) == json::str(second.at("Job"), {"spec", "password"}));
  CHECK(name_of_job(objects_of_job_chart(R"(print (repeat 58 "a") $random)", "", 1)).size() == 63);
  CHECK(name_of_job(objects_of_job_chart(R"("migrate")", waits, 1)) == "migrate");
}

TEST_CASE("random jobs: another object of the same name keeps it, and so do the references") {
  const std::string random = R"(print "migrate-" $random)";
  const std::string claim = "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: {{ $job }} }}";
  const auto first = objects_of_job_chart(random, claim, 1), second = objects_of_job_chart(random, claim, 2);
  CHECK(name_of_job(first) != name_of_job(second));
  CHECK(first.at("PersistentVolumeClaim") == second.at("PersistentVolumeClaim"));
  CHECK(json::str(second.at("Job"), {"spec", "uses"}) ==
        json::str(second.at("PersistentVolumeClaim"), {"metadata", "name"}));
}

}  // namespace
}  // namespace skerry::render
