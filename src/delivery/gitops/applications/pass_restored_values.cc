// What a pass does where the manifest of a ConfigMap or Secret differs from restored values.
#include <algorithm>

#include "delivery/gitops/applications/flux_adoption.h"
#include "delivery/gitops/applications/pass.h"
#include "delivery/gitops/applications/takeover.h"
#include "delivery/gitops/restore/restore_gaps.h"

namespace skerry::gitops {

// For an object whose edits stay. A backup without field managers cannot tell a rotated password from a value that
// Git has changed since, so the restored value stays, and a user is told.
Status ApplicationPass::keep_restored_values(const Json& manifest) {
  const ObjectId id = ObjectId::of(manifest);
  if (!id.holds_only_values()) return {};
  const Result<api::ObjectPtr> stored = account_.read(id);
  const Json live = TRY(value_if_there(stored));
  if (live.is_null() || !account_.check_claim(live)) return {};
  auto attribution = attribute_unknown_values(api::read_managed((*stored)->managed_fields()), manifest, live);
  if (!attribution) return {};
  if (attribution->has_edits) {
    if (record_.healthy.empty()) TRY(note_kept_values(shared_.context.client, id));
    tell(true, "HookNotUpdated", id.text() + " keeps restored values that differ from its manifest");
  }
  TRY(account_.set_owners(live, std::move(attribution->entries), /*secretive=*/true));
  return {};
}

// The release is that of the backup, so without drift repair the former machine would still have the edited values.
bool ApplicationPass::restores_edits() const {
  return record_.occasion == "restore" && record_.healthy.empty() && json::str(spec_, "drift") != "Repair";
}

Result<Comparison> ApplicationPass::compare_keeping_edits(Release::Item item, bool mend) {
  const bool keeps_edits = item.id.holds_only_values() || continues_flux_release(*current_);
  if (!keeps_edits || TRY(account_.get(item.id)).is_null()) return compare_item(item, mend);
  const Json manifest = item.object();
  TRY(keep_restored_values(manifest));
  Json object = manifest;
  TRY(account_.keep_edited_values(object));
  object["metadata"] = json::find(manifest, "metadata");
  item.text = json::dump(object);
  return compare_item(item, mend);
}

// Before the first apply of a release.
Status ApplicationPass::compare_with_restored_values() {
  const std::vector<ReleaseStep> steps = current_steps();
  std::vector<const Release::Item*> written;
  for (const Release::Item& item : current_->items) {
    if (!item.id.holds_only_values() || (item.hooks.empty() && restores_edits())) continue;
    const auto runs_it = [&](const ReleaseStep& step) { return std::ranges::count(step.items, &item) > 0; };
    if (item.hooks.empty()) {
      // Drift repair would have replaced the values on the former machine too, unless it was a hook there.
      if (json::str(spec_, "drift") != "Repair" ||
          !annotation_in(account_.get(item.id).value_or(Json()), kHookRun).empty())
        written.push_back(&item);
      continue;
    }
    const Result<Json> read = account_.get(item.id);
    // The hook may not run at all, or an earlier step grants the right.
    if (!read && read.error().is(Reason::kForbidden)) continue;
    const Json hook = item.object(), live = TRY(Result<Json>(read));
    if (live.is_null() || is_exempt_from_updates(hook, live)) continue;
    if (is_updated_in_place(item, "upgrade", rules_)) TRY(keep_restored_values(hook));
    else if (std::ranges::any_of(steps, runs_it) && !leaves_existing_hook(hook, live) &&
             !is_hook_of_other_application(hook, live))
      written.push_back(&item);
  }
  return note_overwritten_keys(shared_.context.client, account_, rules_, written);
}

}  // namespace skerry::gitops
