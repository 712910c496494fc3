// ApplicationPass: one look at one Application. It goes as far as it can without waiting, and writes the status.
//
// pass.cc chooses the release, pass_steps.cc carries it out and holds it, pass_removal.cc takes objects away,
// pass_sources.cc finds the files, pass_hooks.cc runs hooks, pass_pods.cc looks at the pods of workloads,
// pass_intent.cc tells the other Applications what this one wants, pass_helm.cc keeps Helm's release records,
// pass_jobs.cc keeps the results of Jobs, pass_rollback.cc handles failures, pass_restore.cc continues the
// release of a backup, pass_settings.cc waits for the parent, pass_undo.cc handles a deletion by a rollback,
// pass_render.cc renders, pass_identity.cc handles renamed and moved releases, pass_lasting_hooks.cc updates the
// hooks that stay, and pass_hook_rollback.cc undoes them.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "delivery/gitops/applications/inputs.h"
#include "delivery/gitops/applications/intents.h"
#include "delivery/gitops/applications/parents.h"
#include "delivery/gitops/applications/record.h"
#include "delivery/gitops/applications/release_store.h"
#include "delivery/gitops/sources/sources.h"
#include "kube/client/events.h"
#include "lib/base/backoff.h"

namespace skerry::gitops {

class HelmHistory;
struct PendingSettings;
struct Rehearsal;
struct RestoredRelease;
struct RollbackTarget;
struct SavedRelease;

class ApplicationPass {
 public:
  struct Shared {
    client::AddOnContext& context;
    Sources& sources;
    ReleaseStore& releases;
    Interests& interests;
    Intents& intents;
    client::EventRecorder& events;
    const render::Renderer& renderer;
    Translator& translator;
  };
  // From pass to pass. Losing it costs only time.
  struct Memory {
    std::string uid;
    std::set<std::string> agreeing;  // the Account's

    std::string rendered_for;  // digest of the Source's state and the inputs; what came of them:
    std::string rendered, revision, render_error;
    struct {
      std::string names;              // new_apis_of() the latest release, as far as they have been considered
      std::vector<ObjectId> objects;  // that Argo CD would render now, and the release lacks
      std::string error;              // why that is unknown
      std::string revision;           // at which such an object was last missing
    } new_apis;
    std::set<std::string> missing_submodules;  // of those files
    bool lacks_site_values = false;            // the cause of render_error
    bool lacks_files = false;                  // another cause
    // The namespaces and names of the Sources that files_of_clone() has read.
    std::set<std::pair<std::string, std::string>> clones;
    MonoTime render_again{};
    bool rendered_after_restore = false;
    // Whether the latest release still shows what a chart would find in the cluster.
    enum class Rendering {
      kOfUnknownAge,
      kOfThisPass,
      kOutdated,  // The Application has been suspended, or has waited for its dependencies.
    } rendering = Rendering::kOfUnknownAge;
    Backoff renders{seconds(2), seconds(1800)};

    std::pair<int64_t, size_t> step{-1, 0};  // run and step of which the next three speak
    MonoTime step_since{};
    std::set<std::string> written, checked_for_unknown_fields;

    // By the key of a lasting hook: the manifest_mark() and resourceVersion of its last successful dry run.
    std::map<std::string, std::string> valid_hooks;

    std::optional<MonoTime> waits_since;  // for other Applications to read their files, before a removal

    std::optional<MonoTime> unhealthy_since;  // while all steps are done

    struct SettingsWait {
      std::string inputs{}, message{};
      MonoTime since{};
      milliseconds poll{0};
      std::set<std::string> fetches{};  // the SettingsCheck's
    };
    SettingsWait settings_wait;

    std::string helm_record_error;  // reported last

    Backoff retries{milliseconds(250), seconds(60)};
    Backoffs repairs{milliseconds(250), seconds(300)};  // against a controller that wants an object otherwise
  };

  ApplicationPass(const Shared& shared, Memory& memory, const api::Object& application);
  Result<client::Outcome> run();

