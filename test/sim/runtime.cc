#include "runtime.h"

#include <algorithm>

#include "lib/base/strings.h"

namespace skerry::sim {
namespace {

constexpr runtime::ContainerState kRunning = runtime::ContainerState::kRunning;

std::string new_id() { return hex_encode(chance().bytes(32)); }
Error missing(const std::string& id) { return Error(Reason::kNotFound, "there is no " + id); }

runtime::ImageInfo image_named(const std::string& name) {
  runtime::ImageInfo image;
  image.id = "sha256:" + hex_encode(name);
  image.repo_tags = {name};
  image.size_bytes = 1 << 20;
  return image;
}

class SimNetwork final : public network::PodNetwork {
 public:
  SimNetwork(Machine& machine, std::string prefix) : machine_(machine), prefix_(std::move(prefix)) {}

  Result<std::vector<std::string>> attach(const std::string& uid, const std::string&) override {
    sleep(between(kMillisecond, 20 * kMillisecond));
    std::string& mine = machine_.addresses[uid];
    for (int last = 2; mine.empty() && last < 255; ++last) {
      const std::string ip = prefix_ + std::to_string(last);
      if (std::none_of(machine_.addresses.begin(), machine_.addresses.end(), [&](auto& a) { return a.second == ip; }))
        mine = ip;
    }
    if (mine.empty()) return internal_error("no address is left");
    return std::vector{mine};
  }
  Status detach(const std::string& uid) override {
    machine_.addresses.erase(uid);
    return {};
  }
  Status set_host_ports(const std::string&, const std::string&, const std::vector<network::HostPort>&) override {
    return {};
  }
  Status retain(const std::vector<std::string>& uids) override {
    std::erase_if(machine_.addresses,
                  [&](auto& a) { return std::find(uids.begin(), uids.end(), a.first) == uids.end(); });
    return {};
  }
  Status set_nodes(const network::Nodes&) override { return {}; }
  void on_namespace(std::function<void(uint64_t, bool)>) override {}
  std::string bridge_address() const override { return prefix_ + "1"; }

