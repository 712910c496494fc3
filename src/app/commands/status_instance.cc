#include "app/commands/status_instance.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <map>
#include <utility>

#include "app/config/layout_settings.h"
#include "app/config/salvage.h"
#include "app/config/settings.h"
#include "app/node/enrolling.h"
#include "app/node/sealing.h"
#include "delivery/fleet/hub/identity.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "ops/status/wording.h"

namespace skerry::app {
namespace {

// The flags of `skerry status` that select an instance.
Args location_flags(const Options& given) {
  Args flags;
  for (const std::string name : {"config", "data-dir", "run-dir", "instance"})
    if (given.source(name).starts_with('-')) flags.push_back("--" + name + "=" + given.text(name));
  return flags;
}

Args proc_strings(int pid, const std::string& file) {
  const std::string text = os::read_file("/proc/" + std::to_string(pid) + "/" + file).value_or("");
  const auto parts = split(text, '\0');
  return {parts.begin(), parts.end() - 1};
}

// How a process was started, if it is a server, agent, hub or witness.
std::optional<Service> invocation_of(int pid) {
  const Args argv = proc_strings(pid, "cmdline");
  if (argv.size() < 2 || (argv[1] != "server" && argv[1] != "agent" && argv[1] != "hub" && argv[1] != "witness"))
    return std::nullopt;
  Service invocation;
  invocation.command = argv[1];
  invocation.args.assign(argv.begin() + 2, argv.end());
  for (const std::string& entry : proc_strings(pid, "environ"))
    if (const size_t equals = entry.find('='); equals != std::string::npos)
      invocation.environment[entry.substr(0, equals)] = entry.substr(equals + 1);
  return invocation;
}

Options witness_settings(const Service& invocation) {
  Options options(witness_options());
  (void)options.load(invocation.args, invocation.environment);  // a witness with invalid flags is reported as stopped
  return options;
}

std::string data_dir_of_service(const Service& service) {
  return service.command == "witness" ? absolute_folder(witness_settings(service).text("data-dir"))
                                      : salvage(service).layout.data_dir;
}

Result<std::optional<Service>> choose_status_service(const Options& given, const std::vector<Service>& services) {
  const std::string name = given.text("service");
  const Args flags = location_flags(given);
  const std::string data_dir = salvage(flags, process_environment()).layout.data_dir;
  for (const Service& service : services)
    if (name.empty() ? data_dir_of_service(service) == data_dir : service.name == name) return std::optional(service);
  if (!name.empty()) return Error(Reason::kBadRequest, "--service: no Skerry service is named " + in_quotes(name));
  const bool is_located = !flags.empty() || process_environment().contains("SKERRY_DATA_DIR");
  return services.empty() || is_located ? std::nullopt : std::optional(services.front());
}

bool is_accessible(const std::string& directory) {
  return ::access(directory.c_str(), R_OK | X_OK) == 0 || errno != EACCES;
}

// A witness has no lock file, so its process is found by its command line.
StatusInstance witness_instance(const std::string& data_dir) {
  StatusInstance instance{Options(witness_options())};
  instance.role = status::Role::kWitness;
  instance.layout.data_dir = data_dir;
  instance.accessible = is_accessible(data_dir);
  for (const std::string& name : os::list_directory("/proc").value_or(Args())) {
    const auto pid = static_cast<int>(parse_int(name).value_or(0));
    const auto invocation = invocation_of(pid);
    if (!invocation || invocation->command != "witness") continue;
    Options options = witness_settings(*invocation);
    const auto directory = std::filesystem::path("/proc/" + name + "/cwd") / options.text("data-dir");
    std::error_code ignored;
    if (!options.rest().empty() || !std::filesystem::equivalent(directory, data_dir, ignored)) continue;
    instance.options = std::move(options);
    instance.pid = pid;
  }
  return instance;
}

status::Role role_of_instance(const std::string& command, const Layout& layout) {
  if (enrolled_role(layout, command) == "agent") return status::Role::kAgent;
  if (command == "hub" || fleet::HubIdentity::exists(layout.server_dir())) return status::Role::kHub;
  if (command == "server" || os::exists(layout.server_dir() + "/tls")) return status::Role::kServer;
  return os::exists(layout.agent_dir()) ? status::Role::kAgent : status::Role::kUnknown;
}

// Finds values that are well-formed, but with which the next start would fail.
Status check_invocation(const Service& invocation, status::Role role) {
  Options options(role == status::Role::kAgent ? agent_options()
                  : role == status::Role::kHub ? hub_options()
                                               : server_options());
  const bool has_other_role = role == status::Role::kAgent && invocation.command == "server";  // It has enrolled.
  TRY(options.load(has_other_role ? Invocation{"server", invocation.args}.as("agent").args : invocation.args,
                   invocation.environment));
  if (options.given("enroll") && !options.given("node-name")) return {};  // Its settings are incomplete until then.
  return check_settings(options);
}

StatusInstance node_or_server_instance(Service invocation) {
  StatusInstance instance{Options(all_options())};
  Salvaged salvaged = salvage(invocation);
  instance.accessible = is_accessible(salvaged.layout.data_dir);
  instance.pid = running_process(salvaged.layout);
  if (auto running = invocation_of(instance.pid)) {
    std::error_code ignored;
    std::filesystem::current_path("/proc/" + std::to_string(instance.pid) + "/cwd", ignored);
    invocation = std::move(*running);
    invocation.args.push_back("--data-dir=" + salvaged.layout.data_dir);
    salvaged = salvage(invocation);
  }
  instance.layout = salvaged.layout;
  instance.role = role_of_instance(invocation.name == "skerry-hub" ? "hub" : invocation.command, instance.layout);
  if (!salvaged.complaint.empty() && !salvaged.node_name.empty())
    invocation.args.push_back("--node-name=" + salvaged.node_name);
  instance.options.forgive_files();
  (void)instance.options.load(invocation.args, invocation.environment);  // salvage() has returned the same error
  if (!instance.accessible) return instance;
  if (salvaged.complaint.empty()) instance.layout.run_dir = layout_of(instance.options).run_dir;
  if (!salvaged.complaint.empty()) {
    // A locked process says why its settings cannot be read.
    if (instance.pid == 0 || !disk_key_store(instance.options).is_locked())
      instance.config_errors.push_back(salvaged.complaint);
  } else if (!invocation.command.empty()) {
    if (const Status valid = check_invocation(invocation, instance.role); !valid)
      instance.config_errors.push_back(valid.error().message);
  }
  return instance;
}

StatusInstance status_instance_of(const Options& given, const std::optional<Service>& service) {
  if (service && service->command == "witness") return witness_instance(data_dir_of_service(*service));
  Service invocation = service.value_or(Service());
  if (!service) invocation.environment = process_environment();
  const Args flags = location_flags(given);
  invocation.args.insert(invocation.args.end(), flags.begin(), flags.end());
  StatusInstance instance = node_or_server_instance(std::move(invocation));
  if (instance.role != status::Role::kUnknown || !instance.accessible) return instance;
  const std::string witness_dir =
      given.given("data-dir") ? instance.layout.data_dir : Options(witness_options()).text("data-dir");
  if (os::exists(witness_dir + "/token") || !is_accessible(witness_dir)) return witness_instance(witness_dir);
  return instance;
}

void add_service_commands(const Service& service, status::Commands& commands) {
  const std::string name = status::shell_word(service.name);
  const bool systemd = service.manager == Service::Manager::kSystemd;
  commands.start = systemd ? "systemctl start " + name : "rc-service " + name + " start";
  commands.restart = systemd ? "systemctl restart " + name : "rc-service " + name + " restart";
  commands.log = systemd ? "journalctl -n 30 -u " + name : "tail -n 30 /var/log/" + name + ".log";
}

}  // namespace

Result<StatusInstance> find_status_instance(const Options& given) {
  std::vector<Service> services = find_services();
  for (Service& witness : find_witness_services()) services.push_back(std::move(witness));
  const std::optional<Service> service = TRY(choose_status_service(given, services));
  StatusInstance instance = status_instance_of(given, service);
  instance.service = service;
  for (const Service& other : services)
    if (!service || other.name != service->name) instance.other_services.push_back(other.name);
  return instance;
}

status::Commands commands_for(const StatusInstance& instance) {
  const Options& options = instance.options;
  const Layout& layout = instance.layout;
  Options defaults(all_options());  // what a command without flags would use
  defaults.forgive_files();
  (void)defaults.load({}, {});
  const auto flag = [&](const std::string& name, const std::string& value) {
    return value.empty() || value == defaults.text(name) ? "" : " --" + name + " " + status::shell_word(value);
  };
  status::Commands commands;
  commands.flags = flag("data-dir", layout.data_dir) + flag("https-listen-port", options.text("https-listen-port"));
  commands.upgrade_flags = flag("run-dir", layout.run_dir) + flag("instance", layout.instance);
  if (!instance.service)
    commands.status +=
        flag("data-dir", layout.data_dir) + (instance.pid == 0 ? flag("config", options.text("config")) : "");
  else if (!instance.other_services.empty())
    commands.status += " --service " + status::shell_word(instance.service->name);
  if (instance.service) add_service_commands(*instance.service, commands);
  if (layout.run_dir != defaults.text("run-dir"))
    commands.local_kubectl = "skerry kubectl -s " + status::shell_word("unix://" + layout.api_socket());
  const bool is_server = instance.role == status::Role::kServer || instance.role == status::Role::kHub;
  if (is_server && kubeconfig_file(options) != default_kubeconfig(""))
    commands.kubectl += " --kubeconfig " + status::shell_word(kubeconfig_file(options));
  return commands;
}

}  // namespace skerry::app
