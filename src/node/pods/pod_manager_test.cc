#include "node/pods/pod_manager.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include "node/common/files.h"
#include "node/common/test_runtime.h"
#include "node/sync/test_server.h"

using namespace skerry;
using namespace skerry::agent;
using Mood = TestServer::Mood;

namespace {

// Containers that run as soon as they are started, until the test ends them.
class TestRuntime final : public UnusedRuntime {
 public:
  Result<runtime::SandboxInfo> run_sandbox(const runtime::SandboxConfig& config) override {
    std::lock_guard l(mutex_);
    sandboxes_.push_back(
        {.id = "s" + std::to_string(++last_), .config = config, .state = runtime::SandboxState::kReady});
    return sandboxes_.back();
  }
  Status set_sandbox_ips(const std::string&, const std::vector<std::string>&) override { return {}; }
  std::vector<runtime::SandboxInfo> list_sandboxes() override {
    std::lock_guard l(mutex_);
    return sandboxes_;
  }
  Result<std::string> create_container(const std::string& sandbox, const runtime::ContainerConfig& config) override {
    std::lock_guard l(mutex_);
    containers_.push_back({.id = "c" + std::to_string(++last_), .sandbox_id = sandbox, .config = config});
    return containers_.back().id;
  }
  Status start_container(const std::string& id, const std::function<void()>& hold) override {
    hold();
    std::lock_guard l(mutex_);
    for (auto& c : containers_)
      if (c.id == id) c.state = runtime::ContainerState::kRunning;
    return {};
  }
  std::vector<runtime::ContainerInfo> list_containers() override {
    std::lock_guard l(mutex_);
    return containers_;
  }
  std::vector<runtime::ContainerInfo> pod_containers(const std::string& uid) override {
    std::lock_guard l(mutex_);
    std::vector<runtime::ContainerInfo> found;
    for (auto& s : sandboxes_)
      for (auto& c : containers_)
        if (s.config.pod_uid == uid && c.sandbox_id == s.id) found.push_back(c);
    return found;
  }
  Result<std::optional<runtime::ImageInfo>> find_image(const std::string&) override {
    return std::optional(runtime::ImageInfo{.id = "sha256:1"});
  }
  // Of what pod and attempt, in order of the pods' names.
  std::set<std::string> running() {
    std::lock_guard l(mutex_);
    std::set<std::string> names;
    for (auto& c : containers_)
      for (auto& s : sandboxes_)
        if (c.sandbox_id == s.id && c.state == runtime::ContainerState::kRunning)
          names.insert(s.config.pod_name + "/" + std::to_string(c.config.attempt));
    return names;
  }

 private:
  Mutex mutex_;  // guards all below
  int last_ = 0;
  std::vector<runtime::SandboxInfo> sandboxes_;
  std::vector<runtime::ContainerInfo> containers_;
};

// On the host's network; with what every pod mounts, and a ConfigMap.
api::ObjectPtr pod(const std::string& name, bool with_token = true) {
  Json sources = Json::array({{{"configMap", {{"name", "settings"}}}}});
  if (with_token) sources.push_back({{"serviceAccountToken", {{"path", "token"}, {"expirationSeconds", 3607}}}});
  return test_object(
      "Pod", "default", name,
      {{"nodeName", "node-1"},
       {"hostNetwork", true},
       {"serviceAccountName", "default"},
       {"volumes", Json::array({{{"name", "access"}, {"projected", {{"sources", sources}}}}})},
       {"containers", Json::array({{{"name", "c"},
                                    {"image", "i:1"},
                                    {"volumeMounts", Json::array({{{"name", "access"}, {"mountPath", "/a"}}})}}})}});
}

// One life of a node, from boot to power cut.
struct Life : TestLife {
  Life(const TestFolder& f, TestServer& uplink, const std::function<void(Life&)>& before_mirror = {})
      : TestLife(f, uplink), folder(f) {
    tokens.on_change([this](const std::string& uid) { pods.refresh_volumes(uid); });
    pods.start();
    outbox.start();
    tokens.start();
    if (before_mirror) before_mirror(*this);
    REQUIRE(mirror->start());
  }
  ~Life() {
    server.hang_up();
    pods.stop();
    devices.stop();
    outbox.stop();
    tokens.stop();
    events.stop();
    end();
    (void)unmount_below(folder.path + "/pods");
  }
  std::string token_of(const std::string& pod) const {
    return read_file(folder.path + "/pods/uid-" + pod + "/memory/access/token").value_or("none");
  }
  const TestFolder& folder;
  AgentOptions options{.node_name = "node-1", .data_dir = folder.path, .log_dir = folder.path + "/log"};
  TestRuntime runtime;
  Outbox outbox{server, *mirror, state, uplink_work};
  client::EventRecorder events{server, uplink_work, "kubelet", "node-1"};
  Tokens tokens{server, *mirror, state, uplink_work};
  Volumes volumes{folder.path + "/pods", tokens, clock};
  Executor tasks{2, clock, "tasks"}, pulls{2, clock, "pulls"};
  Plugins plugins{folder.path + "/kubelet", clock};
  Devices devices{{"node-1", *mirror, state, plugins, server, uplink_work, [](const std::string&) {}, [](Json) {}}};
  PodManager pods{{.options = options,
                   .runtime = runtime,
                   .mirror = *mirror,
                   .outbox = outbox,
                   .events = events,
                   .plugins = plugins,
                   .devices = devices,
                   .volumes = volumes,
                   .tasks = tasks,
                   .pulls = pulls,
                   .workers = disk_work,
                   .clock = clock,
                   .uplink = server,
                   .uplink_work = uplink_work},
                  NodeRoom{.memory_bytes = 500}};
};

bool can_mount() {
  if (geteuid() == 0) return true;
  MESSAGE("skipped: pods' volumes need root");
  return false;
}

TestServer& with_pods(TestServer& server, std::vector<api::ObjectPtr> pods) {
  server.objects = {{api::kNamespaces, {test_object("Namespace", "", "kube-system")}},
                    {api::kServices, {test_object("Service", "default", "kubernetes", Json::object())}},
                    {api::kConfigMaps, {test_object("ConfigMap", "default", "settings")}},
                    {api::kPods, std::move(pods)}};
  return server;
}

}  // namespace

