#include "node/sync/outbox.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "node/sync/test_server.h"

using namespace skerry;
using namespace skerry::agent;
using Heard = std::vector<std::string>;
using Mood = TestServer::Mood;

namespace {

// What its executor would do, a test does itself: one try to send.
struct Life : TestLife {
  Life(const TestFolder& folder, TestServer& uplink) : TestLife(folder, uplink) {}
  ~Life() { end(); }
  void put(const std::string& phase) {
    outbox.put_status("default", "web", "u1", make_bytes(json::dump({{"phase", phase}})));
  }
  // Is there to be another one?
  bool send() { return outbox.reconcile("u1")->requeue_after.count() > 0; }
  Outbox outbox{server, *mirror, state, uplink_work};
};

Heard phases(const TestServer& server) {
  Heard all;
  for (auto& r : server.requests()) all.push_back(json::str(r.body, {"status", "phase"}));
  return all;
}

}  // namespace

TEST_CASE("outbox: the newest status wins, and nothing is sent twice") {
  TestFolder folder;
  TestServer server;
  Life life(folder, server);
  life.put("Pending");
  life.put("Running");
  CHECK_FALSE(life.send());
  CHECK_FALSE(life.send());
  life.put("Running");
  CHECK_FALSE(life.send());
  CHECK(phases(server) == Heard{"Running"});
  life.put("Succeeded");
  CHECK_FALSE(life.send());
  CHECK(phases(server) == Heard{"Running", "Succeeded"});
}

TEST_CASE("outbox: what the server has not heard is sent in the next life, the end of a pod above all") {
  TestFolder folder;
  TestServer server;
  server.be(Mood::kRefuses);
  {
    Life life(folder, server);
    life.put("Running");
    CHECK(life.send());
    CHECK(life.send());
    life.put("Succeeded");
    CHECK(life.send());
  }
  server.be(Mood::kAnswers);
  {
    Life life(folder, server);
    REQUIRE(life.outbox.unsent("u1"));
    CHECK(*life.outbox.unsent("u1") == R"({"phase":"Succeeded"})");
    CHECK_FALSE(life.send());
  }
  CHECK(phases(server) == Heard{"Succeeded"});
  CHECK_FALSE(Life(folder, server).outbox.unsent("u1"));
}

TEST_CASE("outbox: a pod's end is on disk before the server hears of it, and stays while the mirror has the pod") {
  const auto status = make_bytes(R"({"phase":"Succeeded"})");
  for (const bool is_deleted : {false, true}) {
    CAPTURE(is_deleted);
    const TestFolder folder, after_crash;
    TestServer server;
    server.objects[api::kNamespaces] = {test_object("Namespace", "", "kube-system")};
    server.objects[api::kPods] = {test_object("Pod", "default", "job")};
    server.objection = [&](const api::Request& request) -> std::optional<Error> {
      if (request.verb != api::Verb::kPatch) return std::nullopt;
      std::filesystem::copy(folder.path, after_crash.path);
      return is_deleted ? std::optional(Error(Reason::kNotFound, "gone")) : std::nullopt;
    };
    {
      Life life(folder, server);
      REQUIRE(life.mirror->start());
      REQUIRE(eventually([&] { return life.mirror->fresh(api::kPods); }));
      life.outbox.put_status("default", "job", "uid-job", status);
      REQUIRE(life.outbox.reconcile("uid-job"));
      CHECK(life.outbox.unsent("uid-job"));
    }
    for (const TestFolder* disk : {&after_crash, &folder}) {
      Life life(*disk, server);
      REQUIRE(life.outbox.unsent("uid-job"));
      CHECK(*life.outbox.unsent("uid-job") == *status);
      life.outbox.forget("uid-job");
      CHECK(life.state.list(state_keys::kPodStatuses).empty());
    }
  }
}

TEST_CASE("outbox: a status that the server has, but for null members, is not sent") {
  const TestFolder folder;
  TestServer server;
  Json pod = test_object("Pod", "default", "web")->json();
  pod["status"] = Json::parse(R"({"conditions":[{"type":"Ready","status":"True"}]})");
  server.objects = {{api::kNamespaces, {test_object("Namespace", "", "kube-system")}},
                    {api::kPods, {api::Object::from_json(pod)}}};
  Life life(folder, server);
  REQUIRE(life.mirror->start());
  REQUIRE(eventually([&] { return life.mirror->fresh(api::kPods); }));
  for (const std::string ready : {"True", "False"}) {
    const std::string status = R"({"conditions":[{"type":"Ready","lastProbeTime":null,"status":")" + ready + "\"}]}";
    life.outbox.put_status("default", "web", "uid-web", make_bytes(status));
    REQUIRE(life.outbox.reconcile("uid-web"));
    const Heard heard = server.heard();
    CHECK(std::ranges::count(heard, "patch pods/status web") == (ready == "False" ? 1 : 0));
  }
}

TEST_CASE("outbox: a pod is deleted after its last status, and then forgotten") {
  TestFolder folder;
  TestServer server;
  Life life(folder, server);
  life.outbox.put_deletion("default", "web", "u1");
  life.put("Succeeded");
  CHECK_FALSE(life.send());
  CHECK(server.heard() == Heard{"patch pods/status web", "delete pods web"});
  const auto deletion = server.requests().back().options;
  CHECK(deletion.precondition_uid == "u1");
  CHECK(deletion.grace_period_s == 0);
  CHECK_FALSE(life.send());
  CHECK(server.heard().size() == 2);
}

