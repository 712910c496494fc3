// MeasuredRuntime: a LocalRuntime that counts and times its operations under kubelet's names.
//
// It inherits rather than wraps, so that an operation that is not listed here works all the same.
#pragma once

#include "lib/base/metric_set.h"
#include "node/runtime/local_runtime_impl.h"

namespace skerry::runtime {

inline constexpr MetricSpec kCgroupOperationDuration{"kubelet_cgroup_manager_duration_seconds",
                                                     "Duration of operations on the cgroups of pods.", "operation_type",
                                                     kDefaultBuckets};

class MeasuredRuntime final : public LocalRuntime {
 public:
  // `options.metrics` is not null.
  MeasuredRuntime(const RuntimeOptions& options, const Clock& clock, os::Cgroups cgroups)
      : LocalRuntime(options, clock, std::move(cgroups)),
        metrics_(*options.metrics),
        has_puller_(options.puller != nullptr) {}
  ~MeasuredRuntime() override { stop_watching(); }

  Result<SandboxInfo> run_sandbox(const SandboxConfig& config) override;
  Status stop_sandbox(const std::string& id) override;
  Status remove_sandbox(const std::string& id) override;
  Result<std::string> create_container(const std::string& sandbox_id, const ContainerConfig& config) override;
  Status start_container(const std::string& id, const std::function<void()>& hold) override;
  Status signal_container(const std::string& id) override;
  Status stop_container(const std::string& id, milliseconds grace) override;
  Status remove_container(const std::string& id) override;
  Status update_container_resources(const std::string& id, const Resources& resources) override;
  Result<ExecResult> exec_sync(const std::string& id, const std::vector<std::string>& command,
                               milliseconds timeout) override;
  Result<ImageInfo> pull_image(const std::string& reference, const std::vector<RegistryAuth>& auths) override;
  Result<ImageInfo> pull_image_if_allowed(const std::string& reference,
                                          const std::vector<RegistryAuth>& auths) override;
  Status remove_image(const std::string& reference) override;

 private:
  template <class Operation>
  auto measure(std::string_view name, const Operation& operation);
  bool is_first_start_in_user_namespace(const std::string& container_id);

  MetricSet& metrics_;
  const bool has_puller_;
};

}  // namespace skerry::runtime
