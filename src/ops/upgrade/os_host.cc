#include "ops/upgrade/os_host.h"

#include <chrono>
#include <cstdlib>

#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/process.h"
#include "lib/os/tools.h"
#include "ops/upgrade/os_status.h"

namespace skerry::upgrade {
namespace {

constexpr std::chrono::seconds kOsCommandTimeout{30};
constexpr const char* kSysupdate = "systemd-sysupdate";
constexpr const char* kSysupdateInstall =
    R"(PATH=$PATH:/usr/lib/systemd; systemd-sysupdate update "$OS_UPDATE_VERSION")";
constexpr const char* kPrintImageVersion =
    R"(f=/etc/os-release; [ -e $f ] || f=/usr/lib/os-release; . $f; echo "${IMAGE_VERSION:?is not set in $f}")";
// Standard input is the lock. The command does not inherit it, because it may start daemons.
constexpr const char* kRunDetached = R"sh(exec 9<&0
(
  /bin/sh -c "$1" </dev/null >"$2/update.log" 2>&1 9<&-
  code=$?
  sync
  printf '%s %s\n' $code "$(tail -c 200 "$2/update.log")" >"$2/result"
) &)sh";

os::SpawnOptions in_host_shell(const OsHost& host, const std::string& command) {
  os::SpawnOptions options;
  options.argv = {"/bin/sh", "-c", command};
  options.env = host.environment;
  options.new_session = true;
  return options;
}

}  // namespace

bool OsHost::has_version() const { return !version_command.empty() || update_command == kSysupdate; }

Result<std::string> OsHost::running_version() const {
  const std::string command = version_command.empty() ? kPrintImageVersion : version_command;
  const os::CommandResult result = TRY(os::run_command(in_host_shell(*this, command), kOsCommandTimeout));
  if (result.exit_code != 0) return os::tool_error("os-version-command", result);
  std::string version(trim(result.output));
  if (is_os_version(version)) return version;
  return Error(Reason::kInvalid,
               "os-version-command printed " + in_quotes(version.substr(0, 100)) + ", which is not a version");
}

Status OsHost::start_update(const std::string& version, const os::Fd& lock) const {
  os::SpawnOptions options = in_host_shell(*this, kRunDetached);
  options.argv.insert(options.argv.end(),
                      {"sh", update_command == kSysupdate ? kSysupdateInstall : update_command, directory()});
  options.env.insert(options.env.end(), {"OS_UPDATE_VERSION=" + version, "OS_UPDATE_DIR=" + files_directory()});
  options.stdin_fd = lock.get();
  const pid_t shell = TRY(os::spawn(options));
  TRY(os::wait_for(shell));
  return {};
}

std::optional<Status> OsHost::update_result() const {
  const std::string text = os::read_file(directory() + "/result", 4096).value_or("");
  const size_t space = text.find(' ');
  const auto code = parse_int(text.substr(0, space));
  if (!code || space == std::string::npos) return std::nullopt;
  if (*code == 0) return Status();
  return Status(os::tool_error("os-update-command", {static_cast<int>(*code), text.substr(space)}));
}

Status OsHost::clear_update_result() const { return os::remove_file(directory() + "/result"); }

Status OsHost::reboot() const {
  const auto result = os::run_command(in_host_shell(*this, reboot_command), kOsCommandTimeout);
  // A command that works may never return, or be killed by the shutdown.
  if (!result) return result.error().is(Reason::kTimeout) ? Status() : result.error();
  if (result->exit_code == 0 || result->exit_code > 128) return {};
  return os::tool_error("os-reboot-command", *result);
}

std::vector<std::string> os_command_environment() {
  const char* path = std::getenv("PATH");
  std::vector<std::string> environment{"PATH=" + (path != nullptr ? std::string(path) + ":" : "") +
                                       "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"};
  for (const char* name : {"HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "http_proxy", "https_proxy", "no_proxy"})
    if (const char* value = std::getenv(name)) environment.push_back(std::string(name) + "=" + value);
  return environment;
}

}  // namespace skerry::upgrade
