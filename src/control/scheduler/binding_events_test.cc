#include "control/scheduler/binding_events.h"

#include <doctest/doctest.h>

#include <latch>
#include <set>

using namespace skerry;
using namespace skerry::scheduler;

namespace {

struct EventSink final : client::Client {
  Result<api::Response> send(api::Request request) override {
    if (failures-- > 0) return Error(Reason::kServiceUnavailable, "away");
    messages.lock()->insert(json::str(request.body, "message"));
    missing.count_down();
    api::Response response;
    response.object = api::Object::from_json(request.body);
    return response;
  }
  Result<std::unique_ptr<api::Watch>> watch(api::Request, api::WatchHandler) override {
    return internal_error("unused");
  }

  static constexpr size_t kPods = 2000;  // more than a recorder holds
  std::atomic<int> failures{1};
  Guarded<std::set<std::string>> messages;
  std::latch missing{kPods};
};

}  // namespace

TEST_CASE("binding events: none is dropped when the writers fall behind or a write fails") {
  const SystemClock clock;
  EventSink sink;
  std::latch busy(1);
  Executor executor(1, clock);
  executor.post([&] { busy.wait(); });
  std::map<std::string, client::EventRecorder> recorders;
  recorders.try_emplace("s", sink, executor, "s");
  BindingEvents events(sink, executor, recorders);
  for (size_t i = 0; i < EventSink::kPods; ++i)
    events.record("s", *api::Object::from_json({{"metadata", {{"namespace", "n"}, {"name", std::to_string(i)}}}}),
                  "box");
  CHECK(sink.messages.lock()->size() == EventSink::kPods - BindingEvents::kMostWaiting - 1);
  busy.count_down();
  sink.missing.wait();
  CHECK(sink.messages.lock()->size() == EventSink::kPods);
  CHECK(sink.messages.lock()->contains("Successfully assigned n/0 to box"));
}
