#include "delivery/gitops/applications/health.h"

#include "delivery/gitops/applications/names.h"
#include "kube/api/pod.h"
#include "kube/api/volume_data.h"
#include "kube/api/volume_recovery.h"
#include "kube/health/cluster.h"
#include "kube/health/pod_fault.h"
#include "lib/base/strings.h"

namespace skerry::gitops {
namespace {

Health on_its_way(std::string message) { return {Health::kProgressing, std::move(message)}; }
Health given_up(std::string message) { return {Health::kDegraded, std::move(message), true}; }
Health not_seen_yet() { return on_its_way("its controller has not seen it yet"); }

bool condition_is(const Json& object, std::string_view type, std::string_view status) {
  return json::str(api::find_condition(object, type), "status") == status;
}

std::string condition_says(const Json& object, std::string_view type) {
  const Json& condition = api::find_condition(object, type);
  return json::str(condition, "message", json::str(condition, "reason"));
}

// Of a claim, a StatefulSet or a Deployment. Never final: the data may be restored.
Health data_health(const Json& object) {
  const Json& condition = api::volume_data::unavailability(object);
  if (json::str(condition, "status") != "True") return {};
  const bool restoring = json::str(condition, "reason") == api::volume_data::kBeingRestored;
  return {restoring ? Health::kProgressing : Health::kDegraded, json::str(condition, "message")};
}

// The first of the status' counts that is below what is wanted.
struct WantedCount {
  const char* field;
  int64_t wanted;
  const char* word;
};
Health by_counts(const Json& object, std::initializer_list<WantedCount> counts) {
  for (const WantedCount& count : counts)
    if (const int64_t have = json::integer(object, {"status", count.field}); have < count.wanted)
      return on_its_way(std::to_string(have) + " of " + std::to_string(count.wanted) + " pods are " + count.word);
  return {};
}

int64_t wanted_replicas(const Json& object) { return json::integer(object, {"spec", "replicas"}, 1); }
bool updates_on_delete(const Json& object) {
  return json::str(object, {"spec", "updateStrategy", "type"}) == "OnDelete";
}

Health deployment_health(const Json& o) {
  if (Health data = data_health(o); data.state != Health::kHealthy) return data;
  if (json::boolean(o, {"spec", "paused"})) return {Health::kPaused, "it is paused"};
  if (json::str(api::find_condition(o, "Progressing"), "reason") == "ProgressDeadlineExceeded")
    return given_up(condition_says(o, "Progressing"));
  if (condition_is(o, "ReplicaFailure", "True")) return on_its_way(condition_says(o, "ReplicaFailure"));
  if (json::integer(o, {"status", "replicas"}) > json::integer(o, {"status", "updatedReplicas"}))
    return on_its_way("old pods wait for new ones to be available");
  return by_counts(
      o, {{"updatedReplicas", wanted_replicas(o), "updated"}, {"availableReplicas", wanted_replicas(o), "available"}});
}

Health replica_set_health(const Json& o) {
  return by_counts(o, {{"availableReplicas", wanted_replicas(o), "available"}});
}

Health stateful_set_health(const Json& o) {
  if (Health data = data_health(o); data.state != Health::kHealthy) return data;
  const int64_t all = wanted_replicas(o);
  const int64_t spared =
      updates_on_delete(o) ? all : json::integer(o, {"spec", "updateStrategy", "rollingUpdate", "partition"});
  return by_counts(o, {{"updatedReplicas", all - spared, "updated"}, {"readyReplicas", all, "ready"}});
}

Health daemon_set_health(const Json& o) {
  const int64_t all = json::integer(o, {"status", "desiredNumberScheduled"});
  return by_counts(o, {{"updatedNumberScheduled", updates_on_delete(o) ? 0 : all, "updated"},
                       {"numberAvailable", all, "available"}});
}

Health job_health(const Json& o) {
  if (condition_is(o, "Failed", "True")) return given_up(condition_says(o, "Failed"));
  if (condition_is(o, "Complete", "True")) return {};
  if (json::boolean(o, {"spec", "suspend"})) return {Health::kPaused, "it is suspended"};
  return on_its_way("it has not finished yet");
}

Health pod_health(const Json& o) {
  const std::string phase = json::str(o, {"status", "phase"});
  if (phase == "Succeeded") return {};
  if (phase == "Failed") return given_up(json::str(o, {"status", "message"}, "it has failed"));
  if (const auto fault = health::pod_fault(o)) {
    const bool may_pass = fault->reason == health::reason::kRestarted ||
                          fault->reason == health::reason::kImagePulling ||
                          fault->reason == health::reason::kUnschedulable;
    return {may_pass ? Health::kProgressing : Health::kDegraded, fault->message};
  }
  return condition_is(o, "Ready", "True") ? Health() : on_its_way("it is not ready");
}

// One that waits for its first pod must not hold up the wave with that pod.
Health claim_health(const Json& o) {
  const std::string phase = json::str(o, {"status", "phase"});
  if (phase == "Lost") return given_up("its volume is lost");
  const bool ordered = !annotation_in(o, "volume.kubernetes.io/storage-provisioner").empty();
  return phase != "Bound" && ordered ? on_its_way("it is not bound") : data_health(o);
}

Health definition_health(const Json& o) {
  if (condition_is(o, "NamesAccepted", "False")) return given_up(condition_says(o, "NamesAccepted"));
  return condition_is(o, "Established", "True") ? Health() : on_its_way("it is not established");
}

Health api_service_health(const Json& o) {
  return condition_is(o, "Available", "True") ? Health() : on_its_way(condition_says(o, "Available"));
}

Health rollout_health(const Json& o) {
  const std::string phase = json::str(o, {"status", "phase"}), message = json::str(o, {"status", "message"}, phase);
  if (phase == "Healthy") return {};
  if (phase == "Paused") return {Health::kPaused, message};
  if (phase == "Degraded") return {Health::kDegraded, message, json::boolean(o, {"status", "abort"})};
  return on_its_way(message);
}

Health canary_health(const Json& o) {
  const std::string phase = json::str(o, {"status", "phase"}), message = condition_says(o, "Promoted");
  if (phase == "Initialized" || phase == "Succeeded") return {};
  if (phase == "Failed") return {Health::kDegraded, message};
  return {phase.starts_with("Waiting") ? Health::kPaused : Health::kProgressing, message};
}

// Never final: it tries again by itself, and its Source may be about to bring the remedy.
Health application_health(const Json& o) {
  const std::string phase = json::str(o, {"status", "phase"}), health = json::str(o, {"status", "health"});
  const std::string message = json::str(o, {"status", "message"});
  if (condition_is(o, "Ready", "True")) return {};
  if (phase == "Failed" || phase == "RolledBack" || health == "Degraded") return {Health::kDegraded, message};
  return {phase == "Suspended" || health == "Paused" ? Health::kPaused : Health::kProgressing, message};
}

Health conventional_health(const Json& o) {
  if (condition_is(o, "Stalled", "True")) return given_up(condition_says(o, "Stalled"));
  if (condition_is(o, "Reconciling", "True")) return on_its_way(condition_says(o, "Reconciling"));
  const bool unready = condition_is(o, "Ready", "False") || condition_is(o, "Ready", "Unknown");
  return unready ? on_its_way(condition_says(o, "Ready")) : Health();
}

// Downloads, maintenance windows and trial runs take longer than any timeout that suits workloads.
Health upgrade_plan_health(const Json& o) {
  const auto cause = health::upgrade_cause(o);
  if (!cause) return {};
  if (health::is_fault(cause->severity)) return {Health::kDegraded, cause->detail, true, cause->reason, true};
  return {.state = Health::kProgressing, .message = cause->detail, .has_no_timeout = true};
}

Health node_settings_health(const Json& o) {
  const std::string state = json::str(o, {"status", "state"}), message = json::str(o, {"status", "message"});
  if (state == "Complete") return {};
  if (state == "Stopped") return {Health::kDegraded, message, true, health::reason::kSettingsFailed, true};
  return {.state = Health::kProgressing, .message = message, .has_no_timeout = true};
}

Health backup_schedule_health(const Json& o) {
  // A lost backup makes the schedule unready, but is no reason to hold back or roll back a release.
  const std::string state = json::str(o, {"status", "state"});
  if (json::find(o, "status").contains("lostBackup") && json::boolean(o, {"status", "checked"}) &&
      state != "Restoring" && state != "Invalid")
    return {};
  Health health = conventional_health(o);
  health.has_no_timeout = state == "Restoring";
  return health;
}

constexpr struct {
  const char *group, *kind;
  bool tells_generation;  // without status.observedGeneration it has not been seen
  Health (*judge)(const Json&);
} kHealthRules[] = {
    {"", "Pod", false, pod_health},
    {"", "PersistentVolumeClaim", false, claim_health},
    {"", "ReplicationController", true, replica_set_health},
    {"apps", "Deployment", true, deployment_health},
    {"apps", "ReplicaSet", true, replica_set_health},
    {"apps", "StatefulSet", true, stateful_set_health},
    {"apps", "DaemonSet", true, daemon_set_health},
    {"batch", "Job", false, job_health},
    {"apiextensions.k8s.io", "CustomResourceDefinition", false, definition_health},
    {"apiregistration.k8s.io", "APIService", false, api_service_health},
    {"argoproj.io", "Rollout", true, rollout_health},
    {"flagger.app", "Canary", false, canary_health},
    {"skerry.io", "Application", true, application_health},
    {"skerry.io", "Source", true, conventional_health},
    {"skerry.io", "UpgradePlan", true, upgrade_plan_health},
    {"skerry.io", "NodeSettings", true, node_settings_health},
    {"skerry.io", "BackupSchedule", true, backup_schedule_health},
};

}  // namespace

const char* Health::name() const {
  constexpr const char* kNames[] = {"Healthy", "Paused", "Progressing", "Unknown", "Missing", "Degraded"};
  return kNames[state];
}

Health health_of(const Json& object) {
  if (!json::find(object, {"metadata", "deletionTimestamp"}).is_null()) return on_its_way("it is being deleted");
  if (health::is_ignored(object)) return {};
  const Json& status = json::find(object, "status");  // a Rollout writes the number as text
  const int64_t seen =
      parse_int(json::str(status, "observedGeneration")).value_or(json::integer(status, "observedGeneration"));
  const bool behind = seen < json::integer(object, {"metadata", "generation"});
  const ObjectId id = ObjectId::of(object);
  for (const auto& rule : kHealthRules)
    if (id.is(rule.group, rule.kind)) return rule.tells_generation && behind ? not_seen_yet() : rule.judge(object);
  return seen != 0 && behind ? not_seen_yet() : conventional_health(object);
}

Health health_by_operator(const Json& object) {
  constexpr struct {
    const char *group, *kind, *condition;
  } kRequired[] = {
      {"bitnami.com", "SealedSecret", "Synced"},
      {"cert-manager.io", "Certificate", "Ready"},
      {"cert-manager.io", "ClusterIssuer", "Ready"},
      {"cert-manager.io", "Issuer", "Ready"},
      {"external-secrets.io", "ClusterSecretStore", "Ready"},
      {"external-secrets.io", "ExternalSecret", "Ready"},
      {"external-secrets.io", "SecretStore", "Ready"},
      {"postgresql.cnpg.io", "Cluster", "Ready"},
  };
  const ObjectId id = ObjectId::of(object);
  // Only the built-in controller gives that reason.
  if (id.is("autoscaling.k8s.io", "VerticalPodAutoscaler") &&
      json::str(api::find_condition(object, "ConfigUnsupported"), "reason") == "InvalidSpec")
    return {Health::kDegraded, condition_says(object, "ConfigUnsupported")};
  for (const auto& rule : kRequired) {
    if (!id.is(rule.group, rule.kind) || condition_is(object, rule.condition, "True")) continue;
    if (!condition_is(object, rule.condition, "False")) return not_seen_yet();
    return {Health::kDegraded, condition_says(object, rule.condition)};
  }
  return {};
}

Health health_of_hook(const Json& object) {
  const ObjectId id = ObjectId::of(object);
  if (id.is_foundation() || id.is("batch", "Job")) return health_of(object);
  if (!id.is("", "Pod") || json::str(object, {"status", "phase"}) == "Succeeded") return {};
  const Health health = pod_health(object);
  return health.state == Health::kHealthy ? on_its_way("it has not finished yet") : health;
}

}  // namespace skerry::gitops
