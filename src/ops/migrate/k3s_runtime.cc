#include "ops/migrate/k3s_runtime.h"

#include <sys/socket.h>

#include <algorithm>
#include <filesystem>
#include <map>

#include "lib/base/duration.h"
#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "lib/base/url.h"
#include "lib/http/client.h"
#include "lib/os/files.h"
#include "lib/os/links.h"
#include "lib/os/mounts.h"
#include "lib/os/tools.h"
#include "lib/os/unix_socket.h"
#include "node/cri/protocol.h"
#include "node/plugins/grpc/client.h"
#include "node/runtime/archive.h"
#include "node/runtime/origins.h"
#include "ops/migrate/k3s_cleanup.h"
#include "ops/migrate/progress.h"

namespace skerry::migrate {
namespace {

namespace rpc = cri::rpc;
using grpc::field, grpc::kInt64, grpc::kListOf, grpc::kMapOf, grpc::kMessage, grpc::kString;

constexpr seconds kCriTimeout{30};

constexpr api::Field kRunningContainer[] = {field(1, "id", kString), field(2, "sandbox", kString),
                                            field(5, "imageRef", kString), field(8, "labels", kMapOf<kString>),
                                            field(9, "annotations", kMapOf<kString>)};
constexpr api::Field kRunningContainers[] = {field(1, "items", kListOf<kMessage<kRunningContainer>>)};
constexpr grpc::Method kListWithAnnotations{rpc::kListContainers.path, kMessage<rpc::kContainerQuery>,
                                            kMessage<kRunningContainers>};
constexpr api::Field kStopRequest[] = {field(1, "id", kString), field(2, "timeout", kInt64)};
constexpr grpc::Method kStopContainer{"/runtime.v1.RuntimeService/StopContainer", kMessage<kStopRequest>, grpc::kEmpty};
constexpr api::Field kExecRequest[] = {field(1, "id", kString), field(2, "command", kListOf<kString>),
                                       field(3, "timeout", kInt64)};
constexpr grpc::Method kExecSync{"/runtime.v1.RuntimeService/ExecSync", kMessage<kExecRequest>, grpc::kEmpty};

Result<Json> running_containers() {
  Json query;
  query["filter"]["state"]["value"] = 1;  // CONTAINER_RUNNING
  return json::list_of(TRY(grpc::call(kContainerdSocket, kListWithAnnotations, query, kCriTimeout)), "items");
}

Result<std::vector<std::string>> read_process_list(const std::string& path) {
  const std::string text = TRY(os::read_file(path));
  std::vector<std::string> items;
  for (const std::string_view item : split(text, '\0'))
    if (!item.empty()) items.emplace_back(item);
  return items;
}

Status copy_image(const Record& record, runtime::ImageStore& store, const Json& image) {
  const std::string id = json::str(image, "id"), archive = record.layout().data_dir + "/k3s-image.tar";
  const auto tags = json::strings(json::find(image, "tags")), digests = json::strings(json::find(image, "digests"));
  if (!store.find(id)) {
    const std::string name = !tags.empty() ? tags[0] : !digests.empty() ? digests[0] : id;
    Status copied = os::run_tool({"env", record.k3s_executable, "ctr", "--address", kContainerdSocket, "--namespace",
                                  "k8s.io", "images", "export", archive, name},
                                 std::chrono::hours(2));
    if (const auto imported = copied ? runtime::import_archive(store, archive) : copied.error(); !imported)
      copied = imported.error();
    (void)os::remove_file(archive);
    TRY(copied);
  }
  const std::string config = TRY(runtime::config_text(store, id));
  TRY(store.add(
      {.config = config,
       .open_layer = [](size_t) -> Result<runtime::ByteSource> { return internal_error("a layer is missing"); },
       .tags = tags,
       .digests = digests}));
  return {};
}

std::string hook_url(const Json& container, const Json& action) {
  std::string host = json::str(action, "host"), port = std::to_string(json::integer(action, "port"));
  const auto sandbox = grpc::call(kContainerdSocket, rpc::kPodSandboxStatus,
                                  json::object_of("id", json::str(container, "sandbox")), kCriTimeout);
  // A pod on the host's network has no address here.
  if (host.empty()) host = json::str(sandbox.value_or(Json()), {"status", "network", "ip"}, "127.0.0.1");
  const auto ports = json::parse_json(json::str(container, {"annotations", "io.kubernetes.container.ports"}));
  for (const Json& named : ports ? *ports : Json::array())
    if (!json::str(action, "port").empty() && json::str(named, "name") == json::str(action, "port"))
      port = std::to_string(json::integer(named, "containerPort"));
  const std::string path = json::str(action, "path");
  return to_lower(json::str(action, "scheme", "HTTP")) + "://" + url_host(host) + ":" + port +
         (path.starts_with('/') ? "" : "/") + path;
}

// As with the kubelet, a hook that fails does not prevent the stop.
void run_pre_stop_hook(const Json& container, seconds time_left) {
  const Json hook = json::parse_json(json::str(container, {"annotations", "io.kubernetes.container.preStopHandler"}))
                        .value_or(Json());
  if (hook.contains("exec"))
    (void)grpc::call(kContainerdSocket, kExecSync,
                     json::object_of("id", json::str(container, "id"), "command", json::find(hook, {"exec", "command"}),
                                     "timeout", time_left.count()),
                     time_left + kCriTimeout);
  if (hook.contains("httpGet")) {
    http::ClientRequest request{.url = hook_url(container, hook["httpGet"]), .timeout = time_left};
    for (const Json& header : json::list_of(hook["httpGet"], "httpHeaders"))
      request.headers.set(json::str(header, "name"), json::str(header, "value"));
    (void)http::Client({.tls = {.insecure = true}}).send(request);
  }
  sleep_for(std::min(time_left, seconds(json::integer(hook, {"sleep", "seconds"}))));
}

void stop_container(const Json& container, MonoTime pod_stop, MonoTime latest) {
  constexpr seconds kLeastGrace{2};
  const seconds grace = limited_seconds(
      parse_int(json::str(container, {"annotations", "io.kubernetes.pod.terminationGracePeriod"})).value_or(30));
  const MonoTime deadline = std::min(pod_stop + grace, latest);
  const auto time_left = [&] {
    return std::max(kLeastGrace, std::chrono::ceil<seconds>(deadline - SystemClock().mono()));
  };
  run_pre_stop_hook(container, time_left());
  (void)grpc::call(kContainerdSocket, kStopContainer,
                   json::object_of("id", json::str(container, "id"), "timeout", time_left().count()),
                   time_left() + kCriTimeout);
}

// Its sidecars stop after its other containers.
void stop_pod(const Record& record, const std::string& uid, const std::vector<Json>& containers, MonoTime latest) {
  const MonoTime start = SystemClock().mono();
  for (const bool sidecars : {false, true}) {
    std::vector<Thread> threads;
    for (const Json& container : containers) {
      const std::string name = uid + "/" + json::str(container, {"labels", "io.kubernetes.container.name"});
      if (sidecars == (std::ranges::count(record.sidecars, name) > 0))
        threads.emplace_back("stop-container", [&] { stop_container(container, start, latest); });
    }
  }
}

std::vector<std::string> network_volume_directories(const Record& record, const std::string& uid) {
  std::vector<std::string> directories;
  for (const char* plugin : {"csi", "nfs"})
    if (std::string path = os::real_path(record.kubelet_dir()) + "/pods/" + uid + "/volumes/kubernetes.io~" + plugin;
        os::exists(path))
      directories.push_back(std::move(path));
  return directories;
}

Status stop_pods(const Record& record, bool only_with_network_volumes) {
  std::map<std::string, std::vector<Json>> pods;
  for (const Json& container : TRY(running_containers()))
    pods[json::str(container, {"labels", "io.kubernetes.pod.uid"})].push_back(container);
  const MonoTime latest = SystemClock().mono() + seconds(record.timeout_s);
  std::vector<Thread> threads;
  for (const auto& pod : pods)
    if (!only_with_network_volumes || !network_volume_directories(record, pod.first).empty())
      threads.emplace_back("stop-pod", [&record, &pod, latest] { stop_pod(record, pod.first, pod.second, latest); });
  return {};
}

Status stop_all_pods(const Record& record) {
  TRY(stop_pods(record, false));
  const Json left = TRY(running_containers());
  if (left.empty()) return {};
  return internal_error("a container of pod " + json::str(left[0], {"labels", "io.kubernetes.pod.name"}) +
                        " did not stop");
}

Status copy_all_images(const Record& record) {
  const auto store =
      TRY(runtime::ImageStore::open(record.layout().data_dir + "/images", runtime::ImageStore::Role::kGuest));
  const Json images =
      json::list_of(TRY(grpc::call(kContainerdSocket, rpc::kListImages, Json::object(), kCriTimeout)), "items");
  const Json containers = TRY(running_containers());
  size_t number = 0;
  for (const Json& image : images) {
    std::vector<std::string> names = json::strings(json::find(image, "tags"));
    for (const std::string& digest : json::strings(json::find(image, "digests"))) names.push_back(digest);
    names.push_back(json::str(image, "id"));
    log_progress("Copying image " + std::to_string(++number) + " of " + std::to_string(images.size()) + ": " +
                 names[0]);
    const Status copied = copy_image(record, *store, image);
    if (copied) continue;
    const std::string fault = "cannot copy the image " + names[0] + ": " + copied.error().message;
    for (const Json& container : containers)
      if (std::ranges::count(names, json::str(container, "imageRef")) > 0 && !record.is_forced)
        return internal_error(fault + ". If Skerry can pull it, add --force");
    log_progress("Warning: " + fault);
  }
  return {};
}

// Starts containerd for the time of `work`, unless it runs.
Status with_containerd(const Record& record, Status (*work)(const Record&)) {
  if (is_containerd_running()) return work(record);
  if (record.containerd.size() < 3) return internal_error("the command of k3s's containerd is unknown");
  const pid_t containerd = TRY(os::spawn({.program = record.containerd[1],
                                          .argv = {record.containerd.begin() + 2, record.containerd.end()},
                                          .env = {record.containerd[0]}}));
  for (int i = 0; i < 600 && !running_containers(); ++i) sleep_for(milliseconds(100));
  Status done = work(record);
  os::end_process(containerd, seconds(10));
  (void)os::wait_for(containerd);
  return done;
}

// containerd exits with k3s, and may take a moment for that. A new one finds the containers again.
Status with_own_containerd(const Record& record, Status (*work)(const Record&)) {
  for (int i = 0; i < 50 && is_containerd_running(); ++i) sleep_for(milliseconds(100));
  return with_containerd(record, work);
}

}  // namespace

bool is_containerd_running() { return os::connect_unix(kContainerdSocket, SOCK_STREAM).has_value(); }

Result<std::vector<std::string>> describe_containerd() {
  const auto socket = os::connect_unix(kContainerdSocket, SOCK_STREAM);
  ucred peer{};
  socklen_t size = sizeof peer;
  if (!socket || ::getsockopt(socket->get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0)
    return Error(Reason::kInvalid, std::string("k3s's containerd does not answer at ") + kContainerdSocket);
  const std::string process = "/proc/" + std::to_string(peer.pid);
  std::error_code error;
  std::vector<std::string> command{"PATH=", std::filesystem::canonical(process + "/exe", error)};
  if (error) return errno_error("the executable of k3s's containerd", error.value());
  for (const std::string& variable : TRY(read_process_list(process + "/environ")))
    if (variable.starts_with("PATH=")) command[0] = variable;
  for (const std::string& argument : TRY(read_process_list(process + "/cmdline"))) command.push_back(argument);
  return command;
}

Result<std::vector<std::string>> usual_containerd(const std::string& k3s_dir) {
  const std::string bin = os::real_path(k3s_dir + "/data/current/bin"),
                    config = k3s_dir + "/agent/etc/containerd/config.toml";
  for (const std::string& path : {bin + "/containerd", config})
    if (!os::exists(path)) return Error(Reason::kInvalid, "k3s's containerd does not run, and " + path + " is missing");
  return std::vector<std::string>{"PATH=" + bin + ":/usr/sbin:/usr/bin:/sbin:/bin:" + bin + "/aux",
                                  bin + "/containerd",
                                  "containerd",
                                  "-c",
                                  config,
                                  "-a",
                                  kContainerdSocket,
                                  "--state",
                                  "/run/k3s/containerd",
                                  "--root",
                                  k3s_dir + "/agent/containerd"};
}

Status copy_images(const Record& record, bool k3s_has_server) {
  // After a reboot, k3s may still be starting it.
  for (int64_t i = 0; k3s_has_server && !running_containers() && i < std::max<int64_t>(record.timeout_s, 120); ++i)
    sleep_for(seconds(1));
  return k3s_has_server ? copy_all_images(record) : with_containerd(record, copy_all_images);
}

Status release_network_volumes(const Record& record) {
  const std::string kubelet = os::real_path(record.kubelet_dir());
  std::vector<std::string> directories;
  for (const std::string& uid : os::list_directory(kubelet + "/pods").value_or(std::vector<std::string>()))
    for (std::string& path : network_volume_directories(record, uid)) directories.push_back(std::move(path));
  if (directories.empty() || !has_k3s_pod_processes()) return {};
  log_progress("Stopping the pods that have network volumes");
  TRY(with_own_containerd(record, [](const Record& own) { return stop_pods(own, true); }));
  directories.push_back(kubelet + "/plugins");
  for (const std::string& directory : directories) (void)os::unmount_below(directory);
  return {};
}

Status stop_k3s_containers(const Record& record) { return with_own_containerd(record, stop_all_pods); }

}  // namespace skerry::migrate