TEST_CASE("outbox: what becomes of a status that the server does not take") {
  const struct {
    Reason answer;
    bool again, kept;
  } cases[] = {{Reason::kServiceUnavailable, true, true}, {Reason::kTimeout, true, true},
               {Reason::kUnauthorized, true, true},       {Reason::kInvalid, false, false},
               {Reason::kForbidden, false, false},        {Reason::kNotFound, false, false},
               {Reason::kConflict, false, false}};  // another pod of this name
  for (auto& c : cases) {
    CAPTURE(reason_name(c.answer));
    TestFolder folder;
    TestServer server;
    server.objection = [&](const api::Request&) { return Error(c.answer, "no"); };
    Life life(folder, server);
    life.put("Running");
    CHECK(life.send() == c.again);
    CHECK((life.outbox.unsent("u1") != nullptr) == c.kept);
  }
}

TEST_CASE("outbox: a condition that another has written stays, though the node has not heard of it") {
  struct OnePod final : client::Client {
    Json pod = {{"metadata", {{"name", "web"}, {"uid", "u1"}}}};
    int revision = 1;
    Result<api::Response> send(api::Request request) override {
      if (request.verb == api::Verb::kPatch) {
        const std::string wanted = json::str(request.body, {"metadata", "resourceVersion"});
        if (!wanted.empty() && wanted != std::to_string(revision)) return Error(Reason::kConflict, "modified");
        pod.merge_patch(request.body);
        ++revision;
      }
      pod["metadata"]["resourceVersion"] = std::to_string(revision);
      api::Response response;
      response.object = api::Object::from_json(pod);
      return response;
    }
    Result<std::unique_ptr<api::Watch>> watch(api::Request, api::WatchHandler) override {
      return internal_error("an outbox does not watch");
    }
  } server;
  TestFolder folder;
  TestServer of_mirror;
  Life life(folder, of_mirror);
  Outbox outbox(server, *life.mirror, life.state, life.uplink_work);
  const auto tell = [&](const char* ready) {
    const Json condition = {{"type", "Ready"}, {"status", ready}};
    outbox.put_status("default", "web", "u1", make_bytes(json::dump({{"conditions", Json::array({condition})}})));
    REQUIRE(outbox.reconcile("u1"));
    CHECK(server.pod["status"]["conditions"][0] == condition);
  };
  tell("True");
  server.pod["status"]["conditions"].push_back({{"type", "DisruptionTarget"}, {"status", "True"}});
  ++server.revision;
  for (const char* ready : {"False", "True"}) {
    tell(ready);
    CHECK(server.pod["status"]["conditions"].size() == 2);
  }
}

TEST_CASE("outbox: all that waits is sent as soon as the server is back") {
  TestFolder folder;
  TestServer server;
  server.be(Mood::kSilent);
  Life life(folder, server);
  life.outbox.start();
  for (int i = 0; i < 20; ++i)
    life.outbox.put_status("default", "p" + std::to_string(i), "u" + std::to_string(i),
                           make_bytes(R"({"phase":"Running"})"));
  server.be(Mood::kAnswers);
  // A pod whose status was on its way at that moment is also read again.
  const auto patches = [&] { return std::ranges::count(server.requests(), api::Verb::kPatch, &api::Request::verb); };
  CHECK(eventually([&] { return patches() >= 20; }));
  life.outbox.stop();
  CHECK(patches() == 20);
}

TEST_CASE("outbox: a pod's end is sent again, once, if the server is restored during the send") {
  const TestFolder folder;
  TestServer of_mirror;
  of_mirror.objects = {{api::kNamespaces, {test_object("Namespace", "", "kube-system")}},
                       {api::kPods, {test_object("Pod", "default", "job")}}};
  Life life(folder, of_mirror);
  REQUIRE(life.mirror->start());
  REQUIRE(eventually([&] { return life.mirror->fresh(api::kPods); }));
  struct Restored final : client::Client {
    Mirror* mirror = nullptr;
    Json pod = test_object("Pod", "default", "job")->json();
    int requests = 0;
    Result<api::Response> send(api::Request request) override {
      const Json before = pod;
      if (request.verb == api::Verb::kPatch) pod.merge_patch(request.body);
      pod["metadata"]["resourceVersion"] = std::to_string(100 + ++requests);
      api::Response response;
      response.object = api::Object::from_json(pod);
      if (requests == 1) {
        pod = before;
        mirror->notify({api::kPods, "default", "job"});
      }
      return response;
    }
    Result<std::unique_ptr<api::Watch>> watch(api::Request, api::WatchHandler) override {
      return internal_error("an outbox does not watch");
    }
  } server;
  server.mirror = life.mirror.get();
  Outbox outbox(server, *life.mirror, life.state, life.uplink_work);
  outbox.put_status("default", "job", "uid-job", make_bytes(R"({"phase":"Succeeded"})"));
  for (int tries = 0; tries < 5; ++tries) REQUIRE(outbox.reconcile("uid-job"));
  CHECK(json::str(server.pod, {"status", "phase"}) == "Succeeded");
  CHECK(server.requests == 3);  // It has patched, read and patched.
  life.end();
}
