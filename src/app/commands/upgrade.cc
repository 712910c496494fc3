// `skerry upgrade`: fetches a version, hands it to the Skerry that runs here, and tells what came of it.
#include <signal.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "app/commands/command_line.h"
#include "app/commands/command_table.h"
#include "app/commands/departure.h"
#include "app/commands/service_settings.h"
#include "app/commands/usage.h"
#include "app/config/k3s_settings.h"
#include "app/config/layout_settings.h"
#include "app/node/upgrading.h"
#include "kube/api/mesh.h"
#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "lib/base/version_skew.h"
#include "lib/os/files.h"
#include "ops/node_settings/store.h"
#include "ops/upgrade/package.h"
#include "ops/upgrade/staging.h"

namespace skerry::app {
namespace {

constexpr seconds kTimeToBegin{120};

void print_line(const std::string& line) {
  std::puts(line.c_str());
  std::fflush(stdout);
}

bool is_rollback(const std::string& argument) { return argument == "rollback" || argument == "back"; }

// False: there is nothing to do.
Result<bool> bring_wanted(const Options& options, const upgrade::Machine& machine, std::string word) {
  const std::string next = upgrade::next_of(machine.executable, machine.instance), own = bare_version(machine.build);
  const bool rolls_back = is_rollback(word);
  if (const std::string file = rolls_back ? upgrade::previous_of(machine.executable) : options.text("executable");
      !file.empty()) {
    if (rolls_back && !os::exists(file))
      return Error(Reason::kNotFound, "cannot roll back: there is no previous version at " + file +
                                          ". Use `skerry upgrade VERSION` instead");
    TRY(upgrade::copy_executable(file, next));
    return true;
  }
  if (!upgrade::is_plain_name(word))
    return Error(Reason::kBadRequest,
                 in_quotes(word) + " is not a valid version or channel. For a file, use --executable");
  const auto releases = TRY(upgrade::open_releases(machine));
  const bool is_channel = !SemanticVersion::parse(bare_version(word));
  if (is_channel) word = TRY(releases->version_in(word));
  // Nobody signs a channel: it leads forward only.
  if (bare_version(word) == own || (is_channel && is_later_version(own, bare_version(word)))) return false;
  print_line("fetching " + word);
  TRY(upgrade::bring(machine, *releases, word));
  return true;
}

Status follow_upgrade(const upgrade::Machine& machine) {
  const SystemClock clock;
  MonoTime alive = clock.mono();
  for (upgrade::Phase told = upgrade::Phase::kStaged;; sleep_for(milliseconds(100))) {
    const auto record = upgrade::read_record(machine.dir);
    if (!record) return internal_error("the upgrade's status file is missing: see Skerry's log");
    // Whichever version stays starts once more.
    for (const MonoTime due = clock.mono() + kTimeToBegin; upgrade::is_over(record->phase) && clock.mono() < due;
         sleep_for(milliseconds(100)))
      if (const pid_t pid = machine.running(); pid != 0 && machine.look(pid).down.empty()) break;
    if (record->phase == upgrade::Phase::kDone) return print_line(record->message), Status();
    if (upgrade::is_over(record->phase))
      return internal_error("not upgraded to " + record->to + ": " + record->message);
    if (std::exchange(told, record->phase) != record->phase && told == upgrade::Phase::kTrying)
      print_line("trying " + record->to);
    if (told != upgrade::Phase::kStaged && machine.running() != 0) alive = clock.mono();
    if (clock.mono() - alive > kTimeToBegin)
      return Error(Reason::kTimeout, "the upgrade is not progressing. Restart the service to resume it");
  }
}

Status upgrade_machine(const Options& options) {
  if (options.rest().size() > 1) return wrong_arguments("upgrade", options.rest());
  const std::string word = options.rest().empty() ? "stable" : options.rest()[0];
  if (::geteuid() != 0) return Error(Reason::kForbidden, "this needs root. Run it with sudo");
  upgrade::Machine machine = machine_to_upgrade(options, layout_of(options));
  const auto last = upgrade::read_record(machine.dir);
  if (word == "status") {
    print_line(!last ? "this machine has not been upgraded"
                     : last->to + ": " + std::string(upgrade::name_of(last->phase)) +
                           (last->message.empty() ? "" : ": " + last->message));
    return {};
  }
  TRY(upgrade::check_not_packaged(machine.executable));
  const pid_t pid = machine.running();
  if (pid == 0)
    return Error(Reason::kServiceUnavailable,
                 "skerry is not running on this host. Start it, or upgrade with install.sh");
  os::Fd lock = TRY(upgrade::lock_upgrades(machine.dir));
  std::error_code unknown;
  if (!std::filesystem::equivalent("/proc/" + std::to_string(pid) + "/exe", machine.executable, unknown))
    return Error(Reason::kConflict, "the running executable is not " + machine.executable +
                                        ". Run this command with the running one, or restart the service");
  // A rollback may be what repairs the cluster.
  const bool force = options.flag("force") || is_rollback(word);
  if (const Status may_go = check_own_departure(options, departure::Action::kUpgrade, force); !may_go)
    return Error(Reason::kConflict, may_go.error().message + " To upgrade anyway, add --force");
  // Each trial would blame its own change for the other's faults.
  if (!force && node_settings::SettingsStore(layout_of(options).data_dir).trial())
    return Error(Reason::kConflict, "this machine is trying new settings from its hub, for at most upgrade-timeout");
  if (!TRY(bring_wanted(options, machine, word)))
    return print_line("this is Skerry " + bare_version(machine.build) + " already"), Status();
  // Without the ID of a plan's last order, the plan would repeat that order and undo a rollback.
  const auto staged = upgrade::stage(machine, last ? last->id : "", machine.look(machine.running()));
  if (!staged) {
    (void)os::remove_file(upgrade::next_of(machine.executable, machine.instance));
    return staged.error();
  }
  // It does not ask whether the mesh is used, because a rollback must not wait for the API.
  if (is_later_version(api::mesh::kFirstVersion, staged->to) &&
      !is_later_version(api::mesh::kFirstVersion, machine.build))
    std::fprintf(stderr,
                 "Warning: Skerry %s has no service mesh. AuthorizationPolicies will no longer be enforced on this "
                 "node, or on any node while this is the leading server.\n",
                 staged->to.c_str());
  lock.reset();
  if (const pid_t serves = machine.running(); serves != 0) ::kill(serves, SIGHUP);
  return follow_upgrade(machine);
}

// A channel may have any name, so a near miss of a subcommand is pointed out only after it has failed as a channel.
Status upgrade_or_suggest(const Options& options) {
  Status upgraded = upgrade_machine(options);
  if (upgraded || options.rest().size() != 1) return upgraded;
  const std::string& argument = options.rest()[0];
  const std::string_view meant = mistyped(argument, subcommands_of(*find_command("upgrade"), ""));
  if (meant.empty()) return upgraded;
  return Error(upgraded.error().reason, "cannot upgrade to the channel " + in_quotes(argument) + " (did you mean " +
                                            in_quotes(meant) + "?): " + upgraded.error().message +
                                            help_pointer("upgrade"));
}

// The settings of the service that is named, or of the only one, come before those of the command line.
Result<Args> with_settings_of_service(Args args) {
  Options given(upgrade_options());
  given.forgive_files();
  if (!given.load(args, process_environment()) || given.help_wanted() || given.source("data-dir").starts_with("--"))
    return args;
  return add_service_settings(given.text("service"), std::move(args));
}

}  // namespace

int run_upgrade(const Args& args) {
  const auto all = with_settings_of_service(args);
  if (!all) return std::fprintf(stderr, "skerry upgrade: %s\n", all.error().message.c_str()), 2;
  return run_command({.name = "upgrade", .table = upgrade_options(), .takes_words = true, .run = upgrade_or_suggest},
                     *all);
}

}  // namespace skerry::app
