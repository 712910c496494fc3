// Machine: what of a node is no part of Skerry: containers, images, addresses of pods. It outlives the agent's process;
// with the power its containers end.
//
// Threads: those of the simulation, which change only where somebody waits. So there are no locks.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "kernel.h"
#include "net/podnet/pod_network.h"
#include "node/common/test_runtime.h"

namespace skerry::sim {

class SimRuntime;

// The command of a container that ends by itself.
inline constexpr const char* kWork = "work";

struct Machine {
  explicit Machine(std::string n) : name(std::move(n)), shims(&make_process(name + "/shims")) {}

  const std::string name;
  Process* shims;  // what goes on while no agent runs
  std::map<std::string, runtime::SandboxInfo> sandboxes;
  std::map<std::string, runtime::ContainerInfo> containers;
  std::map<std::string, std::string> addresses;  // of pods, by uid
  std::set<std::string> images;
  std::map<std::string, MonoTime> deadlines;  // of sandboxes
  std::map<std::string, int64_t> starts;      // of containers, ever, by their pods' uids
  SimRuntime* runtime = nullptr;              // of the agent that runs
  std::function<void(const runtime::SandboxConfig&pod)> on_sandbox, on_container;  // when one begins

  void end_container(const std::string& id, int code);
  void keep_deadline(const std::string& sandbox);
  void lose_power();
  std::string running(const std::string& pod_uid) const;       // its container that runs, or ""
  bool runs_another(const runtime::SandboxConfig& pod) const;  // of the same name
  bool runs_one_of(const std::string& workload) const;
};

// One life of an agent.
class SimRuntime final : public agent::UnusedRuntime {
 public:
  SimRuntime(Machine& machine, Process& process) : machine_(machine), process_(process) { machine_.runtime = this; }

  void tell(const std::string& pod_uid);

  void on_change(ChangeHandler handler) override;
  Result<runtime::SandboxInfo> run_sandbox(const runtime::SandboxConfig& config) override;
  Status set_sandbox_ips(const std::string& id, const std::vector<std::string>& ips) override;
  Status update_pod_resources(const std::string&, const runtime::Resources&) override { return {}; }
  Status set_deadline(const std::string& id, std::optional<MonoTime> time) override;
  std::optional<MonoTime> deadline(const std::string& id) override;
  Status stop_sandbox(const std::string& id) override;
  Status remove_sandbox(const std::string& id) override;
  std::vector<runtime::SandboxInfo> list_sandboxes() override;
  Result<std::string> create_container(const std::string& sandbox, const runtime::ContainerConfig& config) override;
  Status start_container(const std::string& id, const std::function<void()>& hold) override;
  Status signal_container(const std::string& id) override;
  Status stop_container(const std::string& id, std::chrono::milliseconds grace) override;
  Status remove_container(const std::string& id) override;
  std::vector<runtime::ContainerInfo> list_containers() override;
  std::vector<runtime::ContainerInfo> pod_containers(const std::string& pod_uid) override;
  Result<runtime::ContainerInfo> container(const std::string& id) override;
  Status reopen_log(const std::string&) override { return {}; }
  Result<runtime::ImageInfo> pull_image(const std::string& name, const std::vector<runtime::RegistryAuth>&) override;
  Result<std::optional<runtime::ImageInfo>> find_image(const std::string& name) override;
  std::vector<runtime::ImageInfo> list_images() override;

 private:
  Machine& machine_;
  Process& process_;
  ChangeHandler handler_;
  int calls_ = 0;
};

std::unique_ptr<network::PodNetwork> make_pod_network(Machine& machine, const std::string& pod_cidr);

}  // namespace skerry::sim