 private:
  Status keep();
  Status set_finalizer(bool wanted);
  std::optional<Release> newest_release();
  const Release* healthy_release();
  Json previous_object(const ObjectId& id);
  Json paths_to_rewrite(const Release& next) const;
  Result<Release> render(const Inputs& inputs, Result<Release> last);
  Result<Release> render_files(const Inputs& inputs, const tree::Tree& files, Result<Release> last);
  std::string new_apis_of(const Release& release);
  void observe_objects_of_new_apis();
  std::string new_apis_note() const;
  Result<Release> check_new_apis(const Inputs& inputs, const tree::Tree& files, render::Cluster cluster, Release last);
  Status amend_release(Release& release, const std::vector<Release::Item>& items);
  void show_notes(const std::vector<std::string>& notes);
  Status consider(const Release& latest);
  bool may_begin(const Release& latest, const Rehearsal& rehearsal);
  void settle_health();
  void observe_dependencies();
  bool dependencies_are_ready();
  Status begin(const std::string& id, Release release, const std::string& occasion, const ChangedObjects& changes,
               const std::set<std::string>& skipped_jobs = {});
  void hinder(const char* reason, const std::string& message, bool fault);
  Status report(const Summary& summary);
  Status save();
  void tell(bool warning, std::string_view reason, const std::string& message);
  void again_in(std::chrono::nanoseconds delay);

  Result<PendingSettings> pending_settings(const std::string& inputs);
  void wait_for_settings(const PendingSettings& pending);
  Status postpone_render_failure();
  Result<bool> awaits_settings(const Release& latest, const std::string& occasion);
  bool prunes_or_runs_hooks(const Release& release, const std::string& occasion) const;

  std::vector<ReleaseStep> current_steps() const;
  Status walk();
  bool repairs_drift() const;
  bool hook_is_running() const;
  bool running_hook_exists();
  Result<Json> helm_release();
  static std::string actions_without_hooks(const Json& helm_release);
  Result<bool> is_disabled_hook(const std::vector<ReleaseStep>& steps);
  bool replaces_running_hook(const Release& next) const;
  bool waits_for_health(const std::vector<ReleaseStep>& steps) const;
  Result<Health> take_step(const std::vector<ReleaseStep>& steps);
  void report_ignored_fields(const ReleaseStep& step);
  Health health_after_hooks() const;
  Health limit_by_timeout(Health health);
  Health apply_wave(const std::vector<ReleaseStep>& steps);
  struct Applied {
    Health health{};
    bool is_written = false;
    bool is_awaited = true;
  };
  Applied apply_item(const Release::Item& item);
  void forget_rendering();
  void render_again();
  void note_contested(const ObjectId& id, const Comparison& found);
  void hold(const Release::Item& item, bool reached);
  bool has_relevant_health(const Release::Item& item) const;
  Health health_of_live(const Json& live);
  Health counted_health(const ObjectId& id, Health health);
  void observe_named_objects();
  Health trouble(const Error& error);
  Health failed_read(const Error& error);
  Health note_health(const ObjectId& id, Health health);
  void observe_uncounted(const ObjectId& id, Health health);
  Health observe(const ObjectId& id, Health health);

  Health with_pod_faults(const Json& live, Health health);
  void degrade_if_overdue();
  bool is_unable_to_start(const Json& live);

  Json hook_object(const Release::Item& item, int64_t run) const;
  Result<Health> run_hook(Json object, const std::string& step, bool secretive, bool failed);
  bool must_delete_earlier_hook(const Json& object, const Json& live);
  bool leaves_existing_hook(const Json& object, const Json& live) const;
  bool is_hook_of_other_application(const Json& object, const Json& live) const;
  Health run_hook_of_step(const Release::Item& item, size_t step);
  void start_hooks_beside(const std::vector<ReleaseStep>& steps);
  Status clear_hook(const Json& object, bool succeeded);
  Status clear_hooks(const ReleaseStep& step, bool succeeded);
  Status run_failure_hooks();
  Json unstarted_hook();
  bool remove_unstarted_hook();
  void clear_hooks_after_failure(const std::vector<ReleaseStep>& steps);

  bool is_exempt_from_updates(const Json& hook, const Json& live) const;
  bool updates_in_place(const Release::Item& hook) const;
  std::string manifest_mark(const Release::Item& item) const;
  Status keep_restored_values(const Json& manifest);
  bool restores_edits() const;
  Result<Comparison> compare_keeping_edits(Release::Item item, bool mend);
  Status compare_with_restored_values();
  Result<bool> spares_hook(const Release::Item& item, const Json& live, bool dry_run);
  Result<Json> apply_lasting_hook(const Release::Item& item, const Json& live, bool dry_run);
  Result<Json> write_lasting_hook(const Release::Item& item, const Json& live, bool dry_run);
  bool may_replace_hook(const Release::Item& item, const Json& live, bool is_rerun) const;
  Result<Health> update_lasting_hook(const Release::Item& item);
  void observe_lasting_hook(const Release::Item& item);
  void observe_other_hooks(const std::vector<ReleaseStep>& steps);
  Result<Health> hold_lasting_hook(const Release::Item& item);

