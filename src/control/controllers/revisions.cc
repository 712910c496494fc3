#include "control/controllers/revisions.h"

#include <algorithm>

#include "control/controllers/object_util.h"

namespace skerry::controllers {
namespace {

// The name has the hash of another template: the next one is made with another count.
Status note_collision(client::Client& client, const Claimant& owner, Json object) {
  object["status"]["collisionCount"] = json::integer(object, {"status", "collisionCount"}) + 1;
  TRY(client.update_status(owner.gvr, owner.object.meta().ns, std::move(object)));
  return {};
}

Result<Revision> create_revision(client::Client& client, const Claimant& owner, const Json& object, Json data,
                                 int64_t number, std::string_view hash_label, size_t max_name) {
  const api::Meta& meta = owner.object.meta();
  const Json& pod_template = json::find(object, {"spec", "template"});
  const std::string hash = hash_of(pod_template, json::integer(object, {"status", "collisionCount"}));
  const std::string name = name_with_hash(meta.name, hash, max_name);
  Json labels = json::object_or_empty(json::find(pod_template, {"metadata", "labels"}));
  labels[std::string(hash_label)] = hash;
  Json metadata = {{"name", name},
                   {"namespace", meta.ns},
                   {"labels", std::move(labels)},
                   {"ownerReferences", Json::array({controller_reference(owner.gvr.api_version(), owner.kind, meta)})}};
  if (const Json& annotations = json::find(object, {"metadata", "annotations"}); !annotations.is_null())
    metadata["annotations"] = annotations;
  auto made = client.create(api::kControllerRevisions, meta.ns,
                            {{"apiVersion", "apps/v1"},
                             {"kind", "ControllerRevision"},
                             {"metadata", std::move(metadata)},
                             {"data", data},
                             {"revision", number}});
  if (made) return revision_of(**made);
  if (!made.error().is(Reason::kAlreadyExists)) return made.error();
  const api::ObjectPtr there = TRY(client.get(api::kControllerRevisions, meta.ns, name));
  const api::OwnerReference* controller = there->meta().controller();
  Revision known = revision_of(*there);
  // It was made a moment ago, or has just been orphaned.
  if ((!controller || controller->uid == meta.uid) && known.data == data) return known;
  TRY(note_collision(client, owner, object));
  return Error(Reason::kConflict, "hash collision of ControllerRevision " + name);
}

}  // namespace

std::string name_with_hash(std::string_view owner, std::string_view hash, size_t max_size) {
  owner = owner.substr(0, max_size - hash.size() - 1);
  if (owner.ends_with('.')) owner.remove_suffix(1);  // A hyphen cannot follow a dot.
  return std::string(owner) + "-" + std::string(hash);
}

Revision revision_of(const api::Object& revision) {
  const Json value = revision.json();
  const std::string* hash = api::find_label(revision.meta().labels, kRevisionHash);
  return {revision.meta().name, hash ? *hash : revision.meta().name, json::integer(value, "revision"),
          json::find(value, "data")};
}

Json revision_data(const Json& object) {
  Json pod_template = json::object_or_empty(json::find(object, {"spec", "template"}));
  pod_template["$patch"] = "replace";
  return {{"spec", {{"template", std::move(pod_template)}}}};
}

RevisionPlan plan_revisions(std::vector<Revision> all, const Json& data, size_t max_name) {
  std::stable_sort(all.begin(), all.end(), [](auto& a, auto& b) { return a.number < b.number; });
  RevisionPlan plan;
  for (Revision& r : all) {
    const bool is_present = r.data == data && r.name.size() <= max_name;
    if (!is_present) plan.number = r.number + 1;
    (is_present ? plan.present : plan.old).push_back(std::move(r));
  }
  return plan;
}

std::vector<std::string> beyond_limit(const std::vector<Revision>& old, size_t limit,
                                      const std::set<std::string>& in_use) {
  std::vector<std::string> gone;
  for (const Revision& r : old) {
    if (old.size() - gone.size() <= limit) break;
    if (!in_use.contains(r.hash) && !in_use.contains(r.name)) gone.push_back(r.name);
  }
  return gone;
}

Result<History> keep_history(client::Client& client, const Claimant& owner,
                             const std::vector<api::ObjectPtr>& candidates, std::string_view hash_label,
                             size_t max_name) {
  std::vector<Revision> all;
  for (auto& object : TRY(claim(client, owner, api::kControllerRevisions, candidates)))
    all.push_back(revision_of(*object));
  const Json object = owner.object.json();
  Json data = revision_data(object);
  RevisionPlan plan = plan_revisions(std::move(all), data, max_name);
  if (plan.present.empty())
    plan.present.push_back(
        TRY(create_revision(client, owner, object, std::move(data), plan.number, hash_label, max_name)));
  const Revision& now = plan.present.back();
  if (now.number < plan.number)  // it was an old one until now
    TRY(client.patch(api::kControllerRevisions, owner.object.meta().ns, now.name, api::PatchType::kMerge,
                     {{"revision", plan.number}}));
  History history{now, {}, std::move(plan.old)};
  for (const Revision& r : plan.present) history.present.insert(r.hash);
  return history;
}

Status trim_revisions(client::Client& client, const Json& object, const History& history,
                      const std::set<std::string>& in_use) {
  const int64_t limit = json::integer(object, {"spec", "revisionHistoryLimit"}, 10);
  if (limit < 0) return {};  // A StatefulSet then keeps all.
  for (auto& name : beyond_limit(history.old, static_cast<size_t>(limit), in_use))
    TRY(ignore_not_found(client.remove(api::kControllerRevisions, json::str(object, {"metadata", "namespace"}), name)));
  return {};
}

}  // namespace skerry::controllers
