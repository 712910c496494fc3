#include "delivery/gitops/applications/pass.h"

#include <algorithm>

#include "delivery/gitops/applications/flux_adoption.h"
#include "delivery/gitops/applications/rehearsal.h"
#include "delivery/gitops/applications/submodules.h"
#include "delivery/gitops/restore/earlier_releases.h"
#include "kube/api/finalizers.h"
#include "kube/api/pod.h"
#include "lib/base/log.h"

namespace skerry::gitops {
namespace {

constexpr size_t kLongestSummary = 1000;

// Whether an object needs a CRD or a namespace that does not exist.
bool lacks_kind_or_namespace(const Release& release, const Account& account, client::Client& client) {
  std::set<std::string> namespaces;
  for (const Release::Item& item : release.items) {
    if (!account.serves(item.id)) return true;
    namespaces.insert(account.canonical(item.id).ns);
  }
  namespaces.erase("");
  return std::ranges::any_of(namespaces,
                             [&](const std::string& name) { return !client.get(api::kNamespaces, "", name); });
}

std::string unhandled_sync_request(const Json& application) {
  const std::string request = annotation_in(application, kSyncRequested);
  return request == json::str(application, {"status", "lastHandledSync"}) ? "" : request;
}

}  // namespace

std::string shortened(const std::string& message, size_t most) {
  if (message.size() <= most) return message;
  while (most > 0 && (message[most] & 0xc0) == 0x80) --most;
  return message.substr(0, most) + "...";
}

ApplicationPass::ApplicationPass(const Shared& shared, Memory& memory, const api::Object& application)
    : shared_(shared),
      memory_(memory),
      application_(application.json()),
      spec_(json::find(application_, "spec")),
      rules_(rules_of(application_)),
      self_(client::reference_to(applications_gvr(), "Application", application)),
      now_(shared.context.clock.mono()),
      request_(unhandled_sync_request(application_)),
      asked_(!request_.empty() && !request_.starts_with(kSyncRecheck)),
      siblings_(shared.context.client, shared.sources, shared.releases, shared.translator, ObjectId::of(application_)),
      account_(
          shared.context, shared.interests, siblings_, application_, memory.agreeing,
          [this](const ObjectId& id) { return previous_object(id); },
          [this](const Json& other) {
            return parents_.hub_rolls_back(other) || parents_.parent_rolls_back(other).value_or(false);
          }),
      parents_(account_, shared.sources, shared.translator),
      status_(json::object_or_empty(json::find(application_, "status"))),
      saved_status_(status_),
      record_(Record::from_status(status_)) {
  findings_.suspended = json::boolean(spec_, "suspend");
  intent_.uid = self_.uid;
  intent_.generation = json::integer(application_, {"metadata", "generation"});
  intent_.source = json::str(spec_, "source");
  intent_.definition = parents_.definition_of(application_).key();
}

Result<client::Outcome> ApplicationPass::run() {
  TRY(shared_.releases.unlock());
  if (auto current = shared_.releases.load(self_.uid, record_.current)) current_ = std::move(*current);
  else if (current.error().is(Reason::kInternalError)) read_error_ = current.error().message;
  if (current_) current_->interpret(rules_named(record_.tool));
  if (spec_.contains("flux") || (current_ && !current_->helm.name.empty())) account_.ignore_unknown_fields();
  if (is_being_deleted(application_)) remove_clones();
  Status done = json::find(application_, {"metadata", "deletionTimestamp"}).is_null() ? keep() : dismantle();
  publish_intent(done.has_value());
  if (!waits_for_others_) memory_.waits_since.reset();
  TRY(std::move(done));
  restore_job_ttls();
  if (retry_) again_in(memory_.retries.next());
  else memory_.retries.reset();
  return outcome_;
}

Status ApplicationPass::keep() {
  TRY(set_finalizer(true));
  record_.retries_on_resume |= findings_.suspended && rules_.name == "HelmRelease" && !record_.failed.empty();
  if (memory_.rendering == Memory::Rendering::kOfThisPass) memory_.rendering = Memory::Rendering::kOfUnknownAge;
  if (Status known = account_.sign_in(); !known) {
    hinder("AccountNotFound", known.error().message, false);
    return report(summarize(record_, findings_));
  }
  const bool hook_was_running = hook_is_running();
  // The second round comes before walk(), which could undo as drift what the chart is about to look up.
  do {
    pending_ = nullptr;
    latest_ = newest_release();
    if (!latest_ && shared_.renderer.stopped()) return {};  // a rendering that was cut off is no fault to report
    if (findings_.obstacle == "RenderFailed") TRY(postpone_render_failure());
    if (latest_) latest_->interpret(record_.latest == record_.current ? rules_named(record_.tool) : rules_);
    if (latest_ && !latest_->helm.name.empty()) account_.ignore_unknown_fields();
    if (findings_.suspended && (!latest_ || latest_->looked_up)) memory_.rendering = Memory::Rendering::kOutdated;
    status_.erase("pruneToken");
    if (latest_) TRY(consider(*latest_));
  } while (std::exchange(renders_again_, false));
  if (current_) TRY(walk());
  else findings_.health.state = Health::kMissing;
  TRY(run_failure_hooks());
  if (hook_was_running && !hook_is_running()) again_in(milliseconds(1));
  record_for_helm();
  if (latest_) accept_missing_submodules(memory_.missing_submodules, record_, *latest_, status_);
  if (latest_ && latest_->doubt.empty()) record_.harmless_doubt.clear();
  else if (latest_ && record_.has_only_objects_of(*latest_)) record_.harmless_doubt = tree::digest_of(latest_->doubt);

  observe_objects_of_new_apis();
  observe_dependencies();

  if (latest_ && !pending_.is_null()) note_extras(*latest_, pending_);
  else if (current_) note_extras(*current_, drift_);
  status_["differences"] = pending_.is_null() ? drift_ : pending_;
  findings_.differences = status_["differences"].size();
  settle_health();
  status_["health"] = findings_.health.name();
  if (record_.failed.empty()) record_.cause = findings_.health.reason;
  if (record_.failed.empty() && findings_.obstacle == "DryRunFailed" && latest_ &&
      lacks_kind_or_namespace(*latest_, account_, shared_.context.client))
    record_.cause = "PrerequisiteMissing";
  for (Record::Entry& entry : record_.objects)
    if (const auto it = unhealthy_.find(entry.id.key()); it != unhealthy_.end()) entry.health = it->second;
  return report(summarize(record_, findings_));
}

void ApplicationPass::settle_health() {
  if (findings_.health.state == Health::kHealthy) {
    findings_.health = uncounted_health_;
    findings_.health_counts = false;
  } else if (findings_.health.state == Health::kPaused && uncounted_health_.state > Health::kPaused) {
    findings_.health = uncounted_health_;
  }
  degrade_if_overdue();
  if (!findings_.unrestored.empty() || !record_.failed_rollback_hook.empty())
    findings_.health.state = Health::kDegraded;
}

Status ApplicationPass::set_finalizer(bool wanted) {
  const auto finalizers = api::changed_finalizers(application_, kApplicationMark, wanted);
  if (!finalizers) return {};
  Json patch = api::finalizers_patch(*finalizers, json::find(application_, {"metadata", "resourceVersion"}));
  TRY(shared_.context.client.patch(applications_gvr(), self_.ns, self_.name, api::PatchType::kMerge, std::move(patch)));
  return {};
}

// Null if there is none, or its file is lost. Valid until another release begins.
const Release* ApplicationPass::healthy_release() {
  if (record_.healthy.empty()) return nullptr;
  if (current_ && record_.current == record_.healthy) return &*current_;
  if (!healthy_)
    if (Result<Release> stored = shared_.releases.load(self_.uid, record_.healthy)) healthy_ = std::move(*stored);
  return healthy_ ? &*healthy_ : nullptr;
}

Json ApplicationPass::previous_object(const ObjectId& id) {
  if (!previous_) {
    previous_.emplace();
    Release healthy = shared_.releases.load(self_.uid, record_.healthy).value_or(Release());
    for (Release::Item& item : healthy.items)
      if (item.hooks.empty() || item.id.is_crd()) (*previous_)[item.id.key()] = std::move(item.text);
  }
  const auto text = previous_->find(id.key());
  return text == previous_->end() ? Json() : json::parse_json(text->second).value_or(Json());
}

Status ApplicationPass::consider(const Release& latest) {
  const bool is_current = record_.latest == record_.current;
  const bool repeats_rollback = asked_ && is_current && !record_.failed_rollback_hook.empty();
  const bool is_retry = !asked_ && retry_is_due();
  const bool is_resumed = record_.retries_on_resume && !findings_.suspended;
  const bool once_more =
      is_retry || repeats_rollback || is_resumed ||
      (asked_ && (!record_.failed.empty() || annotation_in(application_, kSyncRequested).starts_with(kSyncOperation)));
  if (is_current && !once_more) {
    if (!current_) current_ = latest;  // its file was lost
    if (record_.has_returned()) {
      record_.retries = 0;
      record_.forget_failure();
    }
    if (!has_observed_spec(application_))
      record_.followed_rollbacks = TRY(parents_.rollbacks_of_settings(application_));
    status_["appliedRevision"] = memory_.revision;
    return {};
  }
  TRY(inherit_job_results(latest));  // Their former Application may be gone when this release begins.
  const std::string rollbacks = TRY(parents_.rollbacks_of_settings(application_));
  const bool undoes = repeats_rollback ||
                      (!is_current && current_ && record_.latest != record_.failed && is_told_to_roll_back(rollbacks));
  // An installation that has never succeeded still needs its install hooks.
  const std::string occasion = undoes && !record_.healthy.empty() ? "rollback" : TRY(occasion_for(latest));
  const bool is_new_here = occasion == "rollback" && !repeats_rollback && !record_.has_applied_latest() &&
                           !(shared_.sources.hub_link().has_finished_target() && has_files_from_hub());
  RollbackTarget target;
  if (is_new_here) target = TRY(rollback_target_after_restore(latest));
  const bool catches_up = is_new_here && !target.was_applied;
  const std::string runs_as = catches_up ? "upgrade" : occasion;
  Rehearsal rehearsal = rehearse(account_, application_, latest, occasion, paths_to_rewrite(latest));
  pending_ = std::move(rehearsal.differences);
  for (const Release::Item& item : latest.items)
    if (rehearsal.changes.all.contains(item.id.key())) note_unapplied(item.id);
  if (record_.latest == record_.failed && !once_more) return {};
  if ((!is_current && TRY(awaits_settings(latest, runs_as))) || awaits_decision_about_move(latest, occasion)) {
    sync_is_postponed_ = (once_more || json::boolean(spec_, "manual")) && findings_.obstacle != "InstallUndecided";
    return {};
  }
  if (!target.question.empty()) {
    hinder("RestoreUndecided", target.question, false);
    return {};
  }
  if (undoes) rehearsal.refusal.clear();
  if (runs_as != "rollback" && !may_begin(latest, rehearsal)) return {};
  if (json::boolean(spec_, "manual") && !asked_ && !is_retry) {
    hinder("SyncRequired", "to apply it: skerry gitops sync " + api::make_key(self_.ns, self_.name), false);
  } else if (running_hook_exists() &&
             (!undoes || record_.is_rolling_back() ||
              (catches_up && replaces_running_hook(latest)))) {  // a migration is not cut short
    hinder("HookRunning", "a hook of the previous revision has not finished yet", false);
    sync_is_postponed_ = json::boolean(spec_, "manual");
  } else if (findings_.suspended) {
    return {};
  } else if (latest.looked_up && memory_.rendering == Memory::Rendering::kOfUnknownAge && !asked_ && !undoes &&
             !is_retry) {  // Another rendering could restart the count of retries.
    render_again();
  } else {
    memory_.rendering = Memory::Rendering::kOfUnknownAge;
    if (!remove_unstarted_hook() && running_hook_exists())
      tell(true, "HookNotRemoved",
           "the rollback does not wait for the hook " + current_steps()[record_.step].items[0]->id.text());
    pending_ = nullptr;
    intent_.doubt.clear();  // the steps tell what they leave unapplied
    intent_.has_unapplied_definition = false;
    record_.followed_rollbacks = rollbacks;
    record_.catches_up = catches_up;
    record_.retries = is_retry ? record_.retries + 1 : 0;
    record_.forget_failure();
    status_["appliedRevision"] = memory_.revision;
    const bool jobs_have_run = target.was_applied || (continues_flux_release(latest) && !latest.helm.name.empty());
    return begin(record_.latest, latest, occasion, rehearsal.changes,
                 jobs_have_run ? job_digests(latest) : jobs_skipped_in_move(latest));
  }
  return {};
}

// The conditions that a rollback does not wait for. If one is not met, the obstacle is noted.
bool ApplicationPass::may_begin(const Release& latest, const Rehearsal& rehearsal) {
  if (!dependencies_are_ready()) {
    // The chart may look for their kinds and objects.
    if ((spec_.contains("flux") && json::str(spec_, "format") == "Helm") ||
        (latest.looked_up && record_.healthy.empty()))
      memory_.rendering = Memory::Rendering::kOutdated;
    return false;
  }
  if (memory_.rendering == Memory::Rendering::kOutdated && !findings_.suspended) {
    render_again();
    return false;
  }
  if (rehearsal.refusal.empty()) return true;
  retry_ = true;
  const bool fault = !rehearsal.awaits_owner;
  hinder(fault ? "DryRunFailed" : "DependencyNotReady", rehearsal.refusal, fault);
  return false;
}

// Without a dependency, neither the next revision nor a new site could install the Application.
void ApplicationPass::observe_dependencies() {
  for (const std::string& name : json::strings(json::find(spec_, "dependsOn"))) {
    const auto [ns, own_name] = api::split_key(name);
    const Result<Json> other = account_.neighbour(applications_gvr(), own_name, ns);
    if (!other || !other->is_null()) continue;
    const std::string why = "dependsOn: the Application " + name + " does not exist";
    if (uncounted_health_.state < Health::kProgressing) uncounted_health_ = {Health::kProgressing, why};
    if (spec_.contains("flux")) findings_.dangling = why;
  }
}

bool ApplicationPass::dependencies_are_ready() {
  if (spec_.contains("unmetDependency")) {
    hinder("DependencyNotReady", json::str(spec_, "unmetDependency"), false);
    return false;
  }
  for (const std::string& name : json::strings(json::find(spec_, "dependsOn"))) {
    const auto [ns, own_name] = api::split_key(name);
    const Json other = account_.neighbour(applications_gvr(), own_name, ns).value_or(Json());
    const std::string source = json::str(other, {"spec", "source"}),
                      revision = json::str(other, {"status", "revision"});
    bool behind = source.empty() || revision != memory_.revision;
    if (!source.empty() && (!ns.empty() || source != json::str(spec_, "source"))) {
      const Json files = account_.neighbour(sources_gvr(), source, ns).value_or(Json());
      // In another namespace, it may follow the Source of which this Application has a copy.
      behind = !has_expected_revision(other, files) ||
               (!ns.empty() && revision != json::str(files, {"status", "revision"}, revision));
    }
    // An Application that a rollback brings back would wait forever for one that cannot be rolled back completely.
    const bool is_ready =
        api::condition_is_true(other, "Ready") ||
        (json::str(api::find_condition(other, "Ready"), "reason") == "RollbackIncomplete" && hub_rolls_back());
    if (!behind && has_observed_spec(other) && is_ready) continue;
    intent_.awaited.insert(ObjectId::of(other).key());
    hinder("DependencyNotReady", "the Application " + name + (other.is_null() ? " does not exist" : " is not ready"),
           false);
    return false;
  }
  return true;
}

Status ApplicationPass::begin(const std::string& id, Release release, const std::string& occasion,
                              const ChangedObjects& changes, const std::set<std::string>& skipped_jobs) {
  const Json definition = TRY(helm_release());
  if (const Json adopted = record_.run == 0 ? TRY(adopted_definition()) : Json(); !adopted.is_null())
    TRY(add_flux_leftovers(record_, account_, release, adopted, TRY(helm_record_of_flux(release))));
  record_.disabled_hooks = actions_without_hooks(definition);
  TRY(choose_job_rules(release, occasion, definition));
  if (current_ && !current_->helm.is_same(release.helm)) remove_helm_records(*current_);
  release.interpret(rules_);
  note_change_of_identity(release, occasion);
  record_.rewritten = paths_to_rewrite(release);
  if (occasion != "rollback") keep_secrets_of_former_claims(release);
  forget_jobs_that_run_again(release, record_.catches_up ? "upgrade" : occasion);
  for (const std::string& digest : skipped_jobs) record_.jobs.skip(digest);
  if (occasion != "rollback" && record_.current == record_.healthy) record_.replaced.clear();
  std::vector<Record::Entry> added_hooks = prepare_lasting_hooks(id, release, occasion);
  record_.begin(id, release, occasion, changes);
  std::ranges::move(added_hooks, std::back_inserter(record_.objects));
  // Only its parent undoes a release that was healthy. The newest commit still has it, so the pruning rules apply.
  if (occasion == "rollback" && id != record_.healthy && !hub_rolls_back())
    for (Record::Entry& entry : record_.objects) entry.on_trial = entry.on_trial && !entry.leaving;
  if (record_.healthy.empty() && hub_rolls_back())  // This rollback runs as an installation.
    for (Record::Entry& entry : record_.objects) entry.reverted = entry.on_trial && entry.leaving;
  record_.tool = rules_.name;
  current_ = std::move(release);
  status_["appliedAt"] = format_rfc3339(shared_.context.clock.now());
  status_["health"] = "Progressing";
  return report(summarize(record_, {.waits_for = "it is being applied"}));
}

void ApplicationPass::hinder(const char* reason, const std::string& message, bool fault) {
  findings_.obstacle = reason;
  findings_.obstacle_message = message;
  findings_.obstacle_is_fault = fault;
}

Status ApplicationPass::report(const Summary& summary) {
  const std::string message = shortened(summary.message, kLongestSummary), revision = json::str(status_, "revision");
  const Json& generation = json::find(application_, {"metadata", "generation"});
  Json& ready = status_["conditions"][0];
  const bool news = json::str(ready, "reason") != summary.reason ||
                    (summary.warning && revision != json::str(saved_status_, "revision"));
  const char* truth = summary.ready ? "True" : "False";
  if (json::str(ready, "status") != truth) ready["lastTransitionTime"] = format_rfc3339(shared_.context.clock.now());
  ready["type"] = "Ready";
  ready["status"] = truth;
  ready["reason"] = summary.reason;
  status_["message"] = ready["message"] = message;
  status_["observedGeneration"] = ready["observedGeneration"] = generation;
  status_["phase"] = summary.phase;
  if (!request_.empty() && !sync_is_postponed_) status_["lastHandledSync"] = request_;
  TRY(save());
  if (news && (summary.warning || summary.ready || findings_.suspended))
    tell(summary.warning, summary.reason, revision.empty() ? message : revision + ": " + message);
  return {};
}

// Whatever has become of the spec meanwhile: what was done was done.
Status ApplicationPass::save() {
  record_.to_status(status_);
  if (status_ == saved_status_) return {};
  Json patch;
  patch[0]["op"] = "test";
  patch[0]["path"] = "/metadata/uid";
  patch[0]["value"] = self_.uid;
  patch[1]["op"] = "add";
  patch[1]["path"] = "/status";
  patch[1]["value"] = status_;
  TRY(shared_.context.client.patch(applications_gvr(), self_.ns, self_.name, api::PatchType::kJson, std::move(patch),
                                   "status"));
  saved_status_ = status_;
  std::vector<std::string> kept = record_.applied;
  kept.insert(kept.end(), {record_.latest, record_.current, record_.healthy});
  shared_.releases.keep_releases(self_.uid, kept);
  return {};
}

void ApplicationPass::tell(bool warning, std::string_view reason, const std::string& message) {
  const std::string text = shortened(message, kLongestSummary);
  shared_.events.record(self_, warning ? "Warning" : "Normal", reason, text);
  if (warning) log::write(log::Level::kWarn, "gitops", api::make_key(self_.ns, self_.name) + ": " + text);
}

void ApplicationPass::again_in(std::chrono::nanoseconds delay) {
  const milliseconds soon = std::max(milliseconds(1), std::chrono::ceil<milliseconds>(delay));
  if (outcome_.requeue_after.count() == 0 || soon < outcome_.requeue_after) outcome_.requeue_after = soon;
}

}  // namespace skerry::gitops
