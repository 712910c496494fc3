// What a pass does where the manifest of a ConfigMap or Secret differs from restored values.
#include <algorithm>

#include "delivery/gitops/applications/pass.h"
#include "delivery/gitops/applications/takeover.h"
#include "delivery/gitops/restore/restore_gaps.h"
#include "delivery/gitops/restore/restored_secrets.h"

namespace skerry::gitops {

// For a hook that is updated in place. A backup without field managers cannot tell a rotated password from a value that
// Git has changed since, so the restored value stays, and a user is told.
Status ApplicationPass::keep_restored_values(const Json& hook) {
  const ObjectId id = ObjectId::of(hook);
  if (!id.holds_only_values()) return {};
  const Result<api::ObjectPtr> stored = account_.read(id);
  const Json live = TRY(value_if_there(stored));
  if (live.is_null() || !has_values_to_preserve(live) || !account_.check_claim(live)) return {};
  auto attribution = attribute_unknown_values(api::read_managed((*stored)->managed_fields()), hook, live);
  if (!attribution) return {};
  if (attribution->has_edits) {
    TRY(note_kept_values(shared_.context.client, id));
    tell(true, "HookNotUpdated", id.text() + " keeps restored values that differ from its manifest");
  }
  TRY(account_.set_owners(live, std::move(attribution->entries), /*secretive=*/true));
  return {};
}

// Before the first apply of a release.
Status ApplicationPass::compare_with_restored_values() {
  const std::vector<ReleaseStep> steps = current_steps();
  std::vector<const Release::Item*> written;
  for (const Release::Item& item : current_->items) {
    if (!item.id.holds_only_values()) continue;
    const auto runs_it = [&](const ReleaseStep& step) { return std::ranges::count(step.items, &item) > 0; };
    if (item.hooks.empty()) {
      // Drift repair would have replaced the values on the former machine too.
      if (json::str(spec_, "drift") != "Repair") written.push_back(&item);
      continue;
    }
    const Json hook = item.object(), live = TRY(account_.get(item.id));
    if (live.is_null() || is_exempt_from_updates(hook, live)) continue;
    if (is_updated_in_place(item, "upgrade", rules_)) TRY(keep_restored_values(hook));
    else if (std::ranges::any_of(steps, runs_it) && !leaves_existing_hook(hook, live) &&
             !is_hook_of_other_application(hook, live))
      written.push_back(&item);
  }
  return note_overwritten_keys(shared_.context.client, account_, rules_, written);
}

}  // namespace skerry::gitops
