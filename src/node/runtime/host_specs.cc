#include "node/runtime/host_specs.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/passwd.h"
#include "node/runtime/host_root.h"
#include "node/runtime/mount_order.h"
#include "node/runtime/raw_program.h"

namespace skerry::runtime {
namespace {

// Other users cannot enter the run directory, so this is where their raw programs find an artifact's files.
constexpr const char* kRawArtifactMountPoint = "/run/skerry-app";
constexpr int64_t kNoGroupId = 65534;

Result<Spec> make_spec_of(const SpecInput& in, const ContainerConfig& container, const ImageConfig& image) {
  Spec spec = TRY(make_spec({in.sandbox, container, image, in.rootfs, in.shm_directory, in.pid_namespace, in.cgroups,
                             in.cgroup, in.capabilities}));
  // In a container, a user without an account gets group 0. Here that would open the node's files of the group root.
  const Json& user = spec.config["process"]["user"];
  const bool names_group = container.user.gid || image.user.find(':') != std::string::npos;
  if (names_group || json::integer(user, "uid") == 0 || json::integer(user, "gid") != 0) return spec;
  ContainerConfig with_group = container;
  with_group.user.gid = kNoGroupId;
  return make_spec_of(in, with_group, image);
}

Mount own_executable_mount(const NodeFiles& node) {
  return {.host_path = node.executable, .container_path = kOwnExecutablePath, .read_only = true};
}

void mount_first(Json& config, Json mounts) {
  mounts.insert(mounts.end(), config["mounts"].begin(), config["mounts"].end());
  config["mounts"] = std::move(mounts);
}

Status give_artifact_directory(const SpecInput& in, const Json& process) {
  return give_directory_to(in.rootfs, kArtifactDirectory, json::integer(process, {"user", "uid"}),
                           json::integer(process, {"user", "gid"}));
}

std::optional<std::string> variable_of(const Json& process, const std::string& name) {
  for (const std::string& entry : json::strings(json::find(process, "env")))
    if (entry.starts_with(name + "=")) return entry.substr(name.size() + 1);
  return std::nullopt;
}

// The paths at which execvp() looks for the process's program.
std::vector<std::string> program_candidates(const Json& process) {
  const std::string program = json::strings(json::find(process, "args")).front();
  const std::filesystem::path cwd = json::str(process, "cwd");
  if (program.find('/') != std::string::npos) return {clean_path((cwd / program).string())};
  std::vector<std::string> candidates;
  const std::string path = variable_of(process, "PATH").value_or("");
  for (const std::string_view directory : split(path, ':'))
    candidates.push_back(clean_path((cwd / directory / program).string()));
  return candidates;
}

// Returns why the process's program cannot be started, or nothing if it can or if a volume may hold it.
std::string explain_missing_program(const SpecInput& in, const Json& process, const std::vector<Mount>& volumes) {
  const bool is_raw = in.container.form == ContainerForm::kRawProgram;
  const std::string name = in_quotes(json::strings(json::find(process, "args")).front());
  std::string why = "program " + name + " is not installed on this node";
  if (in.image.is_artifact) why = "program " + name + " is neither in the artifact nor installed on this node";
  for (const std::string& path : program_candidates(process)) {
    const auto holds_it = [&](const Mount& m) { return (path + "/").starts_with(clean_path(m.container_path) + "/"); };
    if (std::ranges::any_of(volumes, holds_it) || (!is_raw && os::open_in_root(in.rootfs, path, O_PATH))) return "";
    std::error_code missing;
    const std::string real = std::filesystem::canonical(path, missing);
    if (missing) continue;
    if (os::is_directory(real) || access(real.c_str(), X_OK) != 0) why = "program " + name + " is not executable";
    else if (is_raw || is_shown_to_host_programs(real)) return "";
    else
      why = "program " + name + " is at " + real +
            " on this node, but a host program sees only /usr, /bin, /sbin, /lib and /opt. Mount its directory as a "
            "hostPath volume";
  }
  return why;
}

Result<Spec> make_host_program_spec(const SpecInput& in, const NodeFiles& node) {
  HostRoot root{.rootfs = in.rootfs, .with_opt = true, .private_paths = node.private_paths};
  root.mount_points = {in.container.working_dir.empty() ? in.image.working_dir : in.container.working_dir};
  for (const Mount& mount : in.container.mounts) root.mount_points.push_back(mount.container_path);
  for (const Device& device : in.container.devices) root.mount_points.push_back(device.container_path);
  Json mounts = TRY(prepare_host_root(root));
  TRY(copy_host_accounts(in.rootfs));
  const bool has_artifact_directory = in.image.is_artifact || in.container.image_ref.empty();
  ImageConfig image = in.image;
  if (has_artifact_directory) image.working_dir = kArtifactDirectory;
  Spec spec = TRY(make_spec_of(in, in.container, image));
  mount_first(spec.config, std::move(mounts));
  if (has_artifact_directory) TRY(give_artifact_directory(in, spec.config["process"]));
  spec.missing_program = explain_missing_program(in, spec.config["process"], in.container.mounts);
  return spec;
}

// The OCI runtime would look up the launcher's user, which is root.
void set_home(Json& process) {
  if (variable_of(process, "HOME")) return;
  const auto user = os::resolve_user(std::to_string(json::integer(process, {"user", "uid"})),
                                     os::parse_passwd(os::read_file("/etc/passwd").value_or("")), {});
  process["env"].push_back("HOME=" + (user ? user->home : "/"));
}

Result<Spec> make_raw_program_spec(const SpecInput& in, const NodeFiles& node) {
  TRY(copy_host_accounts(in.rootfs));
  TRY(os::write_file_atomic(in.rootfs + kRawLauncherMarker, "", 0600, os::Durability::kProcess));
  ContainerConfig launcher = in.container;
  launcher.privileged = true;
  launcher.mounts = {own_executable_mount(node)};
  launcher.devices.clear();
  launcher.working_dir = "/";
  Spec spec = TRY(make_spec_of(in, launcher, in.image));
  spec.config["linux"].erase("devices");

  Json process = spec.config["process"];
  std::vector<Mount> volumes = in.container.mounts;
  for (const Device& device : in.container.devices)
    if (!device.container_path.empty() && device.container_path != device.host_path)
      volumes.push_back({.host_path = device.host_path, .container_path = device.container_path});
  if (in.image.is_artifact) {
    TRY(give_artifact_directory(in, process));
    const std::string files = in.rootfs + kArtifactDirectory;
    const bool is_root = json::integer(process, {"user", "uid"}) == 0;
    if (!is_root) volumes.push_back({.host_path = files, .container_path = kRawArtifactMountPoint});
    process["cwd"] = is_root ? files : kRawArtifactMountPoint;
  }
  if (!in.container.working_dir.empty()) process["cwd"] = in.container.working_dir;
  set_home(process);
  volumes = TRY(order_mounts(std::move(volumes), in.rootfs));
  spec.missing_program = explain_missing_program(in, process, volumes);
  spec.config["process"] = raw_launcher_process(process, volumes, node.shim_pid);
  spec.raw_process = std::move(process);
  return spec;
}

// The launcher is not root. It uses the container's capabilities to open the disks, and then drops them.
Result<Spec> make_machine_spec(const SpecInput& in, const NodeFiles& node) {
  Json mounts = TRY(prepare_host_root({.rootfs = in.rootfs, .private_paths = node.private_paths}));
  ContainerConfig container = in.container;
  container.mounts.push_back(own_executable_mount(node));
  Spec spec = TRY(make_spec_of(in, container, {}));
  mount_first(spec.config, std::move(mounts));
  Json& capabilities = spec.config["process"]["capabilities"];
  for (const char* set : {"inheritable", "ambient"}) capabilities[set] = json::find(capabilities, "permitted");
  for (Json& device : spec.config["linux"]["devices"]) {
    device["uid"] = json::integer(spec.config, {"process", "user", "uid"});
    device["fileMode"] = 0600;
  }
  return spec;
}

}  // namespace

Result<Spec> make_host_spec(const SpecInput& input, const NodeFiles& node) {
  if (input.container.form == ContainerForm::kVirtualMachine) return make_machine_spec(input, node);
  if (input.container.form == ContainerForm::kRawProgram) return make_raw_program_spec(input, node);
  return make_host_program_spec(input, node);
}

}  // namespace skerry::runtime
