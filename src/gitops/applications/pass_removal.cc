#include <algorithm>

#include "base/strings.h"
#include "gitops/applications/pass.h"
#include "gitops/applications/prune.h"
#include "gitops/applications/rehearsal.h"

namespace skerry::gitops {

// False while another Application may still turn out to want what this one is about to remove.
bool ApplicationPass::learn_heirs() {
  constexpr seconds kLongestWait{120};
  const std::pair<int64_t, int64_t> occasion(record_.run, json::integer(application_, {"metadata", "generation"}));
  if (std::exchange(memory_.heirs_awaited, occasion) != occasion) memory_.heirs_since = now_;
  auto heirs = siblings_.heirs();
  if (heirs && (heirs->undecided.empty() || now_ - memory_.heirs_since > kLongestWait)) {
    heirs_ = std::move(heirs->of);
    return true;
  }
  findings_.waits_for =
      heirs ? "before anything is removed, " + heirs->undecided + " has to read its files" : heirs.error().message;
  again_in(milliseconds(100) + (now_ - memory_.heirs_since) / 4);
  return false;
}

// When the current release is through: until then old pods may need the old objects.
void ApplicationPass::prune() {
  const std::set<std::string> wanted = object_keys(*current_);
  std::set<std::string> hooks, settled;
  for (const Release::Item& item : current_->items)
    if (!item.hooks.empty()) hooks.insert(item.id.key());
  const auto stays = [&](const ObjectId& id, const Error& error) {
    findings_.unpruned = id.text() + ": " + trouble(error).message;
  };
  std::vector<std::pair<ObjectId, Json>> doomed;
  std::vector<std::string> names;
  for (auto entry = record_.objects.rbegin(); entry != record_.objects.rend(); ++entry) {
    const ObjectId& id = entry->id;
    if (wanted.contains(id.key())) {
      entry->on_trial = entry->excused = false;
      continue;
    }
    Result<Json> live = account_.get(id);
    // Without these it could not follow the commit that puts them back.
    const bool vital = account_.is_itself(id) ||
                       (id.is("skerry.io", "Source") && id.ns == self_.ns && id.name == json::str(spec_, "source"));
    if (!live) {
      stays(id, live.error());
    } else if (!account_.owns(*live) || hooks.contains(id.key())) {
      settled.insert(id.key());
    } else if (vital || is_kept(*live)) {
      tell(false, "Kept", id.text() + " is no longer in the Source, and is left as it is");
      settled.insert(id.key());
    } else if (json::boolean(spec_, "prune") && (entry->on_trial || !record_.has_returned())) {
      doomed.emplace_back(id, std::move(*live));
    }
  }
  if (!doomed.empty() && !learn_heirs()) doomed.clear();
  for (const auto& [id, live] : doomed) {
    if (!heirs_.contains(id.key())) {
      names.push_back(id.text());
      continue;
    }
    tell(false, "Kept", id.text() + " is left to the Application " + heirs_[id.key()]);
    settled.insert(id.key());
  }
  std::erase_if(doomed, [&](const auto& one) { return settled.contains(one.first.key()); });

  const std::string token = tree::digest_of(std::to_string(record_.run) + join(names, "\n")).substr(0, 12);
  if (!record_.has_returned() && annotation_in(application_, kConfirmPrune) != token &&
      !within_prune_limit(json::find(spec_, "pruneLimit"), doomed.size(), record_.before, wanted.size())) {
    status_["pruneToken"] = token;
    findings_.unpruned = std::to_string(doomed.size()) + " of " + std::to_string(record_.before) +
                         " objects would vanish, more than pruneLimit allows; to confirm: skerry gitops sync --prune " +
                         api::make_key(self_.ns, self_.name);
    doomed.clear();
  }
  names.clear();
  for (const auto& [id, live] : doomed) {
    if (Status removed = account_.remove(live); !removed) {
      stays(id, removed.error());
      continue;
    }
    settled.insert(id.key());
    names.push_back(id.text());
  }
  if (!names.empty()) tell(false, "Pruned", join(names, ", "));
  std::erase_if(record_.objects, [&](const Record::Entry& entry) { return settled.contains(entry.id.key()); });
}

void ApplicationPass::note_extras(const Release& wanted, Json& differences) const {
  const std::set<std::string> keys = object_keys(wanted);
  for (const Record::Entry& entry : record_.objects)
    if (!keys.contains(entry.id.key())) note_difference(differences, entry.id, "Extra");
}

// What fails is told and passed over: nothing keeps an Application, and so its namespace, for ever.
Status ApplicationPass::dismantle() {
  bool ours = false, orphans = findings_.suspended || json::str(spec_, "deletionPolicy") == "Orphan";
  for (const std::string& finalizer : json::strings(json::find(application_, {"metadata", "finalizers"}))) {
    ours = ours || finalizer == kApplicationMark;
    orphans = orphans || finalizer == "orphan";
  }
  if (!ours || orphans) return set_finalizer(false);
  if (Status known = account_.sign_in(); !known) {
    tell(true, "Kept", "its objects stay: " + known.error().message);
    return set_finalizer(false);
  }
  if (!current_) current_.emplace();
  if (!learn_heirs()) return report({"Deleting", "Deleting", findings_.waits_for});
  if (record_.occasion != "delete") {
    const auto lives_on = [&](const Record::Entry& entry) {
      return !entry.id.is_foundation() && heirs_.contains(entry.id.key());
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
  for (const std::vector<ReleaseStep> steps = steps_of(*current_, "delete"); record_.step < steps.size();
       ++record_.step) {
    const Health health = TRY(take_step(steps[record_.step]));
    if (health.state == Health::kHealthy) continue;
    if (!health.final) return report({"Deleting", "Deleting", health.message});
    tell(true, "DeletionIncomplete", health.message);
    if (steps[record_.step].kind != ReleaseStep::kWave) continue;
    record_.objects.pop_back();  // the others get their time, too
    memory_.step_since = now_;
    again_in(milliseconds(1));
    return save();
  }
  TRY(save());
  return set_finalizer(false);
}

// The last first, each when the one before has gone: an operator outlives the objects that it has to finalize.
Health ApplicationPass::remove_objects() {
  for (; !record_.objects.empty(); record_.objects.pop_back()) {
    const ObjectId& id = record_.objects.back().id;
    if (heirs_.contains(id.key())) continue;
    Result<Json> live = account_.get(id);
    if (live && (!account_.owns(*live) || is_kept(*live) || account_.is_itself(id))) continue;
    if (live) {
      const Status removed = account_.remove(*live);
      live = removed ? account_.get(id) : removed.error();
    }
    if (live && !live->is_null()) return observe(id, {Health::kProgressing, "it is being deleted"});
    if (!live && !live.error().is(Reason::kForbidden)) return observe(id, trouble(live.error()));
    if (!live) tell(true, "Kept", live.error().message);
  }
  return {};
}

}  // namespace skerry::gitops
