#include "ops/migrate/units.h"

#include <unistd.h>

#include <filesystem>

#include "embedded/agent_unit.h"
#include "embedded/server_unit.h"
#include "lib/base/strings.h"
#include "lib/json/yaml.h"
#include "lib/os/files.h"
#include "lib/os/set_aside.h"
#include "lib/os/tools.h"

namespace skerry::migrate {
namespace {

constexpr std::string_view kMigrationMark = "Written by `skerry migrate from-k3s`";
constexpr char kMigrationDropIn[] = "skerry-migration.conf";
// A copy of k3s's uninstall script relies on k3s-killall.sh to unmount the volumes in the kubelet's directory, ignores
// its exit status, and then deletes that directory. Only a signal stops it. A shell keeps its script open.
constexpr char kStopUninstallScript[] = R"(for file in /proc/$PPID/fd/*; do
  [ -f "$file" ] && head -c 2 "$file" | grep -q '#!' &&
    grep -qsE '^[[:space:]]*(sudo )?rm -(rf|fr) (.* )?"?/var/lib/kubelet/?[*]?"?([ ;]|$)' "$file" || continue
  echo 'Stopping the calling script, because it would delete the data of the volumes in /var/lib/kubelet.' >&2
  kill -KILL $PPID
  exit 1
done
)";

std::string unit_path(const std::string& name) { return "/etc/systemd/system/" + name; }
std::string block_marker() { return record_path("k3s-is-blocked"); }
std::string drop_in_directory(const std::string& service) { return unit_path(service + ".service.d"); }
std::string beside_k3s(const Record& record, const std::string& name) {
  return std::filesystem::path(record.k3s_executable).parent_path() / name;
}
std::string environment_path(const Record& record) { return "/etc/skerry/" + record.service() + ".env"; }

std::string required_mounts(const Record& record, const std::string& also = "") {
  std::string line = "RequiresMountsFor=";
  for (const std::string& path : {record.layout().data_dir, record.storage.to, also})
    if (!path.empty()) line += in_quotes(path) + " ";
  return line;
}

void replace_first(std::string& text, std::string_view from, const std::string& to) {
  text.replace(text.find(from), from.size(), to);
}

Status write_notice_script(const std::string& path, const std::string& message, int exit_code) {
  return os::write_file_atomic(path,
                               "#!/bin/sh\n# " + std::string(kMigrationMark) + ".\n" + kStopUninstallScript + "echo '" +
                                   message + "' >&2\nexit " + std::to_string(exit_code) + "\n",
                               0755);
}

std::vector<std::string> k3s_script_names(const Record& record) {
  return {"k3s-killall.sh", record.k3s_service + "-uninstall.sh"};
}

Status write_drop_in(const std::string& service, const std::string& text) {
  TRY(os::make_dirs(drop_in_directory(service)));
  TRY(os::write_file_atomic(drop_in_directory(service) + "/" + kMigrationDropIn,
                            "# " + std::string(kMigrationMark) + "." + text + "\n"));
  return os::sync_directory(unit_path(""));
}

Status remove_drop_in(const std::string& service) {
  TRY(os::remove_file(drop_in_directory(service) + "/" + kMigrationDropIn));
  (void)::rmdir(drop_in_directory(service).c_str());
  return {};
}

Status remove_unit(const std::string& name) {
  TRY(os::remove_file(unit_path("multi-user.target.wants/" + name)));
  TRY(os::remove_file(unit_path(name)));
  return systemctl({"daemon-reload"});
}

}  // namespace

Status systemctl(std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), "systemctl");
  return os::run_tool(arguments, std::chrono::minutes(10));
}

Status install_worker(const Record& record) {
  const std::string unit = "# " + std::string(kMigrationMark) +
                           ".\n[Unit]\nDescription=Migration from k3s to Skerry\nAfter=network.target\n"
                           "StartLimitIntervalSec=0\n" +
                           required_mounts(record, record.k3s_dir) + "\n\n[Service]\nExecStart=" + record.executable +
                           " migrate resume\nRestart=on-failure\nRestartSec=2s\nOOMScoreAdjust=-999\n\n"
                           "[Install]\nWantedBy=multi-user.target\n";
  TRY(os::write_file_atomic(unit_path(kWorkerService), unit));
  TRY(write_drop_in(record.service(), "\n[Service]\nExecStartPre=" + record.executable + " migrate await-start"));
  return systemctl({"enable", kWorkerService});
}

