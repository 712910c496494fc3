#include "app/config/runtime_settings.h"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>

#include "kube/api/runtime_class_defaults.h"
#include "lib/base/strings.h"
#include "lib/os/fd.h"
#include "node/preflight/host_probes.h"
#include "node/vm/kvm.h"

namespace skerry::app {
namespace {

bool is_runtime_enabled(const Options& options, const api::runtime_classes::Class& runtime_class) {
  return options.has("enable-runtime") && std::ranges::count(options.list("enable-runtime"), runtime_class.name) > 0;
}

Probe probe_qemu(const HostContext&) {
  const Result<std::string> path = vm::find_qemu();
  return path ? probes::ok(*path) : probes::missing(path.error().message);
}

Probe probe_tun(const HostContext&) {
  const os::Fd tun(open("/dev/net/tun", O_RDWR | O_CLOEXEC));
  return tun ? probes::ok() : probes::missing(errno_error("open /dev/net/tun", errno).message);
}

Probe probe_kvm(const HostContext&) {
  const Status usable = vm::check_kvm();
  return usable ? probes::ok() : probes::missing(usable.error().message);
}

constexpr std::string_view kVmCheckGroup = "Virtual machines";
constexpr HostCheck kVmChecks[] = {
    {"QEMU", kVmCheckGroup, true, false, "virtual machines do not start", probe_qemu,
     "install QEMU's system emulator from your distribution"},
    {"tap devices", kVmCheckGroup, true, false, "virtual machines do not start", probe_tun,
     "use a kernel with CONFIG_TUN", "tun", "TUN"},
    {"KVM", kVmCheckGroup, true, false, "only virtual machines that ask for emulation start", probe_kvm,
     "enable virtualization in the firmware or the hypervisor, load the module kvm_intel or kvm_amd, and restart "
     "Skerry"},
};

}  // namespace

Result<runtime::Handlers> runtime_handlers(const Options& options) {
  for (const std::string& name : options.list("enable-runtime"))
    if (api::runtime_classes::find_by_name(name) == nullptr)
      return Error(Reason::kBadRequest, "enable-runtime: " + in_quotes(name) + " is not host, host-raw or vm");
  auto handlers = runtime::parse_handlers(options.list("runtime-handler"));
  if (!handlers) return Error(Reason::kBadRequest, "runtime-handler: " + handlers.error().message);
  if (const std::string name = options.text("default-runtime"); !name.empty() &&
                                                                !runtime::is_optional_default_handler(name) &&
                                                                !runtime::with_found_handlers(*handlers).contains(name))
    return Error(Reason::kBadRequest,
                 "default-runtime: there is no runtime " + in_quotes(name) + ". Register it with runtime-handler");
  for (const auto& runtime_class : api::runtime_classes::kAll) {
    const std::string handler(runtime_class.handler);
    if (handlers->contains(handler))
      return Error(Reason::kBadRequest, "runtime-handler: the name " + in_quotes(handler) +
                                            " is reserved. Use --enable-runtime " + std::string(runtime_class.name));
    if (is_runtime_enabled(options, runtime_class)) handlers->emplace(handler, "");
  }
  return handlers;
}

std::map<std::string, std::string> runtime_labels(const Options& options) {
  std::map<std::string, std::string> labels;
  for (const auto& runtime_class : api::runtime_classes::kAll)
    if (is_runtime_enabled(options, runtime_class)) labels.emplace(runtime_class.node_label, "true");
  if (is_runtime_enabled(options, api::runtime_classes::kVm) && vm::check_kvm())
    labels.emplace(api::runtime_classes::kKvmLabel, "true");
  return labels;
}

std::vector<const HostCheck*> runtime_host_checks(const Options& options) {
  std::vector<const HostCheck*> checks;
  if (is_runtime_enabled(options, api::runtime_classes::kVm))
    for (const HostCheck& check : kVmChecks) checks.push_back(&check);
  return checks;
}

}  // namespace skerry::app
