#include "control/controllers/runtime_classes.h"

#include <doctest/doctest.h>

#include <future>
#include <vector>

#include "lib/json/yaml.h"

namespace skerry::controllers::runtime_classes_test {

api::WatchEvent event(api::EventType type, const std::string& yaml) {
  return {type, api::Object::from_json(*json::parse_yaml(yaml))};
}

// Hands the watch of each of two resources to the test.
struct WatchedServer : client::Client {
  std::promise<api::WatchHandler> classes, jobs;

  Result<api::Response> send(api::Request) override { return internal_error("the caches only watch"); }
  Result<std::unique_ptr<api::Watch>> watch(api::Request request, api::WatchHandler handler) override {
    (request.gvr == api::kJobs ? jobs : classes).set_value(std::move(handler));
    return std::make_unique<api::Watch>();
  }
};

struct KeyRecorder : client::Reconciler {
  std::vector<client::Key> keys;
  std::promise<void> ended;

  Result<client::Outcome> reconcile(const client::Key& key) override {
    if (key == "end") ended.set_value();
    else keys.push_back(key);
    return client::Outcome{};
  }
};

TEST_CASE("runtime classes: a new class enqueues the workloads that name a class, and no others") {
  SystemClock clock;
  Executor executor(2, clock);
  WatchedServer server;
  KeyRecorder recorder;
  client::Controller queue("test", recorder, executor);
  client::CacheSet caches(server, executor);
  retry_when_runtime_class_appears(caches, api::kJobs, queue);
  caches.start();

  const auto synced = event(api::EventType::kBookmark,
                            "{metadata: {resourceVersion: '3', annotations: {k8s.io/initial-events-end: 'true'}}}");
  const api::WatchHandler jobs = server.jobs.get_future().get(), classes = server.classes.get_future().get();
  jobs(std::vector{event(api::EventType::kAdded, "{metadata: {namespace: a, name: plain, resourceVersion: '1'}}"),
                   event(api::EventType::kAdded,
                         "{metadata: {namespace: a, name: scale, resourceVersion: '2'}, "
                         "spec: {template: {spec: {runtimeClassName: host}}}}"),
                   synced});
  classes(std::vector{synced});
  CHECK(queue.stats().queued == 0);
  classes(std::vector{event(api::EventType::kAdded, "{metadata: {name: host, resourceVersion: '4'}}")});

  queue.enqueue("end");
  queue.start();
  recorder.ended.get_future().wait();
  CHECK(recorder.keys == std::vector<client::Key>{"a/scale"});
  caches.stop();
}

}  // namespace skerry::controllers::runtime_classes_test