Status remove_worker() {
  for (const char* service : {"skerry", "skerry-agent"}) TRY(remove_drop_in(service));
  return remove_unit(kWorkerService);
}

bool is_k3s_blocked() { return os::exists(block_marker()); }

Status block_k3s(const Record& record) {
  TRY(write_drop_in(record.k3s_service,
                    " `skerry migrate rollback` removes it.\n[Unit]\nConditionPathExists=!" + block_marker()));
  TRY(systemctl({"daemon-reload"}));
  TRY(os::write_file_atomic(block_marker(), ""));
  for (const std::string& name : k3s_script_names(record)) {
    const auto script = os::read_file(beside_k3s(record, name));
    if (!script && !script.error().is(Reason::kNotFound)) return script.error();
    if (!script || script->find(kMigrationMark) != std::string::npos) continue;
    TRY(os::write_file_atomic(record_path(name), *script, 0755));
    TRY(write_notice_script(beside_k3s(record, name),
                            "Skerry has taken over from k3s. To remove k3s, run: skerry migrate finish", 1));
  }
  return {};
}

Status unblock_k3s(const Record& record) {
  TRY(os::remove_file(block_marker()));
  TRY(os::sync_directory(kRecordDirectory));
  for (const std::string& name : k3s_script_names(record))
    if (os::exists(record_path(name))) {
      const std::string script = TRY(os::read_file(record_path(name)));
      TRY(os::write_file_atomic(beside_k3s(record, name), script, 0755));
      TRY(os::remove_file(record_path(name)));
    }
  TRY(remove_drop_in(record.k3s_service));
  return systemctl({"daemon-reload"});
}

Status check_k3s_is_installed(const Record& record) {
  const std::string keys =
      record.k3s_dir + (record.role == Role::kAgent ? "/agent/server-ca.crt" : "/server/tls/server-ca.key");
  for (const std::string& path : {record.k3s_executable, keys})
    if (!os::exists(path)) return Error(Reason::kGone, "k3s cannot return, because " + path + " is missing");
  if (systemctl({"cat", record.k3s_service})) return {};
  return Error(Reason::kGone, "k3s cannot return, because its service is missing");
}

Status remove_k3s_programs(const Record& record) {
  for (const std::string name : {"kubectl", "crictl", "ctr"}) {
    const std::string link = beside_k3s(record, name);
    std::error_code error;
    if (std::filesystem::read_symlink(link, error).filename() != "k3s") continue;
    TRY(os::remove_file(link));
    if (name == "kubectl") std::filesystem::create_symlink(record.executable, link, error);
  }
  // They stay, because automation may call them. The drop-in stays too, in case automation installs k3s again.
  for (const std::string& name : k3s_script_names(record)) {
    TRY(write_notice_script(beside_k3s(record, name), "k3s has been removed already.", 0));
    TRY(os::remove_file(record_path(name)));
  }
  TRY(os::remove_file(unit_path(record.k3s_service + ".service.env")));
  TRY(remove_unit(record.k3s_service + ".service"));
  return os::remove_file(record.k3s_executable);
}

Status start_skerry(const Record& record) {
  TRY(os::write_file_atomic(kConfigFile, "# " + std::string(kMigrationMark) + ".\n" + json::dump_yaml(record.settings),
                            0600));
  TRY(os::write_file_atomic(environment_path(record), "# Written by Skerry's install.sh.\n" + record.environment,
                            0600));
  std::string unit(record.role == Role::kAgent ? embedded::agent_unit() : embedded::server_unit());
  replace_first(unit, "/usr/local/bin/skerry", record.executable);
  replace_first(unit, "\n\n[Service]", "\n" + required_mounts(record) + "\n\n[Service]");
  TRY(os::write_file_atomic(unit_path(record.service() + ".service"), unit));
  TRY(systemctl({"enable", record.service()}));
  return systemctl({"start", "--no-block", record.service()});
}

bool has_skerry_unit(const Record& record) { return os::exists(unit_path(record.service() + ".service")); }

Status remove_skerry_unit(const Record& record) {
  if (os::read_file(kConfigFile).value_or("").find(kMigrationMark) != std::string::npos || has_skerry_unit(record))
    TRY(os::set_aside(kConfigFile));
  TRY(os::remove_file(environment_path(record)));
  return remove_unit(record.service() + ".service");
}

}  // namespace skerry::migrate
