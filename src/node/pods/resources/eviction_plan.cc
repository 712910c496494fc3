#include "node/pods/resources/eviction_plan.h"

#include <tuple>

#include "kube/api/pod_resize.h"
#include "kube/api/toleration.h"
#include "lib/base/strings.h"
#include "node/common/qos.h"

namespace skerry::agent {
namespace {

// Where something else fills the disk, Kubernetes evicts every pod, for nothing. Here one has to hold this part of
// what is to be free.
constexpr int64_t kPartWorthEvicting = 20;

std::string binary_amount(int64_t n) { return api::Quantity::units(n, api::Quantity::Format::kBinarySi).to_string(); }

api::Quantity size_limit_on_disk(const Json& volume) {
  if (!json::str(volume, {"emptyDir", "medium"}).empty()) return {};  // a tmpfs holds no more than its size
  return api::Quantity::from_json(json::find(volume, {"emptyDir", "sizeLimit"}));
}

}  // namespace

bool may_resume(const Json& pod, bool is_running) {
  return json::str(pod, {"spec", "restartPolicy"}) != "Never" || !is_running;
}

const char* resource_name(Scarce what) {
  constexpr const char* kNames[] = {"memory", "ephemeral-storage", "inodes", "pids"};
  return kNames[static_cast<int>(what)];
}

const Consumer* choose_to_evict(const std::vector<Consumer>& pods, const Shortage& shortage) {
  const bool on_disk = shortage.what == Scarce::kDisk || shortage.what == Scarce::kInodes;
  const auto rank = [&](const Consumer& c) {
    const bool fills = c.fresh > shortage.level / 2;
    return std::tuple(!c.ended, c.use <= c.request, fills ? -c.fresh : 0, c.priority, c.request - c.use);
  };
  const Consumer* first = nullptr;
  for (const Consumer& pod : pods) {
    if (on_disk ? pod.use <= shortage.level / kPartWorthEvicting : pod.ended) continue;
    // While the disk is not yet in danger, nobody goes for what an image or the host has taken.
    if (on_disk && shortage.hard && !pod.ended && shortage.available > shortage.level / 10 &&
        pod.fresh < shortage.level - shortage.available)
      continue;
    if (!first || rank(pod) < rank(*first)) first = &pod;
  }
  return first;
}

std::string eviction_message(const Json& pod, const Shortage& shortage, const std::map<std::string, int64_t>& use) {
  const std::string resource = resource_name(shortage.what);
  const bool in_bytes = shortage.what == Scarce::kMemory || shortage.what == Scarce::kDisk;
  const auto amount = [&](int64_t n) { return in_bytes ? binary_amount(n) : std::to_string(n); };
  std::string message = "The node was low on resource: " + resource +
                        ". Threshold quantity: " + amount(shortage.level) +
                        ", available: " + amount(shortage.available) + ". ";
  for (const auto& [name, used] : use) {
    const auto request =
        api::Quantity::from_json(json::find(find_container(pod, name), {"resources", "requests", resource}));
    if (in_bytes && used > request.value())
      message += "Container " + name + " was using " + amount(used) + ", request is " + request.to_string() +
                 ", has larger consumption of " + resource + ". ";
  }
  return message;
}

bool has_storage_limits(const Json& pod) {
  for (const Json& volume : json::list_of(json::find(pod, "spec"), "volumes"))
    if (!size_limit_on_disk(volume).is_zero()) return true;
  return api::pod_limits(pod).contains("ephemeral-storage");
}

std::optional<std::string> beyond_storage_limits(const Json& pod, PodDiskUse use) {
  const auto beyond = [](const DiskUse& used, const api::Quantity& limit) {
    return !limit.is_zero() && used.bytes > limit.value();
  };
  for (const Json& volume : json::list_of(json::find(pod, "spec"), "volumes")) {
    const std::string name = json::str(volume, "name");
    if (const auto limit = size_limit_on_disk(volume); beyond(use.volumes[name], limit))
      return "Usage of EmptyDir volume " + in_quotes(name) + " exceeds the limit " + in_quotes(limit.to_string()) +
             ". ";
  }
  if (const auto limit = api::pod_limits(pod)["ephemeral-storage"]; beyond(use.total, limit))
    return "Pod ephemeral local storage usage exceeds the total limit of containers " + limit.to_string() + ". ";
  for (const auto& [name, used] : use.containers) {
    const auto limit =
        api::Quantity::from_json(json::find(find_container(pod, name), {"resources", "limits", "ephemeral-storage"}));
    if (beyond(used.rootfs + used.logs, limit))
      return "Container " + name + " exceeded its local ephemeral storage limit " + in_quotes(limit.to_string()) + ". ";
  }
  return std::nullopt;
}

std::optional<PodFailure> refuse_under_pressure(const Json& pod, const NodePressure& pressure) {
  if (pressure == NodePressure{} || is_critical(pod)) return std::nullopt;
  if (pressure == NodePressure{.memory = true}) {
    const Json taint = {{"key", "node.kubernetes.io/memory-pressure"}, {"effect", "NoSchedule"}};
    if (api::pod_qos_class(pod) != "BestEffort" || api::any_tolerates(json::find(pod, {"spec", "tolerations"}), taint))
      return std::nullopt;
  }
  std::vector<std::string> conditions;
  if (pressure.memory) conditions.push_back("MemoryPressure");
  if (pressure.disk) conditions.push_back("DiskPressure");
  if (pressure.pids) conditions.push_back("PIDPressure");
  return PodFailure{"Evicted", "Pod was rejected: The node had condition: [" + join(conditions, " ") + "]. "};
}

}  // namespace skerry::agent
