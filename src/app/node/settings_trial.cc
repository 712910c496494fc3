#include "app/node/settings_trial.h"

#include <thread>

#include "app/commands/exit_error.h"
#include "app/config/hub_settings.h"
#include "app/node/lifecycle.h"
#include "app/node/upgrading.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/process.h"
#include "lib/os/signals.h"
#include "ops/enrollment/applicant.h"
#include "ops/upgrade/record.h"

namespace skerry::app {
namespace {

constexpr int kMaxTrialStarts = 2;  // One power cut does not fail a trial.
constexpr seconds kTimeToRestart{20};

void undo_after_timeout(const node_settings::SettingsStore& store, const node_settings::Trial& trial,
                        const std::string& executable) {
  sleep_for(trial.timeout);
  for (;; sleep_for(seconds(5))) {
    const std::string obstacle = store.trial().value_or(trial).obstacle;
    const Status undone = store.undo_trial(
        trial.version.id, obstacle.empty() ? "it did not reach its cluster and its hub in time" : obstacle);
    if (undone) break;
    if (undone.error().is(Reason::kNotFound)) return;
  }
  request_restart();
  sleep_for(kTimeToRestart);  // The process may hang in its start.
  LOG_ERROR("settings", begin_anew_as(executable).message);
}

Status probe_settings(const Options& options, const Layout& layout, const Json& hub, int stop_fd) {
  if (const auto trouble = os::read_file(layout.trouble_file()))
    return internal_error("the server does not serve: " + std::string(trim(*trouble)));
  if (!os::exists(layout.ready_file())) return internal_error("it did not become ready");
  if (options.text("hub").empty()) return {};
  const fleet::KnownHub known{{json::str(hub, "current"), json::str(hub, "next")},
                              json::strings(json::find(hub, "addresses"))};
  return enrollment::probe_hub(options.text("hub"), options.text("hub-proxy"), known, stop_fd);
}

}  // namespace

int run_with_settings_trial(const Layout& layout, const std::function<int()>& run) {
  const node_settings::SettingsStore store(layout.data_dir);
  std::optional<node_settings::Trial> trial = store.trial();
  if (!trial || running_process(layout) != 0) return run();
  const std::string id = trial->version.id, executable = os::own_executable();
  const Status counted = ++trial->starts > kMaxTrialStarts ? internal_error("Skerry exited twice during the trial")
                                                           : store.write_trial(*trial);
  if (!counted && store.undo_trial(id, counted.error().message)) return run();

  os::block_signals();
  std::thread(undo_after_timeout, store, *trial, executable).detach();
  (void)os::remove_file(exit_error_file(layout));
  const int code = run();
  if (code != 0 && store.undo_trial(id, os::read_file(exit_error_file(layout)).value_or("Skerry could not start")))
    LOG_ERROR("settings", begin_anew_as(executable).message);
  return code;
}

node_settings::Host settings_host(const Options& options, const Layout& layout) {
  const auto check = [](const node_settings::Stored& stored, const node_settings::Version& version) {
    return check_settings_change(Invocation::of_process(), stored, version);
  };
  const auto check_in_effect = [](const node_settings::Stored& stored) {
    return check_settings_in_effect(Invocation::of_process(), stored);
  };
  const auto is_upgrading = [directory = layout.upgrade_dir()] {
    const auto record = upgrade::read_record(directory);
    return record && !upgrade::is_over(record->phase);
  };
  return {.store = node_settings::SettingsStore(layout.data_dir),
          .check = check,
          .check_in_effect = check_in_effect,
          .is_upgrading = is_upgrading,
          .restart = request_restart,
          .probe = std::bind_front(probe_settings, std::cref(options), layout)};
}

}  // namespace skerry::app
