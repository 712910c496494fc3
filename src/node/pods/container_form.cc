#include "node/pods/container_form.h"

#include <algorithm>

#include "kube/api/runtime_classes.h"
#include "lib/base/strings.h"
#include "node/runtime/reference.h"

namespace skerry::agent {
namespace {

namespace classes = api::runtime_classes;
using runtime::ContainerForm;
using runtime::ImageContent;

constexpr int64_t kNobodyId = 65534;
constexpr int64_t kQemuId = 107;  // The files of a containerDisk belong to it.

bool is_built_in_handler(const std::string& handler) {
  return std::ranges::count(classes::kAll, handler, &classes::Class::handler) > 0;
}

Status require_command(const runtime::ContainerConfig& config) {
  if (!config.image_ref.empty() || !config.command.empty()) return {};
  return Error(Reason::kInvalid, "a container with image: host needs a command");
}

// Returns a field that asks for confinement, which nothing in the node's namespaces can enforce.
const char* confining_field(const Json& pod, const Json& container, const runtime::ContainerConfig& config) {
  const Json& own_seccomp = json::find(container, {"securityContext", "seccompProfile"});
  const Json& seccomp =
      own_seccomp.is_null() ? json::find(pod, {"spec", "securityContext", "seccompProfile"}) : own_seccomp;
  if (json::str(seccomp, "type", "Unconfined") != "Unconfined") return "seccompProfile";
  if (!config.drop_capabilities.empty()) return "capabilities.drop";
  if (config.read_only_rootfs) return "readOnlyRootFilesystem";
  if (!config.apparmor_profile.empty()) return "appArmorProfile";
  return config.selinux == runtime::SeLinux{} ? nullptr : "seLinuxOptions";
}

bool has_own_mount_at(const Json& container, const std::string& path) {
  return std::ranges::any_of(json::list_of(container, "volumeMounts"), [&](const Json& mount) {
    return !is_automatic_token_mount(mount) && clean_path("/" + json::str(mount, "mountPath")) == clean_path(path);
  });
}

}  // namespace

bool is_automatic_token_mount(const Json& mount) { return json::str(mount, "name").starts_with("kube-api-access-"); }

bool needs_no_image(const std::string& handler, const Json& container) {
  const std::string image = json::str(container, "image");
  if (json::str(container, "name").starts_with("volume/")) return false;
  return is_built_in_handler(handler) &&
         image == (handler == classes::kVm.handler ? classes::kNoImage : classes::kHostImage);
}

Status check_image_name(const std::string& handler, const Json& user) {
  if (is_built_in_handler(handler) || !runtime::is_url_image(json::str(user, "image"))) return {};
  return Error(Reason::kInvalid, "an image can be a URL only with runtimeClassName: host, host-raw or vm");
}

ContainerForm container_form(const std::string& handler, const Json& pod, const std::string& container,
                             std::optional<ImageContent> content) {
  if (handler == classes::kHost.handler && content != ImageContent::kSystem) return ContainerForm::kHostProgram;
  if (handler == classes::kHostRaw.handler && (!content || content == ImageContent::kArtifact))
    return ContainerForm::kRawProgram;
  const Json& containers = json::list_of(json::find(pod, "spec"), "containers");
  const bool is_first = !containers.empty() && json::str(containers[0], "name") == container;
  return handler == classes::kVm.handler && is_first ? ContainerForm::kVirtualMachine : ContainerForm::kContainer;
}

runtime::ImageInfo with_default_user(runtime::ImageInfo image, ContainerForm form) {
  if (form == ContainerForm::kVirtualMachine) image.uid = kQemuId;
  else if (form == ContainerForm::kHostProgram && image.user.empty()) image.uid = kNobodyId;
  return image;
}

Status check_sandbox(const runtime::SandboxConfig& sandbox) {
  if (!is_built_in_handler(sandbox.handler)) return {};
  if (sandbox.own_users)
    return Error(Reason::kInvalid, "host programs and virtual machines cannot have hostUsers: false");
  if (sandbox.handler == classes::kHostRaw.handler && !(sandbox.host_network && sandbox.host_pid && sandbox.host_ipc))
    return Error(Reason::kInvalid, "a host-raw pod needs hostNetwork, hostPID and hostIPC set to true");
  // Other containers could then read the node's files through QEMU's root directory.
  const bool shares_processes = sandbox.host_pid || sandbox.share_process_namespace;
  if (sandbox.handler == classes::kVm.handler && (sandbox.host_network || shares_processes))
    return Error(Reason::kInvalid, "a virtual machine cannot have hostNetwork, hostPID or shareProcessNamespace");
  return {};
}

Status adapt_to_host_program(const runtime::ImageInfo& image, runtime::ContainerConfig& config) {
  if (!config.user.uid && image.user.empty()) {
    config.user.uid = kNobodyId;
    config.user.gid = config.user.gid.value_or(kNobodyId);
  }
  return require_command(config);
}

Status adapt_to_raw_program(const Json& pod, const Json& container, runtime::ContainerConfig& config) {
  if (const char* field = confining_field(pod, container, config))
    return Error(Reason::kInvalid, std::string("securityContext.") + field +
                                       " cannot apply to a raw host program. Remove it, or use runtimeClassName: host");
  // Any mount costs the program the node's own mount namespace, so it gets none that the pod has not asked for.
  const std::string dns_policy = json::str(pod, {"spec", "dnsPolicy"});
  const auto is_asked_for = [&](const runtime::Mount& mount) {
    if (has_own_mount_at(container, mount.container_path)) return true;
    if (mount.container_path == "/etc/hosts") return !json::list_of(json::find(pod, "spec"), "hostAliases").empty();
    if (mount.container_path == "/etc/resolv.conf")
      return dns_policy == "ClusterFirstWithHostNet" || dns_policy == "None";
    return false;
  };
  const bool has_mounts = std::ranges::any_of(config.mounts, is_asked_for);
  const std::string termination_log = json::str(container, "terminationMessagePath", "/dev/termination-log");
  std::erase_if(config.mounts, [&](const runtime::Mount& mount) {
    const std::string& path = mount.container_path;
    const bool is_managed =
        path == "/etc/hosts" || path == "/etc/resolv.conf" || path == "/etc/hostname" || path == termination_log;
    return !has_mounts || (is_managed && !is_asked_for(mount));
  });
  return require_command(config);
}

}  // namespace skerry::agent
