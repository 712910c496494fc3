#include "app/commands/status.h"

#include <sys/stat.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <iostream>

#include "app/commands/command_line.h"
#include "app/commands/exit_error.h"
#include "app/commands/status_instance.h"
#include "app/commands/status_probes.h"
#include "app/node/enrolling.h"
#include "app/node/lifecycle.h"
#include "control/cluster/datastore.h"
#include "embedded/version.h"
#include "kube/auth/bundle.h"
#include "kube/auth/certificates.h"
#include "kube/auth/rotation.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/sysinfo.h"
#include "net/selftest/data_path_monitor.h"
#include "node/join/join.h"
#include "ops/status/assess.h"
#include "ops/status/print.h"
#include "ops/upgrade/record.h"

namespace skerry::app {
namespace {

// A server renews its certificates 90 days before they expire, and an agent after half of their lifetime.
constexpr std::chrono::days kCertificateWarning{30};

status::Process state_of_process(const StatusInstance& instance) {
  if (!instance.accessible) return status::Process::kNoAccess;
  if (instance.role == status::Role::kUnknown) return status::Process::kNotInstalled;
  if (instance.pid == 0) return status::Process::kStopped;
  if (instance.role == status::Role::kWitness) return status::Process::kRunning;
  const std::string ready_pid = os::read_file(instance.layout.ready_file(), 64).value_or("");
  return trim(ready_pid) == std::to_string(instance.pid) ? status::Process::kRunning : status::Process::kStarting;
}

Result<WallTime> certificate_expiry(const Result<std::string>& pem) {
  if (!pem) return pem.error();
  return TRY(auth::parse_certificate(*pem)).not_after;
}

std::vector<status::Certificate> agent_certificates(const std::string& identity_file) {
  const auto identity = kept_identity(identity_file);
  if (!identity) return {{"client", identity.error(), kCertificateWarning}};
  const seconds warning = identity->lifetime.count() > 0 ? identity->lifetime / 4 : kCertificateWarning;
  return {{"client", certificate_expiry(identity->client.cert_pem), warning},
          {"serving", certificate_expiry(identity->serving.cert_pem), warning}};
}

std::optional<status::FailedUpgrade> last_failed_upgrade(const Layout& layout) {
  const auto record = upgrade::read_record(layout.upgrade_dir());
  struct stat file {};
  if (!record || ::stat((layout.upgrade_dir() + "/record.json").c_str(), &file) != 0) return std::nullopt;
  if (!upgrade::is_over(record->phase) || record->phase == upgrade::Phase::kDone) return std::nullopt;
  return status::FailedUpgrade{record->to, record->message, WallTime(seconds(file.st_mtime))};
}

void add_facts_from_files(const StatusInstance& instance, status::Facts& facts) {
  const Layout& layout = instance.layout;
  facts.stale_addresses = stale_address_settings(instance.options, layout);
  facts.failed_upgrade = last_failed_upgrade(layout);
  if (instance.pid == 0) facts.exit_error = os::read_file(exit_error_file(layout)).value_or("");
  else facts.data_path_fault = os::read_file(data_path_file(layout)).value_or("");
  facts.enrollment = os::read_file(enrollment_state_file(layout)).value_or("");
  if (instance.role == status::Role::kAgent) {
    const std::string identity_file = layout.agent_dir() + "/identity.json";
    facts.joined = os::exists(identity_file);
    if (facts.joined) facts.certificates = agent_certificates(identity_file);
    return;
  }
  facts.is_member = is_member(layout);
  if (instance.pid != 0) facts.server_start_error = trim(os::read_file(layout.trouble_file()).value_or(""));
  for (const std::string name : auth::kLeafNames)
    if (const std::string file = layout.server_dir() + "/tls/" + name + ".crt"; os::exists(file))
      facts.certificates.push_back({name, certificate_expiry(os::read_file(file)), kCertificateWarning});
  for (const std::string name : auth::kAuthorityNames)
    if (const auto expiry =
            auth::expiry_of_chain(os::read_file(layout.server_dir() + "/tls/" + name + ".crt").value_or("")))
      facts.certificates.push_back({name, *expiry, auth::kRenewBefore, true});
}

status::Facts gather_status_facts(const StatusInstance& instance, milliseconds timeout) {
  const Options& options = instance.options;
  status::Facts facts;
  facts.name = node_name(options);
  facts.version = embedded::kVersion;
  facts.build_time = parse_rfc3339(embedded::kCommitDate).value_or(WallTime{});
  facts.data_dir = instance.layout.data_dir;
  facts.role = instance.role;
  facts.has_node =
      facts.role == status::Role::kAgent || (facts.role == status::Role::kServer && !options.flag("disable-agent"));
  facts.commands = commands_for(instance);
  facts.other_services = instance.other_services;
  for (const char* name : {"token", "agent-token", "hub-token", "datastore-password"})
    facts.secrets.push_back(options.text(name));
  facts.process = state_of_process(instance);
  facts.pid = instance.pid;
  facts.config_errors = instance.config_errors;
  facts.disk = disk_of_nearest_directory(facts.data_dir);
  const os::MemoryInfo memory = os::memory_info();
  facts.memory_bytes = memory.total;
  facts.available_memory_bytes = memory.available;
  facts.hub_url = options.text("hub");
  facts.server_url = options.text("server");
  while (facts.server_url.ends_with('/')) facts.server_url.pop_back();
  if (instance.accessible) {
    if (facts.role != status::Role::kWitness) add_facts_from_files(instance, facts);
    probe_instance(instance, timeout, facts);
  }
  facts.now = SystemClock().now();
  return facts;
}

Status check_status_flags(const Options& options) {
  if (!options.rest().empty()) return Error(Reason::kBadRequest, "unexpected argument " + in_quotes(options.rest()[0]));
  const milliseconds timeout = options.duration("timeout");
  if (timeout >= seconds(1) && timeout <= seconds(60)) return {};
  return Error(Reason::kBadRequest, "--timeout must be between 1s and 60s");
}

// Returns only for a usage error.
Status execute_status(const Options& options) {
  TRY(check_status_flags(options));
  log::set_level(log::Level::kError);
  const StatusInstance instance = TRY(find_status_instance(options));
  const status::Report report = status::assess(gather_status_facts(instance, options.duration("timeout")));
  if (options.text("output") == "json")
    std::cout << status::to_json(report).dump(2, ' ', false, Json::error_handler_t::replace) << "\n";
  else std::cout << status::to_screen(report);
  const bool written = std::cout.flush() && std::fflush(stdout) == 0;
  std::_Exit(written && report.healthy() ? 0 : 1);  // see probe_instance()
}

}  // namespace

std::vector<Option> status_options() {
  std::vector<Option> table = {
      {"output", 'o', OptionType::kString, "text", "General", "Output format; json lists every problem in full",
       "text|json"},
      {"service", 0, OptionType::kString, "", "General", "Service to report on, if this host has several", "NAME"},
      {"timeout", 0, OptionType::kString, "3s", "General", "Time to wait for each response, from 1s to 60s",
       "DURATION"}};
  for (Option option : all_options()) {
    if (option.letter == 'o') option.letter = 0;
    table.push_back(option);
  }
  return table;
}

// Unlike run_command(), this leaves errors in the configuration files to the report.
int run_status(const Args& args) {
  if (const auto code = handle_usage("status", args)) return *code;
  Options options(status_options());
  options.forgive_files();
  Status result = options.load(args, process_environment());
  if (result) result = execute_status(options);
  std::cerr << "skerry status: " << result.error().message << "\n";
  return 2;
}

}  // namespace skerry::app
