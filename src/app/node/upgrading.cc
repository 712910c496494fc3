#include "app/node/upgrading.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>

#include "app/commands/own_server.h"
#include "app/config/layout_settings.h"
#include "app/node/lifecycle.h"
#include "app/node/sealing.h"
#include "app/node/upgrade_data.h"
#include "embedded/version.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "lib/os/files.h"
#include "lib/os/process.h"
#include "lib/os/signals.h"
#include "lib/os/sysinfo.h"
#include "ops/local_api/local_api.h"
#include "ops/upgrade/os_data.h"
#include "ops/upgrade/record.h"
#include "ops/upgrade/trial.h"

namespace skerry::app {
namespace {

// install.sh notes there where it found the release, and the key that signs the releases at that location.
constexpr const char* kReleasesNote = "/etc/skerry/releases";
constexpr const char* kReleaseKey = "/etc/skerry/release-key.pub";
constexpr std::chrono::seconds kTimeToAnswer{10};

std::string place_of_releases(const Options& options) {
  if (const std::string given = options.text("upgrade-from"); !given.empty())
    return given.find("://") == std::string::npos ? absolute_folder(given) : given;
  const std::string note = os::read_file(kReleasesNote, 4096).value_or("");
  return std::string(trim(std::string_view(note).substr(note.find('\n') + 1)));
}

std::string signers_of_releases(const Options& options) {
  std::string given = options.text("upgrade-signers-file");
  if (given.empty() && options.text("upgrade-from").empty() && os::exists(kReleaseKey)) return kReleaseKey;
  return given;
}

upgrade::Health health_of(const Options& options, const Layout& layout, pid_t pid) {
  if (trim(os::read_file(layout.ready_file(), 64).value_or("")) != std::to_string(pid))
    return {"it did not become ready"};
  if (const auto trouble = os::read_file(layout.trouble_file()))
    return {"the server does not serve: " + std::string(trim(*trouble))};
  upgrade::Health health{.has_default_route = has_default_route()};
  if (!os::exists(layout.api_socket())) {
    auto server = own_server(options, layout);
    if (!server) return {server.error().message};
    server->timeout = kTimeToAnswer;
    health.in_touch = ask_for_state(*server, "", SystemClock()).has_value();
    return health;
  }
  const auto pods = ask_own_node(layout, "/api/v1/pods", kTimeToAnswer);
  if (!pods) return {"the node does not answer: " + pods.error().message};
  health.pods = upgrade::pods_in(json::parse_json(*pods).value_or(Json()));
  health.in_touch = ask_own_node(layout, kUplinkPath, kTimeToAnswer).value_or("silent").empty();
  health.network_fault = ask_own_node(layout, kPodNetworkPath, kTimeToAnswer).value_or("the node does not answer");
  health.has_pod_network = health.network_fault.empty();
  return health;
}

// A process that was killed shows no files any more some time before it lets go of its lock.
pid_t running_or_waited_for(const Layout& layout) {
  for (int tries = 0; tries < 600; ++tries, sleep_for(milliseconds(50))) {
    if (const pid_t pid = running_process(layout); pid != 0) return pid;
    // Not before: the number in it may be this process', which would then seem to run.
    const os::Fd lock(::open(layout.lock_file().c_str(), O_RDONLY | O_CLOEXEC));
    if (!lock || ::flock(lock.get(), LOCK_EX | LOCK_NB) == 0) break;
  }
  return 0;
}

}  // namespace

std::vector<std::string> own_command_line() {
  const std::string line = os::read_file("/proc/self/cmdline").value_or("");
  const auto words = split(line, '\0');
  return {words.begin(), words.end() - 1};
}

Error begin_anew_as(const std::string& executable, std::vector<std::string> words) {
  std::vector<char*> argv;
  for (std::string& word : words) argv.push_back(word.data());
  argv.push_back(nullptr);
  ::alarm(0);
  ::execv(executable.c_str(), argv.data());
  return errno_error("starting " + executable, errno);
}

upgrade::Machine machine_to_upgrade(const Options& options, const Layout& layout) {
  return {.dir = layout.upgrade_dir(),
          .executable = os::own_executable(),
          .instance = layout.instance,
          .build = std::string(embedded::kVersion) + " " + embedded::kGitCommit,
          .releases = place_of_releases(options),
          .signers_file = signers_of_releases(options),
          .timeout = options.duration("upgrade-timeout"),
          .soak = options.duration("upgrade-soak"),
          .running = [layout] { return running_process(layout); },
          .look = [&options, layout](pid_t pid) { return health_of(options, layout, pid); },
          .save_data = [&options, layout](const std::string& to) { return save_upgrade_data(options, layout, to); },
          .examine_data = [layout](const std::string& saved) { return examine_server_data(layout, saved); },
          .restore_keys = [layout](const std::string& from,
                                   const std::string& aside) { return restore_damaged_keys(layout, from, aside); },
          .prepare_rollback = [layout](const std::string& from,
                                       const std::string& aside) { return prepare_data_rollback(layout, from, aside); },
          .finish_rollback = [layout](const std::string& from) { return finish_data_rollback(layout, from); }};
}

upgrade::OsHost host_to_update(const Options& options, const Layout& layout) {
  upgrade::OsHost host{.machine = machine_to_upgrade(options, layout),
                       .update_command = options.text("os-update-command"),
                       .version_command = options.text("os-version-command"),
                       .reboot_command = options.text("os-reboot-command"),
                       .environment = upgrade::os_command_environment(),
                       .boot_id = os::boot_id()};
  const std::string from = options.text("os-update-from");
  host.machine.releases = from.empty() || from.find("://") != std::string::npos ? from : absolute_folder(from);
  host.machine.signers_file = options.text("upgrade-signers-file");  // Skerry's release key signs no OS update.
  return host;
}

Result<std::function<Status()>> prepare_upgrade_for_restore(const Options& options, const Layout& layout) {
  const upgrade::Machine machine = machine_to_upgrade(options, layout);
  if (const Status finished = upgrade::finish_begun_rollback(machine); !finished) {
    // The restore cures a store that cannot be rolled back, but no other file.
    if (has_files_to_roll_back(layout, machine.saved_dir()).value_or(true)) return finished.error();
    LOG_WARN("upgrade", finished.error().message);
  }
  return std::function<Status()>(
      [machine] { return upgrade::give_up(machine, "it was ended for the restore of a snapshot"); });
}

Status serve_with_upgrades(const Options& options, Result<Ending> (*serve)(const Options&)) {
  const Layout layout = layout_of(options);
  const std::string executable = os::own_executable();
  if (!options.text("os-update-command").empty() && !upgrade::is_on_trial())
    if (const Status guarded = upgrade::guard_data_in_os_update(host_to_update(options, layout), SystemClock().now());
        !guarded)
      LOG_WARN("upgrade", "the data cannot be rolled back with this OS update: " << guarded.error().message);
  const auto record = TRY(upgrade::read_record_at_start(layout.upgrade_dir()));
  if (record && !upgrade::is_over(record->phase) && !upgrade::is_on_trial()) {
    os::block_signals();
    os::notify_service_manager("READY=1\nSTATUS=trying Skerry " + record->to);
    upgrade::Machine machine = machine_to_upgrade(options, layout);
    machine.running = [&layout] { return running_or_waited_for(layout); };
    const upgrade::Sequel sequel = TRY(upgrade::carry_on(machine, own_command_line()));
    os::notify_service_manager("STATUS=");
    if (sequel == upgrade::Sequel::kStop) return {};
    if (sequel == upgrade::Sequel::kRestart) return begin_anew_as(record->executable);
  }
  retry_sealing(options);
  if (TRY(serve(options)) == Ending::kStopped) return {};
  return begin_anew_as(executable);
}

}  // namespace skerry::app
