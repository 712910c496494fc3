#include "delivery/gitops/applications/record.h"

#include <algorithm>
#include <map>

#include "delivery/gitops/applications/prune.h"
#include "lib/base/strings.h"
#include "lib/tree/tree.h"

namespace skerry::gitops {
namespace {

constexpr std::pair<const char*, std::string Record::*> kRecordTexts[] = {
    {"latest", &Record::latest},
    {"current", &Record::current},
    {"healthy", &Record::healthy},
    {"failed", &Record::failed},
    {"inputs", &Record::inputs},
    {"failure", &Record::failure},
    {"occasion", &Record::occasion},
    {"cause", &Record::cause},
    {"tool", &Record::tool},
    {"disabledHooks", &Record::disabled_hooks},
    {"followedRollbacks", &Record::followed_rollbacks},
    {"harmlessDoubt", &Record::harmless_doubt},
    {"retryAt", &Record::retry_at},
    {"failedRollbackHook", &Record::failed_rollback_hook},
    {"rolledBackTo", &Record::rolled_back_to}};

size_t count_in(const Json& object, const char* key) { return static_cast<size_t>(json::integer(object, key)); }

// Earlier versions recorded a hold by its token alone. The next pass releases the entries that are wanted.
void restore_hold(Record& record, const Json& status) {
  size_t extras = 0;
  for (const Json& difference : json::list_of(status, "differences"))
    extras += json::str(difference, "change") == "Extra";
  extras = std::min(extras, record.objects.size());
  record.hold = {record.run, extras, record.before, record.objects.size() - extras};
  for (Record::Entry& entry : record.objects) entry.leaving = entry.held = true;
}

bool is_held_among(const Record& record, const std::set<std::string>& keys) {
  return std::ranges::any_of(record.objects,
                             [&](const Record::Entry& entry) { return entry.held && keys.contains(entry.id.key()); });
}

std::string gaps_of_rollback(const Record& record, const Findings& findings) {
  std::vector<std::string> gaps;
  if (!findings.unrestored.empty()) gaps.push_back("cannot roll back " + join(findings.unrestored, "; "));
  if (!record.failed_rollback_hook.empty())
    gaps.push_back("a rollback hook has failed: " + record.failed_rollback_hook);
  return join(gaps, "; ");
}

}  // namespace

Record Record::from_status(const Json& status) {
  Record record;
  const Json& progress = json::find(status, "progress");
  for (const auto& [name, member] : kRecordTexts) record.*member = json::str(progress, name);
  record.run = json::integer(progress, "run") & 0x3fffffff;
  record.step = static_cast<size_t>(json::integer(progress, "step"));
  record.catches_up = json::boolean(progress, "catchesUp");
  record.retries_on_resume = json::boolean(progress, "retriesOnResume");
  record.skips_wait_for_jobs = json::boolean(progress, "skipsWaitForJobs");
  record.replaced_jobs = json::strings(json::find(progress, "replacedJobs"));
  record.failed_run = json::integer(progress, "failedRun");
  record.retries = json::integer(progress, "retries") & 0x3fffffff;
  record.applied = json::strings(json::find(progress, "applied"));
  record.installing = json::strings(json::find(progress, "installing"));
  if (json::find(progress, "rewritten").is_object()) record.rewritten = progress["rewritten"];
  record.hooks_to_restore = json::strings(json::find(progress, "hooksToRestore"));
  record.created_hooks = json::strings(json::find(progress, "createdHooks"));
  if (json::find(progress, "copiedValues").is_object()) record.copied_values = progress["copiedValues"];
  for (std::string& key : json::strings(json::find(progress, "replaced"))) record.replaced.insert(std::move(key));
  record.jobs = JobResults::from_json(json::find(progress, "jobs"));
  record.failure_step = count_in(progress, "failureStep");
  record.before = static_cast<size_t>(json::integer(progress, "before"));
  for (const Json& entry : json::list_of(status, "objects"))
    record.objects.push_back({ObjectId::from_entry(entry), json::boolean(entry, "onTrial"),
                              json::boolean(entry, "excused"), json::str(entry, "health", "Unknown") != "Unknown",
                              json::boolean(entry, "leaving"), json::boolean(entry, "held"),
                              json::boolean(entry, "adopted"), json::boolean(entry, "unrestored"),
                              json::boolean(entry, "reverted")});
  const Json& hold = json::find(progress, "hold");
  record.hold = {json::integer(hold, "run"), count_in(hold, "vanishing"), count_in(hold, "before"),
                 count_in(hold, "after")};
  const auto is_leaving = [](const Entry& entry) { return entry.leaving; };
  const std::string token = json::str(status, "pruneToken");
  if (!token.empty() && !token.starts_with(kSettingsToken) && std::ranges::none_of(record.objects, is_leaving))
    restore_hold(record, status);
  return record;
}

void Record::to_status(Json& status) const {
  Json& progress = status["progress"] = Json::object();
  for (const auto& [name, member] : kRecordTexts)
    if (!(this->*member).empty()) progress[name] = this->*member;
  progress["run"] = run;
  progress["step"] = step;
  progress["before"] = before;
  if (catches_up) progress["catchesUp"] = true;
  if (retries_on_resume) progress["retriesOnResume"] = true;
  if (skips_wait_for_jobs) progress["skipsWaitForJobs"] = true;
  if (!replaced_jobs.empty()) progress["replacedJobs"] = replaced_jobs;
  if (!hooks_to_restore.empty()) progress["hooksToRestore"] = hooks_to_restore;
  if (!created_hooks.empty()) progress["createdHooks"] = created_hooks;
  if (!copied_values.empty()) progress["copiedValues"] = copied_values;
  if (!replaced.empty()) progress["replaced"] = replaced;
  if (!installing.empty()) progress["installing"] = installing;
  if (!rewritten.empty()) progress["rewritten"] = rewritten;
  if (retries > 0) progress["retries"] = retries;
  if (!applied.empty()) progress["applied"] = applied;
  if (Json results = jobs.to_json(); !results.empty()) progress["jobs"] = std::move(results);
  if (failed_run > 0) progress.update({{"failedRun", failed_run}, {"failureStep", failure_step}});
  if (std::ranges::any_of(objects, &Entry::held))
    progress["hold"] = {
        {"run", hold.run}, {"vanishing", hold.vanishing}, {"before", hold.before}, {"after", hold.after}};
  Json& list = status["objects"] = Json::array();
  for (const Entry& object : objects) {
    Json& entry = list.emplace_back(object.id.entry());
    if (object.on_trial) entry["onTrial"] = true;
    if (object.excused) entry["excused"] = true;
    if (object.leaving) entry["leaving"] = true;
    if (object.held) entry["held"] = true;
    if (object.adopted) entry["adopted"] = true;
    if (object.unrestored) entry["unrestored"] = true;
    if (object.reverted) entry["reverted"] = true;
    if (object.health.state == Health::kHealthy) continue;
    entry["health"] = object.health.name();
    entry["message"] = object.health.message;
  }
}

bool Record::has_applied_latest() const {
  return latest == healthy || std::ranges::count(applied, latest) > 0 || std::ranges::count(applied, inputs) > 0;
}

Record::Entry* Record::find(const ObjectId& id) {
  const auto entry = std::ranges::find_if(
      objects, [&](const Entry& one) { return one.id.name == id.name && one.id.key() == id.key(); });
  return entry == objects.end() ? nullptr : &*entry;
}

bool Record::excuses(const ObjectId& id) const {
  for (const Entry& entry : objects)
    if (entry.excused && entry.id.key() == id.key()) return true;
  return false;
}

bool Record::has_only_objects_of(const Release& release) const {
  const std::set<std::string> keys = object_keys(release);
  return std::ranges::all_of(objects, [&](const Entry& entry) { return keys.contains(entry.id.key()); });
}

void Record::forget_failure() {
  failed.clear();
  if (retries == 0) failure.clear();  // It is reported until a retry succeeds.
  retry_at.clear();
  retries_on_resume = false;
  failed_run = 0;
}

void Record::begin(const std::string& id, const Release& release, const std::string& why,
                   const ChangedObjects& changes) {
  const std::set<std::string> wanted = object_keys(release);
  std::map<std::string, const Entry*> known;
  bool still_leaving = false;
  size_t deferred = 0;  // They only wait for their removal, so they must not make the next one look small.
  for (const Entry& entry : objects) {
    known[entry.id.key()] = &entry;
    deferred += entry.leaving && !entry.held ? 1 : 0;
    // A replaced generated object may wait for its pods through many revisions. It is no removal in several parts.
    still_leaving = still_leaving || (entry.leaving && !wanted.contains(entry.id.key()) &&
                                      (entry.held || !has_successor(release, entry.id)));
  }
  std::vector<Entry> all;
  for (const Release::Item& item : release.items) {
    if (!item.hooks.empty()) continue;
    const std::string key = item.id.key();
    Entry& entry = all.emplace_back(Entry{.id = item.id, .on_trial = changes.missing.contains(key)});
    const auto old = known.find(key);
    // An object that is taken over may need no change, as when another Application has the same definition.
    const bool may_adopt = why == "install" || why == "upgrade" || changes.all.contains(key);
    entry.adopted = old == known.end() ? may_adopt && !entry.on_trial : old->second->adopted;
    entry.reverted = why == "rollback" && changes.all.contains(key) && (old == known.end() || !old->second->leaving);
    if (old == known.end()) continue;
    entry.on_trial = entry.on_trial || old->second->on_trial;
    entry.excused = (current == healthy ? old->second->ailed : old->second->excused) && !changes.all.contains(key);
    entry.leaving = old->second->leaving;  // this release may yet be rolled back
    entry.held = old->second->held;
  }
  for (const Entry& entry : objects) {
    if (wanted.contains(entry.id.key())) continue;
    // The hub may roll back a release that has been healthy.
    const bool is_undone = why == "rollback" && id != healthy && !entry.leaving && !entry.adopted;
    all.push_back({.id = entry.id,
                   .on_trial = entry.on_trial || is_undone,
                   .leaving = true,
                   .held = entry.held,
                   .adopted = entry.adopted,
                   .reverted = why == "rollback" && (entry.on_trial || is_undone) && !entry.held});
  }
  failed_rollback_hook.clear();
  if (why == "rollback" && id != healthy) rolled_back_to = id;
  current = id;
  occasion = why;
  ++run;
  step = 0;
  before = still_leaving ? std::min(before, objects.size()) : objects.size() - deferred;
  objects = std::move(all);
}

void Record::complete(const Release& release) {
  constexpr size_t kMostAppliedDigests = 8;
  if (healthy != current && occasion != "rollback") installing.clear();
  if (std::ranges::none_of(objects, &Entry::unrestored)) rewritten = nullptr;
  healthy = current;
  if (!has_returned()) {
    retries = 0;
    forget_failure();
  }
  for (const std::string& digest : {current, latest == current ? inputs : ""}) {
    std::erase(applied, digest);
    if (!digest.empty()) applied.insert(applied.begin(), digest);
  }
  applied.resize(std::min(applied.size(), kMostAppliedDigests));
  const std::set<std::string> wanted = object_keys(release);
  for (Entry& entry : objects) {
    entry.leaving = !wanted.contains(entry.id.key());
    if (!entry.leaving) entry.on_trial = entry.excused = entry.held = false;
  }
}

bool Record::allows_removal(const std::set<std::string>& keys, size_t after, const Json& limit) {
  const bool was_held = is_held_among(*this, keys);
  if (within_prune_limit(limit, keys.size(), before, after) &&
      (!was_held || within_prune_limit(limit, hold.vanishing, hold.before, hold.after)))
    return true;
  if (!was_held) hold = {run, keys.size(), before, after};
  for (Entry& entry : objects) entry.held = entry.held || keys.contains(entry.id.key());
  return false;
}

std::string Record::prune_token(const std::set<std::string>& keys) const {
  std::vector<std::string> names;
  for (auto entry = objects.rbegin(); entry != objects.rend(); ++entry)
    if (keys.contains(entry->id.key())) names.push_back(entry->id.text());
  return tree::digest_of(std::to_string(is_held_among(*this, keys) ? hold.run : run) + join(names, "\n")).substr(0, 12);
}

std::set<std::string> object_keys(const Release& release) {
  std::set<std::string> keys;
  for (const Release::Item& item : release.items)
    if (item.hooks.empty()) keys.insert(item.id.key());
  return keys;
}

Summary summarize(const Record& record, const Findings& f) {
  if (f.suspended)
    return {"Suspended", "Suspended", "nothing is applied" + (f.obstacle.empty() ? "" : "; " + f.obstacle_message)};
  if (f.obstacle == "SyncRequired") return {"OutOfSync", f.obstacle, f.obstacle_message};
  if (!f.obstacle.empty())
    return {f.obstacle_is_fault ? "Failed" : "Waiting", f.obstacle, f.obstacle_message, false, f.obstacle_is_fault};
  const auto also = [](const std::string& more) { return more.empty() ? more : "; " + more; };
  const std::string gaps = gaps_of_rollback(record, f);
  const std::string failure =
      record.failure + (record.retries > 0 ? " (retry " + std::to_string(record.retries) + ")" : "");
  if (record.has_returned()) return {"RolledBack", "RolledBack", failure + also(gaps), false, true};
  if (!record.failed.empty() || record.retries > 0)
    return {"Failed", "HealthCheckFailed", failure + also(f.unpruned), false, true};
  if (!f.waits_for.empty()) return {"Progressing", "Progressing", f.waits_for + also(f.unpruned) + also(f.deferred)};
  if (!gaps.empty()) return {"OutOfSync", "RollbackIncomplete", gaps, false, true};
  const bool well = f.health.state == Health::kHealthy;
  if (!f.unpruned.empty()) return {"OutOfSync", "PruneHeld", f.unpruned, false, true};
  if (!well && f.health_counts)
    return {f.differences > 0 ? "OutOfSync" : "Synced", "Unhealthy", f.health.message, false,
            f.health.state >= Health::kMissing};
  if (!f.dangling.empty()) return {"Waiting", "DependencyNotReady", f.dangling, false, true};
  // Ready, because the undecided Application may be waiting for this one, as in a later wave of their owner.
  if (!f.deferred.empty()) return {"OutOfSync", "PruneDeferred", f.deferred, true, true};
  if (!f.contested.empty()) return {"OutOfSync", "SharedObject", f.contested, true, true};
  if (f.differences > 0)
    return {
        "OutOfSync", "Drifted",
        "objects that differ from the Source: " + std::to_string(f.differences) + also(well ? "" : f.health.message),
        true, true};
  return {"Synced", "Synced", well ? "applied and healthy" : "applied; " + f.health.message, true};
}

}  // namespace skerry::gitops
