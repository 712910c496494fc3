// For this folder's tests: the server as a node meets it, and what the agent's parts stand on.
#pragma once

#include <stdlib.h>

#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "kube/client/client.h"
#include "kube/client/server_away.h"
#include "lib/base/clock.h"
#include "lib/base/executor.h"
#include "lib/base/thread.h"
#include "node/sync/mirror.h"
#include "node/sync/mirror_store.h"
#include "node/sync/node_state.h"

namespace skerry::agent {

// False if it does not come true within half a minute.
inline bool eventually(const std::function<bool()>& condition) {
  for (int i = 0; i < 30000 && !condition(); ++i) std::this_thread::sleep_for(milliseconds(1));
  return condition();
}

struct TestFolder {
  const std::string path = [] {
    char name[] = "/tmp/skerry-agent-XXXXXX";
    return std::string(mkdtemp(name));
  }();
  ~TestFolder() { std::filesystem::remove_all(path); }
};

inline api::ObjectPtr test_object(const char* kind, const std::string& ns, const std::string& name, Json spec = {},
                                  int revision = 7) {
  Json o = {
      {"apiVersion", "v1"},
      {"kind", kind},
      {"metadata",
       {{"namespace", ns}, {"name", name}, {"uid", "uid-" + name}, {"resourceVersion", std::to_string(revision)}}}};
  if (!spec.is_null()) o["spec"] = std::move(spec);
  return api::Object::from_json(o);
}

// Shows `objects` in lists and watches, and takes every write.
class TestServer final : public client::Client {
 public:
  enum class Mood {
    kAnswers,
    kRefuses,  // nobody listens there
    kSilent    // the link drops every packet: whoever asks waits, until the mood changes
  };
  // Both before anybody asks, or between two lives of a node.
  std::map<api::Gvr, std::vector<api::ObjectPtr>> objects;
  std::function<std::optional<Error>(const api::Request&)> objection;  // to single requests

  void be(Mood mood) {
    {
      std::lock_guard l(mutex_);
      mood_ = mood;
      changed_.notify_all();
    }
    if (mood == Mood::kAnswers) listeners_.tell();
  }
  // Who waits waits no more.
  void hang_up() {
    std::lock_guard l(mutex_);
    if (mood_ == Mood::kSilent) mood_ = Mood::kRefuses;
    changed_.notify_all();
  }
  // All that it has answered but lists, as "<verb> <resource>[/<subresource>] <name>".
  std::vector<std::string> heard() const {
    std::lock_guard l(mutex_);
    std::vector<std::string> all;
    for (auto& r : requests_)
      all.push_back(std::string(api::verb_name(r.verb)) + " " + r.gvr.resource +
                    (r.subresource.empty() ? "" : "/" + r.subresource) + " " +
                    (r.name.empty() ? json::str(r.body, {"metadata", "name"}) : r.name));
    return all;
  }
  std::vector<api::Request> requests() const {
    std::lock_guard l(mutex_);
    return requests_;
  }

  Result<api::Response> send(api::Request r) override {
    TRY(reach());
    if (objection)
      if (auto error = objection(r)) return *error;
    api::Response answer;
    if (r.verb == api::Verb::kList) {
      auto list = std::make_shared<api::List>();
      list->revision = 9;
      list->items = find(r);
      answer.list = list;
      return answer;
    }
    Json object = r.body.is_object() ? r.body : Json::object();
    if (r.subresource == "token") {
      object["spec"]["expirationSeconds"] = 3600;
      object["status"] = {{"token", "token of " + json::str(r.body, {"spec", "boundObjectRef", "name"})},
                          {"expirationTimestamp", format_rfc3339(SystemClock().now() + std::chrono::hours(1))}};
    }
    object["metadata"]["resourceVersion"] = "10";
    answer.object = api::Object::from_json(object);
    std::lock_guard l(mutex_);
    requests_.push_back(std::move(r));
    return answer;
  }
  Result<std::unique_ptr<api::Watch>> watch(api::Request r, api::WatchHandler handler) override {
    TRY(reach());
    std::vector<api::WatchEvent> events;
    for (auto& o : find(r)) events.push_back({api::EventType::kAdded, o});
    events.push_back(
        {api::EventType::kBookmark,
         api::Object::from_json(
             {{"metadata", {{"resourceVersion", "9"}, {"annotations", {{"k8s.io/initial-events-end", "true"}}}}}})});
    handler(events);
    return std::make_unique<api::Watch>();
  }
  void on_return(std::weak_ptr<const std::function<void()>> heard) override { listeners_.add(std::move(heard)); }

 private:
  Status reach() {
    std::unique_lock l(mutex_);
    changed_.wait(l, [&] { return mood_ != Mood::kSilent; });
    if (mood_ == Mood::kRefuses) return Error(Reason::kServiceUnavailable, "no route to host");
    return {};
  }
  std::vector<api::ObjectPtr> find(const api::Request& r) const {
    std::vector<api::ObjectPtr> found;
    const std::string by_name = "metadata.name=", &wanted = r.options.field_selector;
    if (auto it = objects.find(r.gvr); it != objects.end())
      for (auto& o : it->second)
        if (!wanted.starts_with(by_name) || wanted == by_name + o->meta().name) found.push_back(o);
    return found;
  }

  client::ReturnListeners listeners_;
  mutable Mutex mutex_;  // guards all below
  ConditionVariable changed_;
  Mood mood_ = Mood::kAnswers;
  std::vector<api::Request> requests_;
};

// The ground of one life of an agent: its executors and the mirror of its folder, which a test may start.
struct TestLife {
  TestLife(const TestFolder& folder, TestServer& uplink, Mirror::ReferencesOf references_of = agent::references_of)
      : server(uplink),
        store(*MirrorStore::open(folder.path + "/mirror.db", disk_work)),
        mirror(std::make_unique<Mirror>(*store, state, "node-1", uplink, uplink_work, references_of)) {}
  ~TestLife() { end(); }
  void end() {
    server.hang_up();
    mirror->stop();
    disk_work.stop();
    uplink_work.stop();
  }
  TestServer& server;
  SystemClock clock;
  Executor uplink_work{4, clock}, disk_work{4, clock};
  std::unique_ptr<MirrorStore> store;
  NodeState state{*store};
  std::unique_ptr<Mirror> mirror;
};

}  // namespace skerry::agent
