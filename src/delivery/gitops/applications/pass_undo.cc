// A rollback deletes the Applications that the undone revision created. One that would orphan its objects, or has
// adopted some, deletes only those that it created and that hold no data. It then stays to report the others, until
// they are gone or the rollback is over, and its parent repeats that report.
#include <algorithm>

#include "delivery/gitops/applications/pass.h"
#include "delivery/gitops/applications/prune.h"
#include "kube/api/pod.h"
#include "lib/base/strings.h"

namespace skerry::gitops {
namespace {

constexpr seconds kCheckRollbackAgain{5};  // No watch reports the end of a hub's rollback.

bool was_created_before(const Json& a, const Json& b) {
  return json::str(a, {"metadata", "creationTimestamp"}) < json::str(b, {"metadata", "creationTimestamp"});
}

}  // namespace

// What the Application of a deleted definition reports. Empty while it is still deleting its objects.
std::string ApplicationPass::remains_of_child(const ObjectId& definition) {
  again_in(kCheckRollbackAgain);
  const std::optional<ObjectId> id = shared_.intents.application_of(definition);
  const Json child = id ? account_.neighbour(*id).value_or(Json()) : Json();
  const Json& ready = api::find_condition(child, "Ready");
  const bool has_remains =
      json::str(child, {"status", "phase"}) == "Deleting" && json::str(ready, "reason") == "RollbackIncomplete";
  return has_remains ? json::str(ready, "message") : "";
}

// Whether the entry stays in the record until its object is gone.
bool ApplicationPass::is_undone_child(const Record::Entry& entry) {
  return entry.reverted && entry.leaving && defines_application(entry.id) &&
         (record_.has_returned() || shared_.sources.hub_link().is_loading() || hub_rolls_back() || parent_rolls_back());
}

void ApplicationPass::observe_undone_children() {
  for (const Record::Entry& entry : record_.objects) {
    if (!is_undone_child(entry) || !is_being_deleted(account_.get(entry.id).value_or(Json()))) continue;
    if (const std::string remains = remains_of_child(entry.id); !remains.empty())
      findings_.unrestored.push_back(entry.id.text() + ": " + remains);
    else if (findings_.waits_for.empty()) findings_.waits_for = entry.id.text() + ": it is being deleted";
  }
}

// Empty if the object may be deleted. An earlier version of Skerry did not record adoptions, so the age counts too.
std::string ApplicationPass::reason_to_keep(const Record::Entry& entry, const Json& live) const {
  if (findings_.suspended) return "its Application is suspended";
  if (entry.adopted || was_created_before(live, application_)) return "it existed before";
  // The commit that the site has missed may have meant to orphan it.
  if (shared_.sources.hub_link().has_missed_target()) return "the site has never run the revision that it returns to";
  if (is_kept(live)) return "it is protected from pruning";
  const auto may_hold_data = [&](const ObjectId& id) {
    return !id.is_foundation() && !defines_application(id) && !shared_.translator.translates(id) && !holds_no_data(id);
  };
  const auto leaves_data = [&](const Record::Entry& other) {
    return may_hold_data(other.id) || other.id.is("apps", "StatefulSet");
  };
  if (entry.id.is("", "Secret") && std::ranges::any_of(record_.objects, leaves_data))
    return "it may be the key to data that stays";
  const auto deleted = parse_rfc3339(json::str(live, {"metadata", "deletionTimestamp"}));
  if (deleted && !defines_application(entry.id) && shared_.context.clock.now() - *deleted > timeout_of(spec_))
    return "its finalizers have not finished";
  return may_hold_data(entry.id) ? "it may hold data" : "";
}

// Healthy: nothing is left to do or to report. Final: the object stays.
Health ApplicationPass::undo_object(const Record::Entry& entry) {
  if (spared_.contains(entry.id.key()) || entry.id.is_foundation() || account_.is_itself(entry.id)) return {};
  const Result<Json> live = account_.get(entry.id);
  if (live && !account_.owns(*live)) return {};
  const std::string reason = live ? reason_to_keep(entry, *live) : "";
  if (!reason.empty()) return {Health::kDegraded, entry.id.text() + " stays, because " + reason, true};
  if (const Status removed = live ? account_.remove(*live, /*is_undone=*/true) : live.error(); !removed)
    return {Health::kDegraded, entry.id.text() + ": " + trouble(removed.error()).message,
            removed.error().is(Reason::kForbidden)};
  if (const Result<Json> left = account_.get(entry.id); left && left->is_null()) return {};
  if (const std::string remains = defines_application(entry.id) ? remains_of_child(entry.id) : ""; !remains.empty())
    return {Health::kDegraded, remains, true};
  return {Health::kProgressing, entry.id.text() + ": it is being deleted"};
}

// They go last. A post-delete hook may still need them after that.
void ApplicationPass::enter_hooks_for_removal() {
  if (std::ranges::any_of(current_->items, [](const Release::Item& item) { return has_moment(item, "post-delete"); }))
    return;
  std::vector<Record::Entry> hooks;
  choose_hooks_to_prune(Release(), *current_, !has_unfinished_hook(), hooks);
  record_.objects.insert(record_.objects.begin(), hooks.begin(), hooks.end());
}

Status ApplicationPass::begin_undo() {
  if (std::exchange(record_.occasion, kUndo) == kUndo) return {};
  return report({"Deleting", "Deleting", "its objects are being removed"});
}

// Delete hooks do not run, because they may delete the data that stays.
Status ApplicationPass::undo_objects() {
  TRY(begin_undo());
  std::vector<std::string> remains;
  std::string awaited;
  // One at a time, so that an operator outlives the objects that it has to finalize.
  for (auto entry = record_.objects.rbegin(); entry != record_.objects.rend() && awaited.empty(); ++entry) {
    const Health health = undo_object(*entry);
    entry->unrestored = health.final;
    if (health.final) remains.push_back(health.message);
    else if (health.state != Health::kHealthy) awaited = health.message;
  }
  if (remains.empty() && awaited.empty()) {
    const auto lives_on = [&](const Record::Entry& entry) {
      return !entry.id.is_foundation() && (entry.adopted || spared_.contains(entry.id.key()));
    };
    if (std::ranges::none_of(record_.objects, lives_on)) remove_helm_records(*current_);
    return set_finalizer(false);
  }
  again_in(kCheckRollbackAgain);
  if (!awaited.empty()) return report({"Deleting", "Deleting", awaited});
  status_["health"] = "Degraded";
  return report({"Deleting", "RollbackIncomplete", join(remains, "; "), false, true});
}

}  // namespace skerry::gitops
