// LocalRuntime: the bundle of a container: its root, its mounts, and what the OCI runtime is told.
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>

#include "lib/base/log.h"
#include "lib/os/file_system.h"
#include "lib/os/files.h"
#include "lib/os/links.h"
#include "lib/os/mounts.h"
#include "lib/os/process.h"
#include "node/runtime/declared_volumes.h"
#include "node/runtime/host_specs.h"
#include "node/runtime/local_runtime_impl.h"
#include "node/runtime/rootfs_copy.h"
#include "node/runtime/security_modules.h"

namespace skerry::runtime {
namespace {

// In a user namespace a mount cannot lose these, so it cannot be made read-only without naming them.
void keep_locked_options(Json& mount) {
  struct statvfs source {};
  if (mount["type"] != "bind" || statvfs(json::str(mount, "source").c_str(), &source) != 0) return;
  for (auto [flag, option] : {std::pair{ST_NOSUID, "nosuid"}, {ST_NODEV, "nodev"}, {ST_NOEXEC, "noexec"}})
    if (source.f_flag & flag) mount["options"].push_back(option);
}

void name_users_in_spec(Json& config, const std::string& users, uint32_t first_id, const std::string& bundle) {
  config["linux"]["namespaces"].push_back({{"type", "user"}, {"path", users}});
  for (const char* map : {"uidMappings", "gidMappings"})
    config["linux"][map].push_back({{"containerID", 0}, {"hostID", first_id}, {"size", kIdsOfPod}});
  const auto bring_in_reach = [&](Json& path) {
    if (const auto text = path.get<std::string>(); text.starts_with(bundle + "/"))
      path = kBundleInReach + text.substr(bundle.size());
  };
  bring_in_reach(config["root"]["path"]);
  for (Json& mount : config["mounts"]) {
    keep_locked_options(mount);
    bring_in_reach(mount["source"]);
  }
}

// Like an overlay, the root does not inherit noexec, nosuid or nodev from the data directory.
Status bind_as_root(const std::string& directory, const std::string& target) {
  TRY(os::bind_mount(directory, target));
  return os::clear_mount_restrictions(target);
}

}  // namespace

Status LocalRuntime::mount_rootfs(const std::string& id, const std::vector<std::string>& lower, uint32_t first_id,
                                  StagedMounts& staged) {
  const std::string upper = container_data(id) + "/upper", work = container_data(id) + "/work";
  const std::string target = bundle(id) + "/rootfs";
  TRY(os::make_dirs(target, 0755));
  TRY(os::make_dirs(upper, 0755));
  TRY(os::make_dirs(work, 0700));
  // The merged root has the mode and owner of the upper directory, whatever the layers say.
  if (chown(upper.c_str(), first_id, first_id) != 0 || chmod(upper.c_str(), 0755) != 0)
    return errno_error("set the mode of " + upper, errno);
  // An image without layers is an empty root.
  if (lower.empty()) return bind_as_root(upper, target);
  Status mounted = check_overlay_can_use(lower, container_data(id));
  if (mounted) mounted = staged.overlay(lower, upper, work, target);
  if (mounted || !staged.plain()) return mounted;
  LOG_WARN("runtime", "no overlayfs here, the image is copied: " << mounted.error().message);
  TRY(copy_layers(lower, upper));
  return bind_as_root(upper, target);
}

// Its layers are held with the container's.
Result<std::string> LocalRuntime::mount_image(Container& container, const Mount& mount, StagedMounts& staged) {
  const std::optional<ImageInfo> image = images_->find(mount.image);
  if (!image) return Error(Reason::kNotFound, "image " + mount.image + " is not present");
  const std::vector<std::string> layers = images_->with_copies(TRY(images_->layers(image->id)));
  images_->hold(layers);
  container.layers.insert(container.layers.end(), layers.begin(), layers.end());
  const std::vector<std::string> lower = TRY(images_->layer_directories(image->id));
  const std::string data = container_data(container.info.id);
  std::string sub_path = mount.image_sub_path;
  if (TRY(images_->config(image->id)).is_artifact) sub_path = kArtifactDirectory + ("/" + sub_path);
  if (check_overlay_can_use(lower, data)) return staged.image(lower, sub_path);
  const std::string copy = data + "/images/" + image->id.substr(image->id.find(':') + 1);
  if (!os::exists(copy)) {
    TRY(os::make_dirs(copy, 0755));
    TRY(copy_layers(lower, copy));
  }
  return staged.image({copy}, sub_path);
}

Result<ImageContent> LocalRuntime::image_content(const std::string& id) {
  if (TRY(images_->config(id)).is_artifact) return ImageContent::kArtifact;
  for (const std::string& layer : TRY(images_->layer_directories(id)))
    for (const char* directory : {"/bin", "/lib", "/usr"})
      if (os::exists(layer + directory)) return ImageContent::kSystem;
  return ImageContent::kFiles;
}

Result<Spec> LocalRuntime::make_spec_of_form(const SpecInput& input, const std::string& sandbox_id) {
  if (input.container.form == ContainerForm::kContainer) return make_spec(input);
  NodeFiles node{.executable = options_.executable, .private_paths = options_.private_paths};
  if (node.executable == "/proc/self/exe") node.executable = os::own_executable();
  // A file that an upgrade has replaced cannot be mounted. The new one serves as well.
  if (constexpr std::string_view kReplaced = " (deleted)"; node.executable.ends_with(kReplaced))
    node.executable.resize(node.executable.size() - kReplaced.size());
  node.private_paths.insert(node.private_paths.end(), {options_.data_dir, options_.run_dir});
  {
    std::lock_guard lock(mutex_);
    node.shim_pid = TRY(find_sandbox_locked(sandbox_id))->shim_pid;
  }
  return make_host_spec(input, node);
}

Result<Spec> LocalRuntime::make_bundle(Container& container, const SandboxConfig& sandbox, const std::string& image_id,
                                       const ImageConfig& image, const std::string& pid_namespace) {
  const std::string &id = container.info.id, &sandbox_id = container.info.sandbox_id;
  ContainerConfig config = container.info.config;
  TRY(os::make_dirs(bundle(id), 0711));
  if (!config.apparmor_profile.empty()) TRY(need_apparmor_profile(config.apparmor_profile, bundle(id)));
  const SeLinuxLabels labels = TRY(selinux_labels_here(config, sandbox.pod_uid));
  const bool labelled = !labels.files.empty();

  StagedMounts staged(bundle(id), sandbox.own_users ? users_path(sandbox_id) : "",
                      labelled ? "context=\"" + labels.files + "\"" : "");
  std::vector<std::string> lower;
  if (!image_id.empty() && config.form == ContainerForm::kVirtualMachine)
    config.mounts.push_back(
        {.host_path = "", .container_path = kMachineImagePath, .read_only = true, .image = image_id});
  else if (!image_id.empty()) lower = TRY(images_->layer_directories(image_id));
  TRY(mount_rootfs(id, lower, sandbox.first_host_id, staged));
  for (Mount& mount : config.mounts) {
    if (sandbox.own_users && mount.propagation == Mount::Propagation::kBidirectional)
      return Error(Reason::kInvalid, "mounts do not propagate out of a user namespace (hostUsers: false)");
    if (labelled && mount.relabel) TRY(relabel(mount.host_path, labels.files));
    mount.host_path = TRY(mount.image.empty() ? staged.mapped(mount.host_path) : mount_image(container, mount, staged));
  }
  for (Mount& volume : TRY(create_declared_volumes(image.volumes, config.mounts, bundle(id) + "/rootfs",
                                                   declared_volumes(id), sandbox.first_host_id))) {
    if (labelled) TRY(relabel(volume.host_path, labels.files));
    volume.host_path = TRY(staged.unmapped(volume.host_path));
    config.mounts.push_back(std::move(volume));
  }
  const std::string shm = TRY(staged.mapped(os::real_path(sandbox_run(sandbox_id) + "/shm")));
  if (labelled) TRY(relabel(shm, labels.files));

  const std::string group = container_cgroup(sandbox, id);
  const SeccompCache* const filters = sandbox.program.empty() ? &seccomp_cache_ : nullptr;
  const SpecInput input{sandbox,       config,   image, bundle(id) + "/rootfs", shm,
                        pid_namespace, cgroups_, group, capabilities_,          filters};
  Spec spec = TRY(make_spec_of_form(input, sandbox_id));
  if (!config.apparmor_profile.empty()) spec.config["process"]["apparmorProfile"] = config.apparmor_profile;
  if (labelled) {
    spec.config["process"]["selinuxLabel"] = labels.process;
    spec.config["linux"]["mountLabel"] = labels.files;
  }
  if (sandbox.own_users) name_users_in_spec(spec.config, users_path(sandbox_id), sandbox.first_host_id, bundle(id));
  if (!sandbox.program.empty()) name_cgroup_in_spec(spec.config, cgroup_path(group), spec.device_rules);
  return spec;
}

}  // namespace skerry::runtime