TEST_CASE("pod manager: those of the mirror run again while the server never answers a word") {
  if (!can_mount()) return;
  TestFolder folder;
  TestServer server;
  std::vector<api::ObjectPtr> pods;
  std::set<std::string> first;
  for (int i = 0; i < 10; ++i) {
    const std::string name = "p" + std::to_string(i);
    pods.push_back(pod(name));
    first.insert(name + "/0");
  }
  {
    Life life(folder, with_pods(server, pods));
    CHECK(eventually([&] { return life.runtime.running() == first; }));
    CHECK(life.token_of("p3") == "token of p3");
    const auto told = [&] {
      const auto heard = server.heard();
      return std::count(heard.begin(), heard.end(), "patch pods/status p3") > 0;
    };
    CHECK(eventually(told));
    server.be(Mood::kRefuses);
  }
  server.be(Mood::kSilent);
  const size_t answered = server.requests().size();
  Life life(folder, server);
  CHECK(eventually([&] { return life.runtime.running().size() == 10; }));
  CHECK(life.token_of("p3") == "token of p3");
  CHECK(server.requests().size() == answered);
}

TEST_CASE("pod manager: one that waits for its first token holds up no other, and starts when it comes") {
  if (!can_mount()) return;
  TestFolder folder;
  TestServer server;
  std::atomic<bool> away = true;
  server.objection = [&](const api::Request& r) {
    return away && r.subresource == "token" ? std::optional(Error(Reason::kTimeout, "no answer")) : std::nullopt;
  };
  Life life(folder, with_pods(server, {pod("eager"), pod("modest", false)}));
  CHECK(eventually([&] { return life.runtime.running() == std::set<std::string>{"modest/0"}; }));
  away = false;
  server.be(Mood::kAnswers);
  CHECK(eventually([&] { return life.runtime.running() == std::set<std::string>{"eager/0", "modest/0"}; }));
}

TEST_CASE("pod manager: a resize is not granted before the agent knows all pods of the node") {
  if (!can_mount()) return;
  const auto sized = [](const std::string& name, const char* wanted, const char* has) {
    Json object = pod(name, false)->json();
    object["metadata"]["generation"] = 2;
    object["spec"]["containers"][0]["resources"]["requests"]["memory"] = wanted;
    object["status"]["phase"] = "Running";
    object["status"]["containerStatuses"][0] = {{"name", "c"}, {"resources", {{"requests", {{"memory", has}}}}}};
    return api::Object::from_json(object);
  };
  const auto allocated = [](Life& life) {
    for (const Json& one : life.pods.list())
      for (const Json& container : json::list_of(json::find(one, "status"), "containerStatuses"))
        if (json::str(one, {"metadata", "name"}) == "a") return json::str(container, {"allocatedResources", "memory"});
    return std::string();
  };
  TestFolder folder;
  TestServer server;
  // The mirror tells of the second pod only when the first has had its pass.
  Life life(folder, with_pods(server, {sized("a", "250", "100"), sized("b", "300", "300")}), [&](Life& starting) {
    starting.mirror->source(api::kPods).add_handler([&](const api::ObjectPtr&, const api::ObjectPtr&) {
      (void)eventually([&] { return !allocated(starting).empty(); });
    });
  });
  REQUIRE(eventually([&] { return life.pods.count() == 2; }));
  CHECK(allocated(life) == "100");
}
