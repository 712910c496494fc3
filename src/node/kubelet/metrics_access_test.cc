#include "node/kubelet/metrics_access.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::agent;

namespace {

// A server that knows the token "good", whose owner may read metrics alone.
class Reviews final : public client::Client {
 public:
  Result<api::Response> send(api::Request request) override {
    ++asked;
    if (away) return Error(Reason::kServiceUnavailable, "away");
    Json answer = request.body;
    if (request.gvr.resource == "tokenreviews") {
      const bool good = json::str(answer, {"spec", "token"}) == "good";
      answer["status"] = {{"authenticated", good}};
      if (good) answer["status"]["user"] = {{"username", "reader"}, {"groups", {"system:authenticated"}}};
    } else {
      const Json& wanted = answer["spec"]["resourceAttributes"];
      answer["status"] = {{"allowed", answer["spec"]["user"] == "reader" && wanted["subresource"] == "metrics" &&
                                          wanted["name"] == "n1" && wanted["verb"] == "get"}};
    }
    api::Response response;
    response.object = api::Object::from_json(answer);
    return response;
  }
  Result<std::unique_ptr<api::Watch>> watch(api::Request, api::WatchHandler) override { return internal_error("no"); }
  int asked = 0;
  bool away = false;
};

class TestClock final : public Clock {
 public:
  WallTime now() const override { return WallTime(at.time_since_epoch()); }
  MonoTime mono() const override { return at; }
  MonoTime at{std::chrono::hours(1)};
};

}  // namespace

TEST_CASE("metrics access: the server decides, and is not asked again for a while") {
  Reviews server;
  TestClock clock;
  MetricsAccess access(server, "n1", clock);
  CHECK(access.check("good", "metrics"));
  CHECK(access.check("good", "metrics"));
  CHECK(server.asked == 2);
  CHECK(access.check("good", "stats").error().is(Reason::kForbidden));
  CHECK(access.check("bad", "metrics").error().is(Reason::kUnauthorized));
  clock.at += std::chrono::minutes(3);
  server.away = true;
  CHECK(access.check("good", "metrics").error().is(Reason::kServiceUnavailable));
  server.away = false;
  CHECK(access.check("good", "metrics"));
}

TEST_CASE("metrics access: who tries many tokens does not reach the server with all of them") {
  Reviews server;
  TestClock clock;
  MetricsAccess access(server, "n1", clock);
  for (int i = 0; i < 100; ++i) CHECK(!access.check("guess" + std::to_string(i), "metrics"));
  CHECK(server.asked < 10);
  clock.at += std::chrono::seconds(1);
  CHECK(access.check("good", "metrics"));
  clock.at += std::chrono::minutes(10);
  for (int i = 0; i < 100; ++i) CHECK(!access.check("new guess" + std::to_string(i), "metrics"));
  CHECK(access.check("good", "metrics"));
  clock.at += std::chrono::seconds(1);
  CHECK(access.check("good", "metrics"));
}
