#include "node/devices/pod_resources.h"

#include "kube/api/pod.h"
#include "lib/base/log.h"
#include "node/common/files.h"

namespace skerry::agent {
namespace {
namespace lister {

using grpc::field, grpc::kEmpty, grpc::kListOf, grpc::kMessage, grpc::kString;

constexpr api::Field kDevices[] = {field(1, "resource", kString), field(2, "ids", kListOf<kString>)};
constexpr api::Field kCdiDevice[] = {field(1, "name", kString)};
constexpr api::Field kClaimDevice[] = {field(1, "cdi", kListOf<kMessage<kCdiDevice>>), field(2, "driver", kString),
                                       field(3, "pool", kString), field(4, "device", kString)};
constexpr api::Field kClaim[] = {field(2, "name", kString), field(3, "namespace", kString),
                                 field(4, "devices", kListOf<kMessage<kClaimDevice>>)};
constexpr api::Field kContainer[] = {field(1, "name", kString), field(2, "devices", kListOf<kMessage<kDevices>>),
                                     field(5, "claims", kListOf<kMessage<kClaim>>)};
constexpr api::Field kPod[] = {field(1, "name", kString), field(2, "namespace", kString),
                               field(3, "containers", kListOf<kMessage<kContainer>>)};
constexpr api::Field kPods[] = {field(1, "pods", kListOf<kMessage<kPod>>)};
constexpr api::Field kOnePod[] = {field(1, "pod", kMessage<kPod>)};
constexpr api::Field kAllocatable[] = {field(1, "devices", kListOf<kMessage<kDevices>>)};

constexpr grpc::Method kList{"/v1.PodResourcesLister/List", kEmpty, kMessage<kPods>};
constexpr grpc::Method kAlphaList{"/v1alpha1.PodResourcesLister/List", kEmpty, kMessage<kPods>};
constexpr grpc::Method kGet{"/v1.PodResourcesLister/Get", kMessage<kPod>, kMessage<kOnePod>};
constexpr grpc::Method kGetAllocatable{"/v1.PodResourcesLister/GetAllocatableResources", kEmpty,
                                       kMessage<kAllocatable>};

}  // namespace lister
}  // namespace

PodResources::PodResources(os::HostWatch& host, Plugins& plugins, const Devices& devices,
                           std::function<std::vector<Json>()> pods)
    : devices_(devices), pods_(std::move(pods)) {
  plugins.on_open([this, &host, directory = plugins.directory() + "/pod-resources"] {
    if (const Status listens = listen(host, directory); !listens)
      LOG_WARN("devices", "cannot serve the PodResources API: " << listens.error().message);
  });
}

Status PodResources::listen(os::HostWatch& host, const std::string& directory) {
  TRY(make_directories(directory, 0750));
  const auto all = [this](const Json&) { return Json{{"pods", list()}}; };
  const auto allocatable = [this](const Json&) { return Json{{"devices", devices_.allocatable()}}; };
  return server_.listen(host, directory + "/kubelet.sock",
                        {{lister::kList, all},
                         {lister::kAlphaList, all},
                         {lister::kGet, std::bind_front(&PodResources::get, this)},
                         {lister::kGetAllocatable, allocatable}});
}

Json PodResources::list() const {
  Json all = Json::array();
  for (const Json& pod : pods_()) {
    if (api::is_pod_terminal(pod)) continue;
    Json& entry = all.emplace_back();
    for (const char* key : {"name", "namespace"}) entry[key] = json::str(pod, {"metadata", key});
    for (const Json& container : json::list_of(json::find(pod, "spec"), "initContainers"))
      if (json::str(container, "restartPolicy") == "Always")
        entry["containers"].push_back(devices_.assigned(pod, container));
    for (const Json& container : json::list_of(json::find(pod, "spec"), "containers"))
      entry["containers"].push_back(devices_.assigned(pod, container));
  }
  return all;
}

Result<Json> PodResources::get(const Json& request) const {
  const std::string name = json::str(request, "name"), ns = json::str(request, "namespace");
  for (const Json& pod : list())
    if (pod["name"] == name && pod["namespace"] == ns) return Json{{"pod", pod}};
  return Error(Reason::kNotFound, "pod " + name + " in namespace " + ns + " not found");
}

}  // namespace skerry::agent
