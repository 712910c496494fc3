#include "delivery/rollouts/versions.h"

#include <algorithm>

#include "control/controllers/claim.h"
#include "control/controllers/object_util.h"
#include "delivery/rollouts/objects.h"
#include "lib/base/strings.h"

namespace skerry::rollouts {
namespace {

constexpr char kRetiredAt[] = "skerry.io/retired-at", kStableAt[] = "skerry.io/stable-at-revision";

Version version_of(const api::ObjectPtr& set) {
  const Json value = set->json();
  const auto number = [&](const char* key) {
    return std::clamp<int64_t>(parse_int(controllers::annotation(value, key)).value_or(0), 0, INT32_MAX);
  };
  Version version{controllers::replica_set_facts(set, value), json::str(value, {"metadata", "labels", kHashLabel}),
                  controllers::annotation(value, kRetiredAt), number(kStableAt)};
  version.revision = number(kRevision);
  return version;
}

Result<api::ObjectPtr> patch_version(client::Client& client, const Version& version, Json patch) {
  patch["metadata"]["uid"] = version.uid;
  return client.patch(api::kReplicaSets, version.object->meta().ns, version.name, api::PatchType::kMerge,
                      std::move(patch));
}

// What a Rollout of the same name has left behind.
Status adopt_versions(client::Client& client, const api::Object& rollout, const Json& spec) {
  auto orphans = TRY(client.list(api::kReplicaSets, rollout.meta().ns)).items;
  std::erase_if(orphans,
                [](auto& set) { return set->meta().controller() || !api::find_label(set->meta().labels, kHashLabel); });
  const auto selector = controllers::selector_or_none(json::find(spec, "selector"));
  TRY(controllers::claim(client, {kRollouts, "Rollout", rollout, selector}, api::kReplicaSets, orphans));
  return {};
}

}  // namespace

std::string hash_of_template(Json pod_template) {
  pod_template["metadata"]["labels"].erase(kHashLabel);
  // Not the hash that a Deployment of the same name and template would name its ReplicaSet by.
  return controllers::safe_hash("rollout" + json::dump(pod_template));
}

Result<std::vector<Version>> load_versions(client::Client& client, const api::Object& rollout, const Json& spec) {
  TRY(adopt_versions(client, rollout, spec));
  const std::string hash = hash_of_template(spec["template"]);
  std::vector<Version> all;
  std::optional<Version> latest;
  for (const auto& set : TRY(list_owned(client, api::kReplicaSets, rollout.meta()))) {
    Version version = version_of(set);
    if (version.hash == hash && !latest) latest = std::move(version);
    else all.insert(std::ranges::upper_bound(all, version.revision, {}, &Version::revision), version);
  }
  const int64_t revision = std::max(latest ? latest->revision : 0, all.empty() ? 1 : all.back().revision + 1);
  const int64_t min_ready = json::integer(spec, "minReadySeconds");
  Json set;
  set["metadata"]["annotations"][kRevision] = std::to_string(revision);
  set["spec"]["minReadySeconds"] = min_ready;
  if (!latest) {
    set["spec"]["replicas"] = 0;
    (set["spec"]["selector"] = spec["selector"])["matchLabels"][kHashLabel] = hash;
    Json& labels = (set["spec"]["template"] = spec["template"])["metadata"]["labels"];
    labels[kHashLabel] = hash;
    set["metadata"]["labels"] = labels;
    latest = version_of(TRY(create_owned(client, api::kReplicaSets, "ReplicaSet", rollout.meta().name + "-" + hash,
                                         std::move(set), "Rollout", rollout.meta())));
  } else if (latest->revision != revision ||
             json::integer(latest->object->json(), {"spec", "minReadySeconds"}) != min_ready) {
    latest = version_of(TRY(patch_version(client, *latest, std::move(set))));
  }
  all.push_back(std::move(*latest));
  return all;
}

Result<std::vector<Event>> write_versions(client::Client& client, const Observed& observed, const Plan& plan) {
  std::vector<Event> events;
  std::vector<controllers::ReplicaSetFacts> old;
  for (size_t i = 0; i < plan.versions.size(); ++i) {
    const Version &was = observed.versions[i], &next = plan.versions[i];
    if (i + 1 < plan.versions.size() && was.hash != json::str(observed.status, "stableRS")) old.push_back(was);
    if (was.replicas == next.replicas && was.retired == next.retired && was.stable_at == next.stable_at) continue;
    Json patch;
    patch["spec"]["replicas"] = next.replicas;
    patch["metadata"]["annotations"][kRetiredAt] = next.retired.empty() ? Json() : Json(next.retired);
    if (next.stable_at > 0) patch["metadata"]["annotations"][kStableAt] = std::to_string(next.stable_at);
    TRY(patch_version(client, was, std::move(patch)));
    if (was.replicas == next.replicas) continue;
    events.push_back({"Normal", "ScalingReplicaSet",
                      (next.replicas > was.replicas ? "Scaled up ReplicaSet " : "Scaled down ReplicaSet ") + was.name +
                          " (revision " + std::to_string(was.revision) + ") from " + std::to_string(was.replicas) +
                          " to " + std::to_string(next.replicas)});
  }
  for (const size_t i : controllers::beyond_history(old, json::integer(observed.spec, "revisionHistoryLimit", 10)))
    TRY(remove_object(client, api::kReplicaSets, *old[i].object));
  return events;
}

}  // namespace skerry::rollouts
