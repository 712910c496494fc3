#include "app/commands/take_down.h"

#include <dirent.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <iostream>

#include "app/commands/exit_error.h"
#include "app/config/foreign_data.h"
#include "app/config/options.h"
#include "app/node/duplicate.h"
#include "app/node/swapping.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/mounts.h"
#include "lib/os/process.h"
#include "lib/os/tools.h"
#include "net/cni/attachments.h"
#include "net/dns/process.h"
#include "net/ingress/proxy_process.h"
#include "net/loadbalancer/lan.h"
#include "net/podnet/held_addresses.h"
#include "net/podnet/host_firewall.h"
#include "net/podnet/pod_network.h"
#include "net/podnet/sysctls.h"
#include "net/policy/program.h"
#include "net/proxy/dataplane.h"
#include "net/selftest/data_path_monitor.h"
#include "node/common/options.h"
#include "node/runtime/local_runtime.h"
#include "node/volumes/csi/mount_list.h"
#include "node/volumes/host_path.h"
#include "node/volumes/kubelet_paths.h"
#include "node/volumes/synchronous.h"
#include "ops/replace/holding.h"

namespace skerry::app {
namespace {

Layout default_layout() { return salvage({"--config", "/dev/null"}, {}).layout; }

constexpr std::string_view kDescribing[] = {"data-dir", "d", "run-dir", "instance", "config", "c"};

// The words without --service and its value.
Result<Args> take_service(const Args& args, std::vector<std::string>& names) {
  Args rest;
  for (size_t i = 0; i < args.size(); ++i) {
    if (args[i] != "--service" && !starts_with(args[i], "--service=")) {
      rest.push_back(args[i]);
      continue;
    }
    std::string list;
    if (args[i] != "--service") list = args[i].substr(args[i].find('=') + 1);
    else if (++i < args.size()) list = args[i];
    for (const std::string_view name : split(list, ',')) names.emplace_back(name);
    if (list.empty() || std::ranges::contains(names, "")) return Error(Reason::kBadRequest, "--service needs a value");
  }
  return rest;
}

// The flags are good whatever configuration files and variables say.
Result<Options> check_flags(Args args) {
  args.insert(args.end(), {"--config", "/dev/null"});
  Options options(all_options());
  TRY(options.load(args, {}));
  if (!options.rest().empty()) return Error(Reason::kBadRequest, "unexpected argument \"" + options.rest()[0] + "\"");
  return options;
}

bool describes_one(const Args& args, const std::map<std::string, std::string>& environment) {
  for (const char* variable : {"SKERRY_DATA_DIR", "SKERRY_RUN_DIR", "SKERRY_INSTANCE", "SKERRY_CONFIG_FILE"})
    if (environment.contains(variable)) return true;
  return std::ranges::any_of(
      args, [](std::string_view word) { return std::ranges::contains(kDescribing, name_of_flag(word)); });
}

// The service has the target's data directory. Its settings replace the defaults that the target has assumed.
Status add_service(Target& target, Service service, Salvaged settings, bool is_described) {
  const Layout &assumed = target.settings.layout, &actual = settings.layout;
  const bool has_other_instance = assumed.instance != actual.instance,
             has_other_run_dir = assumed.run_dir != actual.run_dir;
  if (has_other_instance || has_other_run_dir) {
    const Layout defaults = default_layout();
    const bool contradicts = (has_other_instance && assumed.instance != defaults.instance) ||
                             (has_other_run_dir && assumed.run_dir != defaults.run_dir);
    if (is_described && contradicts)
      return Error(Reason::kBadRequest,
                   actual.data_dir + " belongs to the service " + service.name +
                       ", which has another instance name or run directory. Choose a service with --service");
    target.settings = std::move(settings);
  }
  target.services.push_back(std::move(service));
  return {};
}

// A target that flags describe, or whose service has no file, has the default for each setting that is left out. Taking
// it down must not end the pods, or delete the data, of a service that is not meant.
Status check_spares(const Layout& target, const Service& other) {
  const Layout theirs = salvage(other).layout;
  const char* shared = target.data_dir == theirs.data_dir   ? "data directory"
                       : target.run_dir == theirs.run_dir   ? "run directory"
                       : target.instance == theirs.instance ? "instance name"
                                                            : nullptr;
  if (shared == nullptr) return {};
  return Error(Reason::kBadRequest, std::string("that would also affect the service ") + other.name +
                                        ", which has the same " + shared + ". To act on that service, use --service " +
                                        other.name);
}

// Other container engines use the same names in /run. Skerry's runtime also creates "s".
Status check_run_dir_is_own(const Layout& layout) {
  const auto has = [&](const char* entry) { return os::exists(layout.run_dir + entry); };
  if (was_used_by_skerry(layout.data_dir) || has("/s") || !(has("/netns") || has("/crun") || has("/c"))) return {};
  return Error(Reason::kBadRequest, layout.run_dir + " holds another program's files. Check --run-dir");
}

// The defaults stand in for a configuration file that cannot be read, and they may be those of another instance.
Status check_config_tells_data_dir(const Salvaged& settings, const std::vector<Service>& services) {
  const auto is_its_file = [&](const Service& service) { return salvage(service).config == settings.config; };
  if (settings.complaint.empty() || settings.config == salvage({}, {}).config || settings.config == "/dev/null" ||
      settings.layout.data_dir != default_layout().data_dir || std::ranges::any_of(services, is_its_file))
    return {};
  return Error(Reason::kBadRequest,
               settings.complaint + ". Choose a service with --service, or a data directory with --data-dir");
}

// Does the process see the files that we see?
bool same_mounts(const std::string& pid) {
  struct stat theirs {
  }, ours{};
  return ::stat(("/proc/" + pid + "/ns/mnt").c_str(), &theirs) == 0 && ::stat("/proc/self/ns/mnt", &ours) == 0 &&
         theirs.st_ino == ours.st_ino && theirs.st_dev == ours.st_dev;
}

// Processes that have the lock of the data directory open: the server or agent, and nobody else. The file may be
// damaged or deleted.
std::vector<pid_t> lock_holders(const std::string& lock_file) {
  std::vector<pid_t> out;
  struct stat lock {};
  const bool there = ::stat(lock_file.c_str(), &lock) == 0;
  const std::string deleted = lock_file + " (deleted)";
  auto pids = os::list_directory("/proc");
  if (!pids) return out;
  for (const std::string& name : *pids) {
    auto pid = parse_int(name);
    if (!pid || *pid == getpid()) continue;
    const std::string dir = "/proc/" + name + "/fd";
    auto fds = os::list_directory(dir);
    if (!fds) continue;
    for (const std::string& fd : *fds) {
      char target[4096];
      ssize_t n = ::readlink((dir + "/" + fd).c_str(), target, sizeof target);
      if (n <= 0) continue;
      std::string_view path(target, static_cast<size_t>(n));
      struct stat open {};
      bool same = there && ends_with(path, "/lock") && ::stat((dir + "/" + fd).c_str(), &open) == 0 &&
                  open.st_ino == lock.st_ino && open.st_dev == lock.st_dev;
      // A path says something only to those who see the same files.
      if (!same && (path != deleted || !same_mounts(name))) continue;
      out.push_back(static_cast<pid_t>(*pid));
      break;
    }
  }
  return out;
}

void stop_service(const Service& service, Complaints& complaints) {
  std::cout << "stopping " << service.name << std::endl;
  Status stopped = service.manager == Service::Manager::kSystemd
                       ? os::run_tool({"systemctl", "stop", service.name + ".service"})
                       : os::run_tool({"rc-service", "--ifexists", service.name, "stop"});
  // Without a service manager (a chroot, a container) there is nothing to stop; a service without a file may not be
  // known.
  if (!stopped && !stopped.error().is(Reason::kNotFound) && !service.file.empty())
    complaints.add(stopped, "stopping " + service.name);
}

// It runs before the pods are killed, because some of them are the daemons of plugins. A replaced or cloned node leaves
// it out, as a plugin might release addresses that the other machine uses.
void detach_cni_networks(const Layout& layout) {
  if (os::exists(duplicate_marker(layout)) || !estate::check_not_replaced(estate_dir(layout))) return;
  for (const char* records : {cni::kSecondaryRecords, cni::kPrimaryRecords}) {
    const cni::Attachments attachments(layout.instance, layout.network_dir() + records,
                                       agent::AgentOptions().cni_bin_dirs);
    if (const Status detached = attachments.detach_all(); !detached)
      std::cerr << "skerry: the CNI plugins may not have released all addresses and devices of pods: "
                << detached.error().message << "\n";
  }
}

}  // namespace

bool Target::is_installed() const { return !std::ranges::all_of(services, &std::string::empty, &Service::file); }

bool wants_help(const Args& args) {
  return std::any_of(args.begin(), args.end(), [](const std::string& a) { return a == "--help" || a == "-h"; });
}

Result<Targets> find_targets(const Args& all_args) {
  std::vector<std::string> names;
  const Args args = TRY(take_service(all_args, names));
  const Options flags = TRY(check_flags(args));
  const auto environment = process_environment();
  std::vector<Service> services = find_services();

  Targets out;
  auto target_for = [&](Salvaged settings) -> Target& {
    for (Target& t : out.targets)
      if (t.settings.layout.data_dir == settings.layout.data_dir) return t;
    out.targets.push_back({{}, std::move(settings)});
    return out.targets.back();
  };
  const bool described = describes_one(args, environment);
  if (described || names.empty()) {
    Salvaged settings = salvage(args, environment);
    if (flags.source("data-dir").empty() && !environment.contains("SKERRY_DATA_DIR"))
      TRY(check_config_tells_data_dir(settings, services));
    // By default: whatever is configured, if there is anything of it.
    if (described || os::exists(settings.layout.data_dir) || os::exists(settings.layout.run_dir))
      target_for(std::move(settings));
  }
  for (const std::string& name : names) {
    if (std::any_of(services.begin(), services.end(), [&](const Service& s) { return s.name == name; })) continue;
    if (std::ranges::contains(find_witness_services(), name, &Service::name))
      return Error(Reason::kBadRequest,
                   name + " is a witness. It has no pods, and is uninstalled by a command of its own");
    Target& target = target_for(salvage(args, environment));
    std::cerr << "skerry: the file of the service " << name << " is missing; continuing with the settings in "
              << target.settings.config << "\n";
    // Its manager may still know it.
    Service lost;
    lost.name = name;
    lost.manager = os::exists("/run/systemd/system") ? Service::Manager::kSystemd : Service::Manager::kOpenrc;
    lost.environment_file = "/etc/skerry/" + name + ".env";
    target.services.push_back(std::move(lost));
  }
  for (Service& service : services) {
    Salvaged settings = salvage(service);
    bool meant = std::find(names.begin(), names.end(), service.name) != names.end();
    if (!meant && names.empty()) {
      meant = !described;
      for (const Target& t : out.targets) meant = meant || t.settings.layout.data_dir == settings.layout.data_dir;
    }
    if (!meant) {
      out.others.push_back(std::move(service));
      continue;
    }
    Target& target = target_for(settings);
    TRY(add_service(target, std::move(service), std::move(settings), described));
  }
  for (const Target& target : out.targets)
    if (!target.is_installed()) {
      for (const Service& other : out.others) TRY(check_spares(target.settings.layout, other));
      TRY(check_run_dir_is_own(target.settings.layout));
    }
  return out;
}

void take_down(const Target& target, Complaints& complaints) {
  for (const Service& service : target.services) stop_service(service, complaints);
  const Layout& layout = target.settings.layout;
  if (!foreign_data_in(layout.data_dir).empty()) return;  // Skerry has refused to start there.
  // First who watches over an upgrade, as it would put the old version in the place of one that ends.
  for (const std::string& lock : {layout.upgrade_dir() + "/lock", layout.lock_file()})
    for (pid_t pid : lock_holders(lock))
      if (!os::end_process(pid, std::chrono::seconds(10)))
        complaints.add("process " + std::to_string(pid) + " did not exit. Run this again, or reboot the host");
  detach_cni_networks(layout);
  take_down_node(layout, complaints);
}

void take_down_node(const Layout& layout, Complaints& complaints) {
  dns::end_process(layout.dns_file());
  ingress::end_proxy_processes(layout.run_dir);
  if (!valid_instance(layout.instance)) {
    complaints.add(
        "\"" + layout.instance +
        "\" is not a valid instance name, so its pods and network were skipped. Pass the right one with --instance");
    return;
  }
  runtime::RuntimeOptions runtime;
  runtime.data_dir = layout.data_dir;
  runtime.run_dir = layout.run_dir;
  runtime.instance = layout.runtime_instance();
  complaints.add(proxy::remove_ebpf(layout.pin_dir()));
  complaints.add(balancer::remove_addresses(layout.instance));
  agent::sync_synchronous_volumes(layout.agent_dir());
  complaints.add(runtime::remove_everything(runtime));
  complaints.add(policy::remove_program(layout.policy_pin_dir()));
  complaints.add(network::remove_all(layout.instance));
  complaints.add(cni::unpublish_namespaces(layout.instance));
  complaints.add(network::hold_missing_addresses(layout.run_dir, {}));
  complaints.add(network::withdraw_from_firewall(layout.instance, layout.network_dir()));
  complaints.add(network::restore_sysctls(layout.network_dir()));
  complaints.add(agent::csi::MountList(layout.agent_dir()).unmount_all());
  complaints.add(agent::KubeletPaths::withdraw_all(layout.agent_dir()));
  // Not all of /var/lib/kubelet, which may be another kubelet's.
  complaints.add(os::unmount_below(layout.data_dir + "/kubelet"));
  // Volumes in memory.
  const std::string pods = layout.agent_dir() + "/pods/";
  for (const std::string& uid : os::list_directory(pods).value_or(std::vector<std::string>())) {
    complaints.add(os::unmount_below(pods + uid));
    // Earlier releases refuse links that lead nowhere.
    for (const char* link : {"/memory", "/tmpfs"}) ::unlink((pods + uid + link).c_str());
  }
  std::error_code ignored;
  if (const std::string volumes = std::filesystem::canonical(layout.agent_dir() + "/volumes", ignored);
      !volumes.empty())
    complaints.add(os::unmount_below(volumes));
  complaints.add(os::remove_tree(layout.run_dir + agent::kMissingDevicesDirectory));
  complaints.add(os::remove_file(layout.ready_file()));
  complaints.add(os::remove_file(exit_error_file(layout)));
  complaints.add(os::remove_file(data_path_file(layout)));
  complaints.add(os::remove_file(layout.api_socket()));
  complaints.add(os::remove_file(layout.cri_socket()));
  complaints.add(os::remove_file(layout.public_socket()));
  complaints.add(os::remove_file(layout.dns_file()));
}

int finish(const std::string& command, const Complaints& complaints) {
  for (const std::string& c : complaints.list()) std::cerr << "skerry " << command << ": " << c << "\n";
  return complaints.list().empty() ? 0 : 1;
}

}  // namespace skerry::app