 private:
  Machine& machine_;
  const std::string prefix_;
};

}  // namespace

std::unique_ptr<network::PodNetwork> make_pod_network(Machine& machine, const std::string& pod_cidr) {
  return std::make_unique<SimNetwork>(machine, pod_cidr.substr(0, pod_cidr.rfind('.') + 1));
}

void Machine::end_container(const std::string& id, int code) {
  auto it = containers.find(id);
  if (it == containers.end() || it->second.state != kRunning) return;
  runtime::ContainerInfo& c = it->second;
  c.state = runtime::ContainerState::kExited;
  c.finished_at = SystemClock().now();
  c.exit_code = code;
  c.reason = code == 0 ? "Completed" : "Error";
  if (runtime != nullptr) runtime->tell(sandboxes.at(c.sandbox_id).config.pod_uid);
}

void Machine::keep_deadline(const std::string& sandbox) {
  if (!deadlines.contains(sandbox) || SystemClock().mono() < deadlines[sandbox]) return;
  for (auto& [id, c] : containers)
    if (c.sandbox_id == sandbox) end_container(id, 137);
}

void Machine::lose_power() {
  deadlines.clear();
  runtime = nullptr;
  kill(*shims);
  shims = &make_process(name + "/shims");
  for (auto& [id, c] : containers)
    if (c.state == kRunning) {
      c.state = runtime::ContainerState::kExited;
      c.finished_at = SystemClock().now();
      c.exit_code = 255;
      c.reason = "Error";
    }
  for (auto& [id, s] : sandboxes) s.state = runtime::SandboxState::kNotReady;
}

std::string Machine::running(const std::string& pod_uid) const {
  for (auto& [id, c] : containers)
    if (c.state == kRunning && sandboxes.at(c.sandbox_id).config.pod_uid == pod_uid) return id;
  return "";
}

bool Machine::runs_another(const runtime::SandboxConfig& pod) const {
  return std::any_of(containers.begin(), containers.end(), [&](auto& c) {
    const runtime::SandboxConfig& other = sandboxes.at(c.second.sandbox_id).config;
    return c.second.state == kRunning && other.pod_name == pod.pod_name && other.pod_namespace == pod.pod_namespace &&
           other.pod_uid != pod.pod_uid;
  });
}

bool Machine::runs_one_of(const std::string& workload) const {
  return std::any_of(containers.begin(), containers.end(), [&](auto& c) {
    return c.second.state == kRunning && sandboxes.at(c.second.sandbox_id).config.pod_name.starts_with(workload);
  });
}

void SimRuntime::tell(const std::string& pod_uid) {
  start(process_, [this, pod_uid] {
    if (!handler_) return;
    ++calls_;
    const ChangeHandler handler = handler_;
    handler(pod_uid);
    if (--calls_ == 0) wake(&calls_);
  });
}

void SimRuntime::on_change(ChangeHandler handler) {
  handler_ = std::move(handler);
  while (!handler_ && calls_ > 0) (void)wait_on(&calls_);
}

Result<runtime::SandboxInfo> SimRuntime::run_sandbox(const runtime::SandboxConfig& config) {
  sleep(between(5 * kMillisecond, 100 * kMillisecond));
  if (machine_.on_sandbox) machine_.on_sandbox(config);
  runtime::SandboxInfo s;
  s.id = new_id();
  s.config = config;
  s.state = runtime::SandboxState::kReady;
  s.netns_path = config.host_network ? "" : "/simulated/" + s.id;
  s.created_at = SystemClock().now();
  machine_.sandboxes[s.id] = s;
  return s;
}

Status SimRuntime::set_sandbox_ips(const std::string& id, const std::vector<std::string>& ips) {
  auto it = machine_.sandboxes.find(id);
  if (it == machine_.sandboxes.end()) return missing(id);
  it->second.ips = ips;
  it->second.ip = ips.empty() ? "" : ips.front();
  return {};
}

Status SimRuntime::set_deadline(const std::string& id, std::optional<MonoTime> time) {
  machine_.deadlines.erase(id);
  if (!time) return {};
  machine_.deadlines[id] = *time;
  start(*machine_.shims, [&machine = machine_, id, time] {
    sleep(std::max<Time>(0, (*time - SystemClock().mono()).count()));
    machine.keep_deadline(id);
  });
  return {};
}

std::optional<MonoTime> SimRuntime::deadline(const std::string& id) {
  return machine_.deadlines.contains(id) ? std::optional(machine_.deadlines[id]) : std::nullopt;
}

Status SimRuntime::stop_sandbox(const std::string& id) {
  auto it = machine_.sandboxes.find(id);
  if (it == machine_.sandboxes.end()) return {};
  for (auto& [container, c] : machine_.containers)
    if (c.sandbox_id == id) machine_.end_container(container, 137);
  it->second.state = runtime::SandboxState::kNotReady;
  return {};
}

Status SimRuntime::remove_sandbox(const std::string& id) {
  TRY(stop_sandbox(id));
  std::erase_if(machine_.containers, [&](auto& c) { return c.second.sandbox_id == id; });
  machine_.sandboxes.erase(id);
  return {};
}

std::vector<runtime::SandboxInfo> SimRuntime::list_sandboxes() {
  std::vector<runtime::SandboxInfo> all;
  for (auto& [id, s] : machine_.sandboxes) all.push_back(s);
  return all;
}

Result<std::string> SimRuntime::create_container(const std::string& sandbox, const runtime::ContainerConfig& config) {
  sleep(between(kMillisecond, 20 * kMillisecond));
  if (!machine_.sandboxes.contains(sandbox)) return missing(sandbox);
  runtime::ContainerInfo c;
  c.id = new_id();
  c.sandbox_id = sandbox;
  c.config = config;
  c.created_at = SystemClock().now();
  c.image_id = config.image_ref;
  machine_.containers[c.id] = c;
  return c.id;
}

Status SimRuntime::start_container(const std::string& id, const std::function<void()>& hold) {
  if (hold) hold();
  sleep(between(5 * kMillisecond, 100 * kMillisecond));
  auto it = machine_.containers.find(id);
  if (it == machine_.containers.end()) return missing(id);
  if (machine_.on_container) machine_.on_container(machine_.sandboxes.at(it->second.sandbox_id).config);
  it->second.state = kRunning;
  it->second.started_at = SystemClock().now();
  it->second.pid = 1;
  ++machine_.starts[machine_.sandboxes.at(it->second.sandbox_id).config.pod_uid];
  machine_.keep_deadline(it->second.sandbox_id);
  if (it->second.config.command == std::vector<std::string>{kWork})
    start(*machine_.shims, [&machine = machine_, id] {
      sleep(between(0, 30 * kSecond));
      machine.end_container(id, one_in(6) ? 1 : 0);
    });
  return {};
}

Status SimRuntime::signal_container(const std::string& id) {
  start(*machine_.shims, [&machine = machine_, id] {
    sleep(between(0, one_in(4) ? 60 * kSecond : kSecond));
    machine.end_container(id, 0);
  });
  return {};
}

Status SimRuntime::stop_container(const std::string& id, std::chrono::milliseconds) {
  machine_.end_container(id, 137);
  return {};
}

Status SimRuntime::remove_container(const std::string& id) {
  machine_.end_container(id, 137);
  machine_.containers.erase(id);
  return {};
}

std::vector<runtime::ContainerInfo> SimRuntime::list_containers() {
  std::vector<runtime::ContainerInfo> all;
  for (auto& [id, c] : machine_.containers) all.push_back(c);
  return all;
}

std::vector<runtime::ContainerInfo> SimRuntime::pod_containers(const std::string& pod_uid) {
  std::vector<runtime::ContainerInfo> found;
  for (auto& [id, c] : machine_.containers)
    if (machine_.sandboxes.at(c.sandbox_id).config.pod_uid == pod_uid) found.push_back(c);
  return found;
}

Result<runtime::ContainerInfo> SimRuntime::container(const std::string& id) {
  auto it = machine_.containers.find(id);
  if (it == machine_.containers.end()) return missing(id);
  return it->second;
}

Result<runtime::ImageInfo> SimRuntime::pull_image(const std::string& name, const std::vector<runtime::RegistryAuth>&) {
  sleep(between(50 * kMillisecond, 5 * kSecond));
  if (one_in(20)) return Error(Reason::kServiceUnavailable, "the registry does not answer");
  machine_.images.insert(name);
  return image_named(name);
}

Result<std::optional<runtime::ImageInfo>> SimRuntime::find_image(const std::string& name) {
  if (!machine_.images.contains(name)) return std::optional<runtime::ImageInfo>();
  return std::optional(image_named(name));
}

std::vector<runtime::ImageInfo> SimRuntime::list_images() {
  std::vector<runtime::ImageInfo> all;
  for (auto& name : machine_.images) all.push_back(image_named(name));
  return all;
}

}  // namespace skerry::sim