  std::vector<Record::Entry> prepare_lasting_hooks(const std::string& id, const Release& next,
                                                   const std::string& occasion);
  void note_copied_values(const Release& next);
  void forget_copied_values(const Release& next);
  void note_created_hooks(const Release& next);
  void choose_hooks_to_restore(const Release& target, const Release& undone);
  void choose_hooks_to_prune(const Release& target, const Release& undone, bool may_prune,
                             std::vector<Record::Entry>& entries);
  void roll_back_hooks();
  Status roll_back_hook(Release::Item hook);
  bool has_unfinished_hook();

  std::set<std::string> job_digests(const Release& release) const;
  void forget_jobs_that_run_again(const Release& next, const std::string& occasion);
  Status choose_job_rules(const Release& next, const std::string& occasion, const Json& helm_release);
  bool stays_skipped(const Release::Item& job, const std::string& occasion) const;
  std::optional<Health> recorded_job_result(const ObjectId& id) const;
  std::optional<Health> result_of_deleted_job(const Release::Item& item, bool reached);
  Result<Comparison> compare_item(const Release::Item& item, bool mend);
  void note_finished_job(const Json& manifest, const Json& live);
  void restore_job_ttls();

  Result<bool> fail(const std::vector<ReleaseStep>& steps, const Health& why);
  void schedule_retry();
  bool retry_is_due();
  std::optional<Release> release_to_roll_back_to(const Inputs& inputs, const tree::Tree& files);
  void announce_rollback_to(const Release& healthy);
  bool is_told_to_roll_back(const std::string& rollbacks_of_settings);
  bool has_files_from_hub();
  bool hub_rolls_back() const;
  bool parent_rolls_back();
  void roll_back_admission();
  void note_rollback_of(const ObjectId& id, const Result<Comparison>& found);

  Json ready_source(const std::string& name);
  std::optional<std::string> state_of_included();
  Json original_source(const std::string& name);

  Result<Release> render_with_site_values(const Inputs& inputs, const tree::Tree& files, Result<Release> last);
  Result<source::Snapshot> with_site_values(const std::string& name);
  Result<tree::Tree> files_of_clone(const std::string& source);
  void remove_clones();

  const Release* release_replaced_by(const Release& release);
  void note_change_of_identity(const Release& release, const std::string& occasion);
  bool is_new_installation(const Release& release);
  std::string choice_of_definition();
  bool has_chosen_for_move(const Release& release, const char* choice);
  bool awaits_decision_about_move(const Release& release, const std::string& occasion);
  std::set<std::string> jobs_skipped_in_move(const Release& release);
  std::string question_about_move(const Release& release, const ObjectId& run) const;
  bool is_renamed_since_backup(const RestoredRelease& restored, const Release& release) const;
  std::string choice_for_restore(const RestoredRelease& restored, const Release& release);
  std::vector<ObjectId> decide_restored_move(const RestoredRelease& restored, Release& release);
  void keep_secrets_of_former_claims(const Release& next);
  void keep_secrets_of_lost_release(const Release& next);
  std::optional<Release> render_new_installation(const Inputs& inputs, const tree::Tree& files, render::Cluster cluster,
                                                 std::vector<std::string>& warnings);
  Result<bool> continues_other_application(const Release& release);
  Status inherit_job_results(const Release& release);

  Result<HelmHistory> helm_history(const std::string& ns, const std::string& name);
  Result<int64_t> next_helm_revision(const std::string& ns, const std::string& name);
  Result<const char*> occasion_for(const Release& release);
  Result<Json> adopted_definition();
  Result<Json> helm_record_of_flux(const Release& release);
  void record_for_helm();
  void remove_helm_records(const Release& release);

