#include <algorithm>

#include "delivery/gitops/applications/blockers.h"
#include "delivery/gitops/applications/pass.h"
#include "delivery/gitops/applications/prune.h"
#include "delivery/gitops/applications/rehearsal.h"
#include "delivery/gitops/applications/submodules.h"
#include "delivery/gitops/restore/removed_applications.h"
#include "lib/base/strings.h"

namespace skerry::gitops {

// The objects that the current release does not have and that are this Application's to remove, the last first.
// `settled` gets the keys of the entries that are its concern no more.
std::vector<ApplicationPass::Leftover> ApplicationPass::find_leftovers(std::set<std::string>& settled) {
  const std::set<std::string> wanted = object_keys(*current_), same = canonical_keys(*current_);
  std::set<std::string> hooks, containers;
  for (const Release::Item& item : current_->items) {
    if (!item.hooks.empty()) hooks.insert(item.id.key());
    for (std::string& container : containers_of(item.id)) containers.insert(std::move(container));
  }
  std::vector<Leftover> leftovers;
  for (auto entry = record_.objects.rbegin(); entry != record_.objects.rend(); ++entry) {
    const ObjectId& id = entry->id;
    if (wanted.contains(id.key())) continue;
    const bool is_undone = record_.is_rolling_back() && entry->on_trial && !entry->held;
    const bool was_adopted = record_.is_rolling_back() && entry->adopted && !entry->held && hub_rolls_back();
    Result<Json> live = account_.get(id);
    // As after a restart in the middle of pruning: what has gone must not make the next removal look small.
    if (live && live->is_null() && record_.before > 0) --record_.before;
    // Without these it could not follow the commit that puts them back.
    const bool vital = account_.is_itself(id) ||
                       (id.is("skerry.io", "Source") && id.ns == self_.ns && id.name == json::str(spec_, "source"));
    if (!live) {
      findings_.unpruned = id.text() + ": " + trouble(live.error()).message;
    } else if (!account_.owns(*live) || hooks.contains(id.key()) || same.contains(account_.canonical(id).key())) {
      settled.insert(id.key());
    } else if (entry->reverted && defines_application(id) && is_being_deleted(*live)) {
      if (!is_undone_child(*entry)) settled.insert(id.key());
    } else if (vital || was_adopted || is_kept(*live, spec_) || containers.contains(container_name(*live))) {
      tell(false, "Kept", id.text() + " is no longer in the Source, and is left as it is");
      settled.insert(id.key());
    } else if (json::boolean(spec_, "prune") && (!record_.has_returned() || is_undone)) {
      if (is_still_needed(ObjectId::of(*live))) needed_.insert(id.key());
      else leftovers.push_back({id.key(), std::move(*live), is_undone});
    } else if (is_undone && hub_rolls_back()) {
      const std::string gap = id.text() + ": it is not deleted, because pruning is disabled";
      if (std::ranges::count(findings_.unrestored, gap) == 0) findings_.unrestored.push_back(gap);
    } else if (rules_.orphans_without_prune && !json::boolean(spec_, "prune")) {
      settled.insert(id.key());
    }
  }
  return leftovers;
}

// A running Job and the pods that an update leaves alone keep the former name of a generated ConfigMap or Secret.
bool ApplicationPass::is_still_needed(const ObjectId& id) {
  constexpr seconds kLookAgain{60};  // The user may have ended between the list and the start of the watch.
  // One that has no successor is part of a removal, which pruneLimit must judge as a whole.
  if (!has_successor(*current_, id)) return false;
  for (const api::Gvr& gvr : {api::kJobs, api::kPods}) {
    const auto users = account_.client().list(gvr, id.ns);
    if (!users && users.error().is(Reason::kForbidden)) continue;
    if (!users) {
      findings_.unpruned = id.text() + ": " + trouble(users.error()).message;
      return true;
    }
    for (const api::ObjectPtr& user : users->items) {
      if (!needs_generated(user->json(), id.name)) continue;
      shared_.interests.note(api::make_key(self_.ns, self_.name), gvr, user->key());
      again_in(kLookAgain);
      return true;
    }
  }
  return false;
}

// Nothing while the answer is expected soon; `delay` then says what is waited for.
std::optional<Intents::Answer> ApplicationPass::ask_others(const std::vector<Leftover>& leftovers, bool asks_suppliers,
                                                           std::string& delay) {
  constexpr seconds kLongestWait{120}, kAskAgain{30};
  std::vector<Intents::Candidate> candidates;
  candidates.reserve(leftovers.size());
  for (const Leftover& leftover : leftovers)
    candidates.push_back({ObjectId::of(leftover.live), container_name(leftover.live)});
  publish_intent(true);
  const Result<Suppliers> suppliers = asks_suppliers ? parents_.suppliers_of(application_) : Suppliers();
  Result<Intents::Answer> answer =
      suppliers ? shared_.intents.ask(api::make_key(self_.ns, self_.name), candidates, *suppliers) : suppliers.error();
  if (!answer) {
    delay = trouble(answer.error()).message;
    return std::nullopt;
  }
  if (!answer->doubt_is_brief) return std::move(*answer);
  waits_for_others_ = true;
  again_in(kAskAgain);
  if (!memory_.waits_since) memory_.waits_since = now_;
  if (now_ - *memory_.waits_since > kLongestWait) return std::move(*answer);  // as a doubt that needs somebody's help
  delay = "nothing is removed yet: " + answer->doubt;
  return std::nullopt;
}

// If not, the status offers the token.
bool ApplicationPass::is_confirmed(const std::string& token) {
  if (annotation_in(application_, kConfirmPrune) == token) return true;
  status_["pruneToken"] = token;
  return false;
}

std::string ApplicationPass::how_to_confirm() const {
  return "; to confirm: skerry gitops sync --prune " + api::make_key(self_.ns, self_.name);
}

// All or none: pruneLimit can only be judged when it is known how many of them move elsewhere.
bool ApplicationPass::may_prune(const std::vector<Leftover>& leftovers, const std::string& doubt) {
  std::set<std::string> keys;
  for (const Leftover& leftover : leftovers)
    if (!leftover.is_undone || !doubt.empty()) keys.insert(leftover.key);
  const std::set<std::string> rendered = object_keys(*current_);
  const size_t remaining = rendered.size() - rendered.count(added_namespace_key(spec_, self_.ns));
  if (doubt.empty() && record_.allows_removal(keys, remaining, json::find(spec_, "pruneLimit"))) return true;
  // A pass may prune in several parts, and each part changes the token.
  if (confirmed_removals_ && std::ranges::includes(*confirmed_removals_, keys)) return true;
  if (is_confirmed(record_.prune_token(keys))) {
    confirmed_removals_ = std::move(keys);
    return true;
  }
  const std::string count = std::to_string(keys.size());
  const auto is_held = [&](const Record::Entry& entry) { return entry.held && keys.contains(entry.id.key()); };
  if (std::ranges::any_of(record_.objects, is_held))
    findings_.unpruned = count + " of " + std::to_string(std::max(record_.hold.before, keys.size())) +
                         " objects would be deleted, more than pruneLimit allows" +
                         (doubt.empty() ? "" : ", and " + doubt) + how_to_confirm();
  else
    findings_.deferred = doubt + ", so objects that may have moved are not removed (" + count + ")" + how_to_confirm();
  return false;
}

// Removes the leftovers that `only` accepts, or all. pruneLimit is always judged for all of them.
// Returns a message while other Applications are waited for.
std::string ApplicationPass::prune(const std::function<bool(const Json& live)>& only, bool asks_suppliers) {
  const auto is_chosen = [&](const Leftover& leftover) { return !only || only(leftover.live); };
  std::set<std::string> settled;
  std::vector<Leftover> leftovers = find_leftovers(settled);
  // A newer revision that is not applied, or cannot be read, may have them again.
  const bool newest = latest_ && (record_.latest == record_.current || record_.latest == record_.failed);
  std::optional<Intents::Answer> answer;
  std::string delay;
  asks_suppliers = asks_suppliers && !record_.has_returned();  // Its own rollback removes only what has just failed.
  if (newest && std::ranges::any_of(leftovers, is_chosen)) answer = ask_others(leftovers, asks_suppliers, delay);
  if (!answer) leftovers.clear();
  else if (answer->doubt.empty()) answer->doubt = doubt_about_submodules(memory_.missing_submodules, *latest_, status_);
  if (answer && answer->doubt.empty() && !record_.has_returned() &&
      tree::digest_of(latest_->doubt) != record_.harmless_doubt)
    answer->doubt = latest_->doubt;
  std::erase_if(leftovers, [&](const Leftover& leftover) {
    const ObjectId id = ObjectId::of(leftover.live);
    if (answer->heirs.contains(id.key()))
      tell(false, "Kept", id.text() + " is left to the Application " + answer->heirs[id.key()]);
    else if (answer->users.contains(id.key()))
      tell(true, "Kept", id.text() + " holds objects of the Application " + answer->users[id.key()]);
    else return false;
    settled.insert(leftover.key);
    return true;
  });
  // In a rollback that the Source asks for, nobody wants what the undone revision has created.
  if (answer && !record_.has_returned() && std::ranges::all_of(leftovers, &Leftover::is_undone) &&
      (hub_rolls_back() || parent_rolls_back()))
    answer->doubt.clear();
  if (!leftovers.empty() && !may_prune(leftovers, answer->doubt)) {
    // A webhook of the failed revision holds no data, and may be what keeps the undecided Application from recovering.
    std::erase_if(leftovers, [&](const Leftover& leftover) {
      return !leftover.is_undone || (!answer->doubt.empty() && !controls_admission(ObjectId::of(leftover.live)));
    });
  }
  if (answer && answer->doubt.empty() && !answer->doubt_about_data.empty()) {
    const auto has_data = [](const Leftover& one) { return !one.is_undone && !holds_no_data(ObjectId::of(one.live)); };
    std::vector<Leftover> with_data;
    std::ranges::copy_if(leftovers, std::back_inserter(with_data), has_data);
    if (!with_data.empty() && !may_prune(with_data, answer->doubt_about_data)) std::erase_if(leftovers, has_data);
  }
  std::erase_if(leftovers, std::not_fn(is_chosen));

  std::vector<std::string> names;
  for (const Leftover& leftover : leftovers) {
    const std::string name = ObjectId::of(leftover.live).text();
    const Record::Entry* entry = record_.find(ObjectId::of(leftover.live));
    const bool is_child = entry != nullptr && is_undone_child(*entry);
    if (Status removed = account_.remove(leftover.live, is_child, rules_.orphans_dependents && !leftover.is_undone);
        !removed) {
      findings_.unpruned = name + ": " + trouble(removed.error()).message;
      continue;
    }
    names.push_back(name);
    if (is_child) continue;
    settled.insert(leftover.key);
    if (record_.before > 0) --record_.before;
  }
  if (!names.empty()) tell(false, "Pruned", join(names, ", "));
  std::erase_if(record_.objects, [&](const Record::Entry& entry) { return settled.contains(entry.id.key()); });
  return delay;
}

// Before all steps are done, removes the leftovers that hold what a new object needs.
void ApplicationPass::prune_blockers() {
  // With a doubt, a later wave has an Application that may want them.
  if ((blocked_services_.empty() && unschedulable_workloads_.empty()) || !intent_.doubt.empty()) return;
  const auto is_blocker = [&](const Json& live) {
    if (!rules_.prunes_blockers || has_sync_option(live, "PruneLast=true")) return false;
    const auto needs_address = [&](const Json& service) { return share_service_address(live, service); };
    return std::ranges::any_of(blocked_services_, needs_address) || blocks_new_workload(live);
  };
  // A parent's later waves may be waiting for this removal, so it waits for them only if it would delete data.
  const auto has_data = [](const Json& live) {
    return has_ephemeral_volume(live) ||
           json::str(live, {"spec", "persistentVolumeClaimRetentionPolicy", "whenDeleted"}) == "Delete";
  };
  for (const bool with_data : {false, true})
    prune([&](const Json& live) { return has_data(live) == with_data && is_blocker(live); },
          /*asks_suppliers=*/with_data);
}

// Whether it has a pod on a node that an unschedulable workload of this release could otherwise use.
bool ApplicationPass::blocks_new_workload(const Json& workload) {
  const ObjectId id = ObjectId::of(workload);
  if (unschedulable_workloads_.empty() || !is_long_running_workload(id)) return false;
  const auto exists = [&](const ObjectId& claim) { return !account_.neighbour(claim).value_or(Json()).is_null(); };
  const api::List pods = account_.client().list(api::kPods, id.ns).value_or(api::List());
  for (const api::ObjectPtr& pod : pods.items) {
    const std::string name = is_pod_of_workload(pod->meta(), id) ? json::str(pod->json(), {"spec", "nodeName"}) : "";
    if (name.empty()) continue;
    const Json node = account_.neighbour({"v1", "Node", "", name}).value_or(Json());
    for (const Json& blocked : unschedulable_workloads_)
      if (fits_empty_node(blocked, node) && std::ranges::all_of(claims_of_workload(blocked), exists)) return true;
  }
  return false;
}

void ApplicationPass::note_extras(const Release& wanted, Json& differences) const {
  const std::set<std::string> keys = object_keys(wanted);
  for (const Record::Entry& entry : record_.objects)
    if (!keys.contains(entry.id.key()) && !needed_.contains(entry.id.key()))
      note_difference(differences, entry.id, "Extra");
}

// Finds what others want of its objects. False, with the status written, while that is not known.
Result<bool> ApplicationPass::may_dismantle() {
  std::vector<Leftover> leftovers;
  for (const Record::Entry& entry : record_.objects) {
    Json object = {{"apiVersion", entry.id.api_version}, {"kind", entry.id.kind}};
    object["metadata"] = {{"namespace", account_.canonical(entry.id).ns}, {"name", entry.id.name}};
    if (entry.id.is_foundation())  // for the kind that a CRD defines
      if (Json live = account_.get(entry.id).value_or(Json()); !live.is_null()) object = std::move(live);
    leftovers.push_back({entry.id.key(), std::move(object)});
  }
  status_.erase("pruneToken");
  if (leftovers.empty()) return true;
  std::optional<Intents::Answer> answer = ask_others(leftovers, /*asks_suppliers=*/false, findings_.waits_for);
  if (!answer) {
    TRY(report({"Deleting", "Deleting", findings_.waits_for}));
    return false;
  }
  const auto loses_data = [&](const Leftover& leftover) {
    const ObjectId id = ObjectId::of(leftover.live);
    if (holds_no_data(id) || answer->heirs.contains(id.key()) || answer->users.contains(id.key())) return false;
    const Result<Json> live = account_.get(id);
    return !live || (account_.owns(*live) && !is_kept(*live, spec_));
  };
  if (answer->doubt.empty() && !answer->doubt_about_data.empty() && std::ranges::any_of(leftovers, loses_data))
    answer->doubt = answer->doubt_about_data;
  if (!answer->doubt.empty() && !is_undone_ && !is_confirmed(tree::digest_of("delete " + self_.uid).substr(0, 12))) {
    for (Record::Entry& entry : record_.objects) entry.leaving = true;
    TRY(report({"Deleting", "Deleting",
                answer->doubt + ", so objects that may have moved are not removed" + how_to_confirm(), false, true}));
    return false;
  }
  for (const Leftover& leftover : leftovers) {
    const std::string key = ObjectId::of(leftover.live).key();
    if (answer->heirs.contains(key) || answer->users.contains(key)) spared_.insert(leftover.key);
  }
  return true;
}

// Only an undecided Application of the namespace makes it wait, and none is left when the namespace is deleted.
Status ApplicationPass::dismantle() {
  const std::vector<std::string> finalizers = json::strings(json::find(application_, {"metadata", "finalizers"}));
  if (std::ranges::count(finalizers, kApplicationMark) == 0 || std::ranges::count(finalizers, "orphan") > 0)
    return set_finalizer(false);
  if (shared_.sources.hub_link().is_loading()) {  // It is not known yet whether the hub rolls back.
    again_in(seconds(1));
    return {};
  }
  const Parents::Deletion deletion = TRY(parents_.deletion_of(application_));
  is_undone_ = deletion.is_rollback;
  const bool orphans =
      findings_.suspended || json::str(spec_, "deletionPolicy") == "Orphan" || record_.occasion == kUndo;
  if (orphans && !is_undone_) return set_finalizer(false);
  if (Status known = account_.sign_in(); !known) {
    tell(true, "Kept", "cannot remove its objects: " + known.error().message);
    return set_finalizer(false);
  }
  if (!read_error_.empty()) {  // The release is not rendered again, and its delete hooks have to run.
    retry_ = true;
    return report({"Deleting", "Deleting", read_error_ + "; to continue without its hooks, delete that file"});
  }
  if (!current_) current_.emplace();
  if (record_.occasion == "delete" && !record_.failed.empty() && (hub_rolls_back() || parent_rolls_back())) {
    tell(false, "Kept", "its objects stay, because the deletion that a hook refused is rolled back");
    return set_finalizer(false);
  }

  const auto is_adopted = [](const Record::Entry& entry) { return entry.adopted && !entry.id.is_foundation(); };
  const bool may_have_adopted = record_.tool.empty() || std::ranges::any_of(record_.objects, is_adopted);
  const bool undoes = is_undone_ && (orphans || deletion.orphans || may_have_adopted);
  if (is_undone_ && record_.occasion != "delete" && record_.occasion != kUndo) enter_hooks_for_removal();
  // Stored first: if the rollback ends during the wait below, this must not become an uninstallation.
  if (undoes) TRY(begin_undo());
  if (!TRY(may_dismantle())) return {};
  return undoes ? undo_objects() : uninstall();
}

// What fails is told and passed over, except for stop_deletion().
Status ApplicationPass::uninstall() {
  if (record_.occasion != "delete" || (asked_ && !record_.failed.empty())) {
    const auto lives_on = [&](const Record::Entry& entry) {
      return !entry.id.is_foundation() && spared_.contains(entry.id.key());
    };
    if (std::ranges::any_of(record_.objects, lives_on)) {
      tell(false, "Kept", "another Application takes objects over, so no hook uninstalls them");
      record_.current.clear();
      current_.emplace();
    }
    record_.forget_failure();
    record_.begin(record_.current, Release(), "delete", {});
    TRY(report({"Deleting", "Deleting", "its objects are being removed"}));
  }
  for (const std::vector<ReleaseStep> steps = current_steps(); record_.step < steps.size(); ++record_.step) {
    const Health health = TRY(take_step(steps));
    if (health.state == Health::kHealthy) continue;
    if (!health.final) return report({"Deleting", "Deleting", health.message});
    if (record_.failed.empty()) tell(true, "DeletionIncomplete", health.message);
    // A hook that could not start has not objected, and the hooks of a revision that is rolled back may be broken.
    const bool stops = steps[record_.step].kind == ReleaseStep::kHook && !timed_out_ && !record_.healthy.empty() &&
                       rules_.failed_delete_hook != ToolRules::FailedDeleteHook::kContinues && !is_undone_ &&
                       !hub_rolls_back() && !parent_rolls_back();
    if (stops) return stop_deletion(steps, health);
    record_.forget_failure();
    if (steps[record_.step].kind != ReleaseStep::kWave) continue;
    record_.objects.pop_back();  // the others get their time, too
    memory_.step_since = now_;
    again_in(milliseconds(1));
    return save();
  }
  TRY(save());
  remove_helm_records(*current_);
  if (is_undone_ && !record_.objects.empty()) return undo_objects();
  return set_finalizer(false);
}

// A delete hook has failed, which is how a chart refuses to be uninstalled.
Status ApplicationPass::stop_deletion(const std::vector<ReleaseStep>& steps, const Health& hook) {
  if (record_.failed.empty()) {
    record_.failed = record_.current;
    record_.failure = hook.message;
    TRY(save());
    clear_hooks_after_failure(steps);
  }
  if (record_.objects.empty()) remove_helm_records(*current_);
  else if (rules_.failed_delete_hook == ToolRules::FailedDeleteHook::kOrphans)
    tell(true, "Kept", "its objects stay, because a pre-delete hook has failed");
  else
    return report(
        {"Failed", "Deleting",
         record_.failure + "; to run the hook again: skerry gitops sync " + api::make_key(self_.ns, self_.name), false,
         true});
  return set_finalizer(false);
}

// The last first, each when the one before has gone: an operator outlives the objects that it has to finalize.
Health ApplicationPass::remove_objects() {
  const Result<Json> release = helm_release();
  if (!release) return trouble(release.error());
  const bool orphans = json::str(*release, {"spec", "uninstall", "deletionPropagation"}) == "orphan";
  std::optional<bool> needs_secrets;
  const auto keeps_secrets_in = [&](const std::string& ns) {
    const std::string& release_id = record_.healthy.empty() ? record_.current : record_.healthy;
    if (needs_secrets || release_id.empty()) return needs_secrets.value_or(false);
    const Result<Release> last = shared_.releases.load(self_.uid, release_id);
    if (!last) return may_have_claims_in(account_, ns);
    needs_secrets =
        needs_secrets_for_claims(shared_.context.client, account_, api::make_key(self_.ns, self_.name), *last);
    return *needs_secrets;
  };
  for (; !record_.objects.empty() && !record_.objects.back().unrestored; record_.objects.pop_back()) {
    const ObjectId id = record_.objects.back().id;
    if (spared_.contains(id.key())) continue;
    Result<Json> live = account_.get(id);
    if (live && is_undone_ && account_.owns(*live) && is_kept(*live, spec_) && !id.is_foundation())
      tell(true, "Kept", id.text() + " stays after the rollback, because it is protected from pruning");
    if (live && (!account_.owns(*live) || is_kept(*live, spec_) || account_.is_itself(id))) continue;
    if (live && !is_undone_ && may_stay_with_claim(*live) && keeps_secrets_in(id.ns)) {
      tell(false, "Kept", id.text() + kStaysWithClaim);
      continue;
    }
    if (live) {
      const Status removed = account_.remove(*live, is_undone_, orphans);
      live = removed ? account_.get(id) : removed.error();
    }
    if (is_undone_ && defines_application(id) && !remains_of_child(id).empty()) {
      record_.objects.insert(record_.objects.begin(), {.id = id, .unrestored = true});  // for undo_objects()
      continue;
    }
    if (live && !live->is_null()) return observe(id, {Health::kProgressing, "it is being deleted"});
    if (!live && !live.error().is(Reason::kForbidden)) return observe(id, trouble(live.error()));
    if (!live) tell(true, "Kept", live.error().message);
  }
  return {};
}

}  // namespace skerry::gitops
