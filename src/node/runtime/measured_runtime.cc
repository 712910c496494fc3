#include "node/runtime/measured_runtime.h"

#include <algorithm>
#include <array>

#include "node/runtime/pace.h"

namespace skerry::runtime {
namespace {

constexpr auto kOperationBuckets = [] {
  std::array<double, 14> bounds{0.005};
  for (size_t i = 1; i < bounds.size(); ++i) bounds[i] = bounds[i - 1] * 2.5;
  return bounds;
}();

constexpr MetricSpec kOperationCount{"kubelet_runtime_operations_total", "Operations of the container runtime.",
                                     "operation_type"};
constexpr MetricSpec kOperationErrors{"kubelet_runtime_operations_errors_total",
                                      "Operations of the container runtime that failed.", "operation_type"};
constexpr MetricSpec kOperationDuration{"kubelet_runtime_operations_duration_seconds",
                                        "Duration of operations of the container runtime.", "operation_type",
                                        kOperationBuckets};
constexpr MetricSpec kStartedPods{"kubelet_started_pods_total", "Attempts to create a sandbox."};
constexpr MetricSpec kStartedPodErrors{"kubelet_started_pods_errors_total", "Failed attempts to create a sandbox."};
constexpr MetricSpec kStartedUserNamespacePods{"kubelet_started_user_namespaced_pods_total",
                                               "Attempts to create a sandbox with a user namespace."};
constexpr MetricSpec kStartedUserNamespacePodErrors{
    "kubelet_started_user_namespaced_pods_errors_total",
    "Sandboxes with a user namespace, and their first containers, that failed to start."};

void count_attempt(MetricSet& metrics, const MetricSpec& attempts, const MetricSpec& errors, MetricSet::Values values,
                   bool succeeded) {
  metrics.count(attempts, values);
  if (succeeded) metrics.initialize(errors, values);
  else metrics.count(errors, values);
}

void record_operation(MetricSet& metrics, std::string_view name, bool succeeded, const Stopwatch& stopwatch) {
  metrics.observe(kOperationDuration, {name}, stopwatch.elapsed_s());
  count_attempt(metrics, kOperationCount, kOperationErrors, {name}, succeeded);
}

}  // namespace

template <class Operation>
auto MeasuredRuntime::measure(std::string_view name, const Operation& operation) {
  const Stopwatch stopwatch;
  auto result = operation();
  record_operation(metrics_, name, result.has_value(), stopwatch);
  return result;
}

Result<SandboxInfo> MeasuredRuntime::run_sandbox(const SandboxConfig& config) {
  auto sandbox = measure("run_podsandbox", [&] { return LocalRuntime::run_sandbox(config); });
  count_attempt(metrics_, kStartedPods, kStartedPodErrors, {}, sandbox.has_value());
  if (config.own_users)
    count_attempt(metrics_, kStartedUserNamespacePods, kStartedUserNamespacePodErrors, {}, sandbox.has_value());
  return sandbox;
}

Status MeasuredRuntime::stop_sandbox(const std::string& id) {
  return measure("stop_podsandbox", [&] { return LocalRuntime::stop_sandbox(id); });
}

Status MeasuredRuntime::remove_sandbox(const std::string& id) {
  return measure("remove_podsandbox", [&] { return LocalRuntime::remove_sandbox(id); });
}

Result<std::string> MeasuredRuntime::create_container(const std::string& sandbox_id, const ContainerConfig& config) {
  return measure("create_container", [&] { return LocalRuntime::create_container(sandbox_id, config); });
}

Status MeasuredRuntime::start_container(const std::string& id, const std::function<void()>& hold) {
  Status started = measure("start_container", [&] { return LocalRuntime::start_container(id, hold); });
  // Most faults of a user namespace show only when a container enters it.
  if (!started && is_first_start_in_user_namespace(id)) metrics_.count(kStartedUserNamespacePodErrors);
  return started;
}

bool MeasuredRuntime::is_first_start_in_user_namespace(const std::string& container_id) {
  const auto info = container(container_id);
  return info && info->config.attempt == 0 && std::ranges::any_of(list_sandboxes(), [&](const SandboxInfo& sandbox) {
           return sandbox.id == info->sandbox_id && sandbox.config.own_users;
         });
}

Status MeasuredRuntime::signal_container(const std::string& id) {
  return measure("stop_container", [&] { return LocalRuntime::signal_container(id); });
}

Status MeasuredRuntime::stop_container(const std::string& id, milliseconds grace) {
  return measure("stop_container", [&] { return LocalRuntime::stop_container(id, grace); });
}

Status MeasuredRuntime::remove_container(const std::string& id) {
  return measure("remove_container", [&] { return LocalRuntime::remove_container(id); });
}

Status MeasuredRuntime::update_container_resources(const std::string& id, const Resources& resources) {
  return measure("update_container", [&] { return LocalRuntime::update_container_resources(id, resources); });
}

Result<ExecResult> MeasuredRuntime::exec_sync(const std::string& id, const std::vector<std::string>& command,
                                              milliseconds timeout) {
  return measure("exec_sync", [&] { return LocalRuntime::exec_sync(id, command, timeout); });
}

Result<ImageInfo> MeasuredRuntime::pull_image(const std::string& reference, const std::vector<RegistryAuth>& auths) {
  return measure("pull_image", [&] { return LocalRuntime::pull_image(reference, auths); });
}

Result<ImageInfo> MeasuredRuntime::pull_image_if_allowed(const std::string& reference,
                                                         const std::vector<RegistryAuth>& auths) {
  if (!has_puller_) return pull_image(reference, auths);
  const Stopwatch stopwatch;
  auto image = LocalRuntime::pull_image_if_allowed(reference, auths);
  if (!image && waits_for_uplink(image.error())) return image;  // It is postponed, which is no failure.
  record_operation(metrics_, "pull_image", image.has_value(), stopwatch);
  return image;
}

Status MeasuredRuntime::remove_image(const std::string& reference) {
  return measure("remove_image", [&] { return LocalRuntime::remove_image(reference); });
}

}  // namespace skerry::runtime