  Result<Release> render_release(const Inputs& inputs, const tree::Tree& files, render::Cluster cluster,
                                 std::vector<std::string>& warnings);
  Result<RollbackTarget> rollback_target_after_restore(const Release& target);
  Status prepare_if_returning(RestoredRelease& restored);
  Health await_restore();
  Result<bool> yields_to_restore();
  Result<bool> awaits_install_decision(RestoredRelease& restored);
  Status adopt_restored_release(RestoredRelease& restored);
  Result<Health> await_schedules();
  Result<Health> continue_restored_release();
  Result<Health> recreate_what_hooks_expect(const SavedRelease& saved);
  Result<bool> has_completed_before_restore(const Release::Item& job, bool has_ttl);

  void note_inputs();
  bool defines_application(const ObjectId& id) const;
  void note_unapplied(const ObjectId& id);
  void publish_intent(bool complete);
  std::set<std::string> canonical_keys(const Release& release) const;

  struct Leftover {
    std::string key;  // of its entry
    Json live;
    bool is_undone = false;  // It came with the revision that is rolled back, so pruneLimit does not apply.
  };
  std::vector<Leftover> find_leftovers(std::set<std::string>& settled);
  bool is_still_needed(const ObjectId& id);
  std::optional<Intents::Answer> ask_others(const std::vector<Leftover>& leftovers, bool asks_suppliers,
                                            std::string& delay);
  bool is_confirmed(const std::string& token);
  std::string how_to_confirm() const;
  bool may_prune(const std::vector<Leftover>& leftovers, const std::string& doubt);
  std::string prune(const std::function<bool(const Json& live)>& only = nullptr, bool asks_suppliers = true);
  void prune_blockers();
  bool blocks_new_workload(const Json& workload);
  Result<bool> may_dismantle();
  void note_extras(const Release& wanted, Json& differences) const;
  Status dismantle();
  Status uninstall();
  Status stop_deletion(const std::vector<ReleaseStep>& steps, const Health& hook);
  Health remove_objects();

  bool is_undone_child(const Record::Entry& entry);
  std::string remains_of_child(const ObjectId& definition);
  void observe_undone_children();
  std::string reason_to_keep(const Record::Entry& entry, const Json& live) const;
  Health undo_object(const Record::Entry& entry);
  void enter_hooks_for_removal();
  Status begin_undo();
  Status undo_objects();

  const Shared& shared_;
  Memory& memory_;
  const Json application_;
  const Json& spec_;
  const ToolRules rules_;
  const client::ObjectReference self_;
  const MonoTime now_;
  const std::string request_;  // the value of skerry.io/sync, if it has not been handled
  const bool asked_;           // to sync
  Siblings siblings_;
  Account account_;
  Parents parents_;

  Json status_, saved_status_;
  Record record_;
  std::optional<Release> current_, latest_;                     // no latest: there is an obstacle
  std::optional<std::map<std::string, std::string>> previous_;  // the objects of the last healthy release, by key
  std::string read_error_;          // why there is no current_, if its file may still be intact
  std::optional<Release> healthy_;  // read it through healthy_release()
  Intent intent_;
  bool waits_for_others_ = false;
  bool sync_is_postponed_ = false;                       // the request stays open until the Source has been fetched
  bool renders_again_ = false;                           // in this pass
  bool timed_out_ = false;                               // the current step
  std::vector<Json> blocked_services_;                   // manifests that wait for the address of another Service
  std::vector<Json> unschedulable_workloads_;            // that this release has created
  bool is_undone_ = false;                               // A rollback is deleting the Application.
  std::vector<std::pair<Json, int64_t>> finished_jobs_;  // each with the TTL of its manifest
  Health uncounted_health_;                              // the worst of the objects that spec.waitFor leaves out
  Findings findings_;
  std::set<std::string> spared_;  // keys of the entries that stay when the Application is deleted
  std::set<std::string> needed_;  // keys of the entries that are pruned when no pod or Job needs them
  std::optional<std::set<std::string>> confirmed_removals_;
  std::map<std::string, Health> unhealthy_;  // by key
  Json drift_ = Json::array();               // from the current release
  Json pending_;                             // from the latest, where that is another
  bool retry_ = false;                       // something has failed of which no watch will tell that it is over
  client::Outcome outcome_;
};

// The files of an Application's Source, with those of the included Sources mounted over them.
Result<source::Snapshot> combine_sources(
    const Json& spec, const std::function<Result<source::Snapshot>(const std::string& name)>& files_of);

// At most so many bytes of a message, in whole characters.
std::string shortened(const std::string& message, size_t most);

}  // namespace skerry::gitops
