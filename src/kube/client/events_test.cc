#include "kube/client/events.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <map>

using namespace skerry;
using client::EventRecorder;
using Heard = std::vector<std::string>;

namespace {

// What reaches the server: the reason of each event, or that one is counted.
struct EventServer final : client::Client {
  std::function<std::optional<Error>(const api::Request&)> objection;
  std::vector<api::Request> requests;

  Result<api::Response> send(api::Request r) override {
    if (objection)
      if (auto error = objection(r)) return *error;
    requests.push_back(r);
    api::Response answer;
    answer.object = api::Object::from_json(r.body);
    return answer;
  }
  Result<std::unique_ptr<api::Watch>> watch(api::Request, api::WatchHandler) override { return Error(); }
  void be_away(bool away) {
    objection = nullptr;
    if (away) objection = [](auto&) { return Error(Reason::kServiceUnavailable, "no route to host"); };
  }
  Heard heard() const {
    Heard all;
    for (auto& r : requests) all.push_back(json::str(r.body, "reason", "(count)"));
    return all;
  }
};

struct SetClock final : Clock {
  int s = 0;
  WallTime now() const override { return WallTime(seconds(1'700'000'000 + s)); }
  MonoTime mono() const override { return MonoTime(seconds(100 + s)); }
};

// What the executor would do, a test does itself.
struct IdleExecutor : Executor {
  explicit IdleExecutor(const Clock& clock) : Executor(1, clock) { stop(); }
};

struct Recorder {
  explicit Recorder(EventServer& to, EventRecorder::Keeper keeper = {}) : server(to), kept(std::move(keeper)) {}
  void record(const std::string& pod, const std::string& reason) {
    events.record({"v1", "Pod", "default", pod, "uid-" + pod, "7", ""}, "Normal", reason, "so");
  }
  // One try. Is there to be another one of the same?
  bool send() { return events.reconcile("")->requeue_after.count() > 0; }

  EventServer& server;
  EventRecorder::Keeper kept;
  SetClock clock;
  IdleExecutor executor{clock};
  EventRecorder events{server, executor, "kubelet", "node-1", kept};
};

}  // namespace

TEST_CASE("events: while the server is away they wait, folded, with the times at which they were") {
  EventServer server;
  server.be_away(true);
  Recorder r(server);
  r.record("web", "Started");
  r.clock.s = 1;
  r.record("web", "BackOff");
  r.clock.s = 60;
  r.record("web", "BackOff");
  CHECK(r.send());
  r.clock.s = 3600;
  server.be_away(false);
  for (int i = 0; i < 5; ++i) CHECK_FALSE(r.send());
  CHECK(server.heard() == Heard{"Started", "BackOff"});
  CHECK(json::str(server.requests[0].body, "lastTimestamp") == "2023-11-14T22:13:20Z");
  CHECK(json::str(server.requests[1].body, "firstTimestamp") == "2023-11-14T22:13:21Z");
  CHECK(json::str(server.requests[1].body, "lastTimestamp") == "2023-11-14T22:14:20Z");
  CHECK(json::integer(server.requests[1].body, "count") == 2);
  r.record("web", "BackOff");
  CHECK_FALSE(r.send());
  CHECK(server.heard().back() == "(count)");
}

TEST_CASE("events: what is told late has the time at which it was") {
  EventServer server;
  Recorder r(server);
  r.events.record({"v1", "Node", "", "node-1", "node-1", "", ""}, "Normal", "Starting", "so", std::chrono::hours(3));
  CHECK_FALSE(r.send());
  CHECK(json::str(server.requests[0].body, "firstTimestamp") == "2023-11-14T19:13:20Z");
  CHECK(json::str(server.requests[0].body, "lastTimestamp") == "2023-11-14T19:13:20Z");
}

TEST_CASE("events: a flood of one kind is cut, and costs the others nothing") {
  EventServer server;
  server.be_away(true);
  constexpr size_t kMost = EventRecorder::kMostEvents;
  Recorder r(server);
  r.record("first", "Killing");
  for (size_t i = 0; i < kMost + 200; ++i) r.record("p" + std::to_string(i), "Unhealthy");
  r.record("last", "Started");
  server.be_away(false);
  for (size_t i = 0; i < kMost + 10; ++i) CHECK_FALSE(r.send());
  const Heard heard = server.heard();
  CHECK(heard.size() == kMost);
  CHECK(heard.front() == "Killing");
  CHECK(heard.back() == "Started");
  CHECK(json::str(server.requests[kMost - 2].body, {"involvedObject", "name"}) == "p" + std::to_string(kMost + 199));
}

TEST_CASE("events: what becomes of one that the server does not take") {
  const struct {
    Reason answer;
    int tries;  // until the next one has its turn; 0: it waits for better times
  } cases[] = {{Reason::kForbidden, 1}, {Reason::kInvalid, 1}, {Reason::kInternalError, 6}, {Reason::kUnauthorized, 0}};
  for (auto& c : cases) {
    CAPTURE(reason_name(c.answer));
    EventServer server;
    server.objection = [&](const api::Request& r) {
      return json::str(r.body, "reason") == "Bad" ? std::optional(Error(c.answer, "no")) : std::nullopt;
    };
    Recorder r(server);
    r.record("web", "Bad");
    r.record("web", "Good");
    for (int i = 0; i < (c.tries > 0 ? c.tries : 20); ++i) {
      CHECK(server.heard().empty());
      (void)r.send();
    }
    (void)r.send();
    CHECK(server.heard() == (c.tries > 0 ? Heard{"Good"} : Heard{}));
  }
}

TEST_CASE("events: one whose answer was lost is not there twice") {
  EventServer server;
  server.objection = [&](const api::Request& r) {
    return r.verb == api::Verb::kCreate ? std::optional(Error(Reason::kAlreadyExists, "there")) : std::nullopt;
  };
  Recorder r(server);
  r.record("web", "Started");
  CHECK_FALSE(r.send());
  CHECK(server.heard() == Heard{"(count)"});
}

TEST_CASE("events: who keeps them is given what waits, once, and told when it has been sent") {
  std::map<std::string, std::string> kept;
  int writes = 0;
  const EventRecorder::Keeper keeper{.load =
                                         [&] {
                                           Heard all;
                                           for (auto& [name, event] : kept) all.push_back(event);
                                           return all;
                                         },
                                     .save =
                                         [&](const std::string& name, std::optional<std::string> event) {
                                           ++writes;
                                           if (event) kept[name] = *event;
                                           else kept.erase(name);
                                         }};
  EventServer server;
  server.be_away(true);
  {
    Recorder r(server, keeper);
    r.record("b", "Created");
    CHECK(r.send());
    CHECK(r.send());
    CHECK(kept.size() == 1);
    CHECK(writes == 1);
    r.clock.s = 5;
    r.record("a", "Started");
  }
  CHECK(kept.size() == 2);
  server.be_away(false);
  Recorder r(server, keeper);
  CHECK_FALSE(r.send());
  CHECK_FALSE(r.send());
  CHECK(server.heard() == Heard{"Created", "Started"});
  CHECK(kept.empty());
}
