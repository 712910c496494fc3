#include "node/sync/mirror_guard.h"

#include <doctest/doctest.h>

#include <vector>

#include "kube/api/epoch_check.h"

using namespace skerry;
using namespace skerry::agent;

namespace {

api::ObjectPtr plain(const char* kind, const std::string& name, const std::string& uid, int64_t revision,
                     Json annotations = Json::object()) {
  return api::Object::from_json({{"apiVersion", "v1"},
                                 {"kind", kind},
                                 {"metadata",
                                  {{"name", name},
                                   {"uid", uid},
                                   {"resourceVersion", std::to_string(revision)},
                                   {"annotations", std::move(annotations)}}}});
}

// A server that may be swapped for another one.
struct Swapped : client::Client {
  std::string cluster = "A";
  int64_t revision = 100;
  int64_t lag = 0;  // of lists that name no revision
  std::string accepts;
  Json epoch_answer = Json::object();
  int questions = 0;
  api::WatchHandler to_watcher;

  Result<api::Response> send(api::Request r) override {
    api::Response answer;
    if (r.verb == api::Verb::kList) {
      auto list = std::make_shared<api::List>();
      list->revision = r.options.resource_version.empty() ? revision - lag : revision;
      if (r.gvr == api::kNamespaces)
        ++questions, list->items.push_back(plain("Namespace", "kube-system", cluster, 3, epoch_answer));
      answer.list = list;
    } else {
      answer.object = plain("Node", "n", "u", 5, {{kAcceptAnnotation, accepts}});
    }
    return answer;
  }
  Result<std::unique_ptr<api::Watch>> watch(api::Request, api::WatchHandler handler) override {
    to_watcher = handler;
    const api::WatchEvent first{api::EventType::kAdded, plain("Pod", "p", "u", revision)};
    handler({&first, 1});  // some come before the call returns
    return std::make_unique<api::Watch>();
  }
};

struct GuardedMirror {
  Swapped server;
  SystemClock clock;
  Acquaintance saved;
  Estrangement told;
  MirrorGuard guard;
  explicit GuardedMirror(Acquaintance known)
      : guard({.uplink = server,
               .clock = clock,
               .node_name = "n",
               .known = std::move(known),
               .save = [this](const Acquaintance& a) { saved = a; },
               .tell = [this](const Estrangement& e) { told = e; }}) {}

  // How many events of a watch arrive; -1: it was refused.
  int watch(bool from_start) {
    api::Request r;
    r.verb = api::Verb::kWatch;
    r.gvr = api::kPods;
    r.options.send_initial_events = from_start;
    if (!from_start) r.options.resource_version = "90";
    int events = 0;
    auto running = guard.watch(r, [&](std::span<const api::WatchEvent> e) { events += static_cast<int>(e.size()); });
    if (!running) return -1 - events;
    const api::WatchEvent next{api::EventType::kAdded, plain("Pod", "q", "u", ++server.revision)};
    server.to_watcher({&next, 1});
    return events;
  }
};

}  // namespace

TEST_CASE("mirror guard: another identity or an older revision is not the server that is known") {
  CHECK(compare({}, {"A", 1}) == Likeness::kSame);
  CHECK(compare({"A", 5}, {"A", 5}) == Likeness::kSame);
  CHECK(compare({"A", 5}, {"A", 4}) == Likeness::kOlderState);
  CHECK(compare({"A", 5}, {"B", 9}) == Likeness::kOtherCluster);
  CHECK(acceptance({"A", 5}, {"B", 9}) == "B");
  CHECK(acceptance({"A", 5}, {"A", 4}) == "A@5");
}

TEST_CASE("mirror guard: the first server is learned, and its events pass") {
  GuardedMirror g{{}};
  CHECK(g.watch(true) == 2);
  CHECK(g.saved.cluster == "A");
  CHECK(g.server.questions == 1);
  // What goes on where it was asks nothing, unless something failed.
  CHECK(g.watch(false) == 2);
  CHECK(g.server.questions == 1);
  g.guard.save();
  CHECK(g.saved.revision == 102);
}

TEST_CASE("mirror guard: nothing of another cluster is heard until the node's annotation names it") {
  GuardedMirror g{{"A", 50}};
  CHECK(g.watch(true) == 2);
  g.server.cluster = "B";
  CHECK(g.watch(true) == -1);
  CHECK(g.told.why == Likeness::kOtherCluster);
  CHECK(g.told.message.find("kubectl annotate --overwrite node n skerry.io/accept-cluster=B") != std::string::npos);
  CHECK_FALSE(g.guard.list(api::kPods));
  CHECK(g.watch(false) == -1);
  CHECK(g.saved.cluster != "B");
  g.server.accepts = "B";
  CHECK(g.watch(true) == 2);
  CHECK(g.told.why == Likeness::kSame);
  CHECK(g.saved.cluster == "B");
  CHECK(g.guard.list(api::kPods));
}

TEST_CASE("mirror guard: a server that has gone back is not heard; accepting it holds for this once") {
  GuardedMirror g{{"A", 50}};
  g.server.accepts = "A";
  CHECK(g.watch(true) == 2);  // revision 101 now
  g.server.revision = 60;
  CHECK(g.watch(true) == -1);
  CHECK(g.told.why == Likeness::kOlderState);
  g.server.accepts = "A@101";
  CHECK(g.watch(true) == 2);
  g.server.revision = 40;
  CHECK(g.watch(true) == -1);
}

TEST_CASE("mirror guard: a server whose lists are a moment behind its watches is not an older one") {
  GuardedMirror g{{"A", 100}};
  g.server.lag = 1;
  CHECK(g.watch(true) == 2);
  CHECK(g.told.why == Likeness::kSame);
}

TEST_CASE("mirror guard: a loss is found after a broken watch, outlasts a restart, and its acceptance causes a list") {
  GuardedMirror g{{"A", 50, "7.0.50"}};
  g.server.epoch_answer = {{api::epoch_check::kEpoch, "7.0.100"}};
  CHECK(g.watch(true) == 2);
  const std::span<const api::WatchEvent> end;
  api::Request request;
  const auto running = g.guard.watch(request, [](auto) {});
  g.server.to_watcher(end);
  g.server.epoch_answer[api::epoch_check::kLacksWrites] = "true";
  CHECK(g.watch(false) == -1);

  GuardedMirror restarted{g.saved};  // Its server is of a version without epochs.
  restarted.server.revision = 500;
  CHECK(restarted.watch(true) == -1);
  restarted.server.accepts = "A@101";
  request.options.resource_version = "101";
  const auto resumed = restarted.guard.watch(request, [](auto) {});
  CHECK((!resumed && resumed.error().is(Reason::kExpired)));
  CHECK(restarted.watch(true) == 2);
  CHECK(restarted.watch(false) == 2);
  CHECK(restarted.saved.lacking_epoch.empty());
}
