// How the tools whose objects become Applications differ in applying a release. Pure.
#pragma once

#include <string_view>

#include "lib/json/json.h"

namespace skerry::gitops {

// The defaults are the rules of an Application that a user has written.
struct ToolRules {
  std::string_view name = "Skerry";  // stored in the status

  // Hooks. The first five fields determine the steps, so a run keeps the values with which it began.
  bool reads_argo_annotations = true;
  bool runs_rollback_hooks = true;
  bool orders_hooks_by_name = false;              // within one weight; otherwise by kind first
  bool deletes_hooks_at_end = false;              // of the whole run; otherwise at the end of their phase
  bool updates_install_hooks = false;             // see is_updated_in_place()
  bool reruns_completed_hooks = true;             // even if their delete policy lacks before-hook-creation
  bool deletes_earlier_hooks_on_failure = false;  // those with hook-succeeded
  bool reinstalls_failed_release = false;         // one whose installation by Helm has failed; otherwise it is upgraded
  enum class FailedDeleteHook { kContinues, kOrphans, kBlocks };
  FailedDeleteHook failed_delete_hook = FailedDeleteHook::kContinues;

  // Whether the last wave has to become healthy. Its health is reported in any case.
  enum class Wait { kAlways, kBeforeHooks, kAfterHooks, kNever };
  Wait waits = Wait::kAlways;
  bool reports_health_beyond_wait_for = false;

  bool prunes_before_waiting = false;  // otherwise when the run has succeeded
  bool prunes_blockers = true;         // see blockers.h
  bool orphans_without_prune = false;  // otherwise a removed object is pruned once spec.prune is set
  bool orphans_dependents = false;     // of the objects that it prunes
  bool requires_server_dry_run = true;
  bool shares_objects = false;        // with the Application that owns them; otherwise the release is refused
  bool keeps_injected_values = true;  // see drop_filled_placeholders()
  bool ignores_only_drift = false;    // A release that changes a field of spec.ignore writes it.

  // When a Job that has finished and was deleted runs again with the same manifest.
  enum class Rerun { kNever, kInNextRun, kAsDrift };
  Rerun reruns_jobs = Rerun::kNever;
};

ToolRules rules_of(const Json& application);
// The defaults for an unknown name, as in the record of an earlier version.
const ToolRules& rules_named(std::string_view name);

}  // namespace skerry::gitops
