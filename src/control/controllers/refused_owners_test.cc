#include "control/controllers/refused_owners.h"

#include <doctest/doctest.h>

#include <future>
#include <vector>

#include "lib/json/yaml.h"

namespace skerry::controllers::refused_owners_test {

api::WatchEvent event(api::EventType type, const std::string& yaml) {
  return {type, api::Object::from_json(*json::parse_yaml(yaml))};
}

// Hands the watch of one resource to the test.
struct WatchedServer : client::Client {
  api::Gvr watched;
  std::promise<api::WatchHandler> handler;

  Result<api::Response> send(api::Request) override { return internal_error("the caches only watch"); }
  Result<std::unique_ptr<api::Watch>> watch(api::Request request, api::WatchHandler events) override {
    if (request.gvr == watched) handler.set_value(std::move(events));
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

std::vector<client::Key> retried_after(const api::Gvr& gvr, const std::string& metadata) {
  SystemClock clock;
  Executor executor(2, clock);
  WatchedServer server;
  server.watched = gvr;
  KeyRecorder recorder;
  client::Controller queue("test", recorder, executor);
  client::CacheSet caches(server, executor);
  RefusedOwners refused(caches, queue);
  caches.start();
  const api::WatchHandler send = server.handler.get_future().get();
  send(std::vector{event(api::EventType::kBookmark,
                         "{metadata: {resourceVersion: '1', annotations: {k8s.io/initial-events-end: 'true'}}}")});

  for (const char* owner : {"a/refused", "a/admitted", "a/deleted", "ab/elsewhere"})
    refused.note(owner, Error(Reason::kForbidden, "pods \"p\" is forbidden: exceeded quota: q"));
  refused.note("a/no-account", Error(Reason::kForbidden, "error looking up service account a/s"));
  refused.note("a/privileged", Error(Reason::kForbidden, "violates PodSecurity \"baseline:latest\""));
  refused.note("a/no-class", Error(Reason::kForbidden, "no PriorityClass with name high was found"));
  refused.note("a/admitted", {});
  refused.forget("a/deleted");
  refused.note("a/invalid", Error(Reason::kInvalid, "no image"));
  send(std::vector{event(api::EventType::kAdded, "{metadata: {resourceVersion: '2', " + metadata + "}}")});

  queue.enqueue("end");
  queue.start();
  recorder.ended.get_future().wait();
  caches.stop();
  return recorder.keys;
}

TEST_CASE("refused owners: a change of a quota, an account or the namespace enqueues those that it has refused") {
  using Keys = std::vector<client::Key>;
  CHECK(retried_after(api::kResourceQuotas, "namespace: a, name: q") == Keys{"a/refused"});
  CHECK(retried_after(api::kServiceAccounts, "namespace: a, name: s") == Keys{"a/no-account"});
  CHECK(retried_after(api::kNamespaces, "name: a") == Keys{"a/privileged"});
}

}  // namespace skerry::controllers::refused_owners_test
