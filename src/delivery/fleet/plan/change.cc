#include "delivery/fleet/plan/change.h"

#include "delivery/gitops/applications/prune.h"
#include "delivery/render/objects.h"

namespace skerry::fleet {
namespace {

// Without the values, which may be secret, and show in the objects.
Json settings_of_package(const Package& package) {
  Json spec = package.spec;
  spec.erase("variables");
  if (spec.contains("helm")) spec["helm"].erase("values");
  return spec;
}

void compare_write(ApplicationChange::Write& write, const ApplicationChange::Write* last) {
  if (last && last->before == write.before && last->after == write.after) {
    write = *last;
    write.recurs = true;
    return;
  }
  write.recurs = (!write.before || write.before->common) && (!write.after || write.after->common);
  if (!write.before || !write.after) return;
  write.changes = write.before->value != write.after->value;
  if (write.changes) write.fields = changed_fields(write.before->value, write.after->value);
}

void compare_objects(const Package* before, const Package* after, std::span<const ApplicationChange::Write> last,
                     ApplicationChange& change) {
  std::map<std::string, ApplicationChange::Write> writes;
  if (before)
    for (const auto& object : before->objects) writes[render::identity_of(object->value)].before = object;
  if (after)
    for (const auto& object : after->objects) writes[render::identity_of(object->value)].after = object;
  const bool prunes =
      after ? json::boolean(after->spec, "prune", true) : json::str(before->spec, "deletionPolicy") != "Orphan";
  size_t vanishing = 0;
  for (auto& [identity, write] : writes) {
    if (identity.starts_with("ENC[")) continue;  // even its kind is encrypted
    if (!write.after && (!prunes || gitops::is_kept(write.before->value, (after ? after : before)->spec))) {
      change.objects.push_back({identity, "keep"});
      continue;
    }
    write.object = identity;
    compare_write(write, change.writes.size() < last.size() ? &last[change.writes.size()] : nullptr);
    vanishing += !write.after;
    if (!write.before || !write.after) change.objects.push_back({identity, write.after ? "add" : "remove"});
    else if (write.changes) change.objects.push_back({identity, "change", write.fields});
    change.writes.push_back(std::move(write));
  }
  if (vanishing == 0) return;
  const std::string what = std::to_string(vanishing) + " of its " + std::to_string(before->objects.size()) + " objects";
  size_t remaining = after ? after->objects.size() : 0;
  if (remaining == 1 &&
      gitops::ObjectId::of(after->objects[0]->value).key() == gitops::added_namespace_key(after->spec, "default"))
    remaining = 0;
  if (!after) change.findings.push_back({"prune", "the application is removed, with " + what, false, change.name});
  else if (!gitops::within_prune_limit(json::find(after->spec, "pruneLimit"), vanishing, before->objects.size(),
                                       remaining))
    change.findings.push_back(
        {"prune", what + " would be deleted, more than its pruneLimit allows", true, change.name});
}

}  // namespace

ApplicationChange ApplicationChange::between(const std::string& name, const Package* before, const Package* after,
                                             std::span<const Write> last) {
  ApplicationChange change{.name = name};
  if (!before && !after) return change;
  if (!after || after->objects_known) compare_objects(before, after, last, change);
  const bool other_spec = before && after && before->spec != after->spec;
  if (other_spec)
    if (auto fields = changed_fields(settings_of_package(*before), settings_of_package(*after)); !fields.empty())
      change.objects.push_back({"its settings", "change", std::move(fields)});
  if (!before || !after) change.action = after ? "add" : "remove";
  else if (other_spec || !change.objects.empty() || before->sources != after->sources) change.action = "change";
  if (!after || change.action.empty()) return change;
  if (json::boolean(after->spec, "createNamespace")) change.made_namespace = json::str(after->spec, "targetNamespace");
  for (const std::string& warning : after->warnings) change.findings.push_back({"render", warning, false, name});
  return change;
}

}  // namespace skerry::fleet
