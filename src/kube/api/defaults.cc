#include "kube/api/defaults.h"

#include <initializer_list>

#include "kube/api/default_fields.h"
#include "kube/api/kinds.h"
#include "kube/api/pod_certificates.h"
#include "kube/api/schema_defaults.h"
#include "kube/api/validate/service.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

void template_of(Json& spec) {
  if (Json* pod_template = at(spec, "template"))
    if (Json* pod_spec = at(*pod_template, "spec")) set_pod_spec_defaults(*pod_spec);
}

void claim_spec(Json& spec) { put(spec, "volumeMode", "Filesystem"); }

void job_template(Json& spec) {
  if (Json* policy = at(spec, "podFailurePolicy"))
    each(*policy, "rules",
         [](Json& rule) { each(rule, "onPodConditions", [](Json& c) { put_text(c, "status", "True"); }); });
  template_of(spec);
}

}  // namespace

void default_service(Json& object) {
  Json& spec = make(object, "spec");
  put_text(spec, "sessionAffinity", "None");
  put_text(spec, "type", "ClusterIP");
  std::string type = json::str(spec, "type"), affinity = json::str(spec, "sessionAffinity");
  if (affinity == "None") spec.erase("sessionAffinityConfig");
  if (affinity == "ClientIP") put(make(make(spec, "sessionAffinityConfig"), "clientIP"), "timeoutSeconds", 10800);
  each(spec, "ports", [](Json& p) {
    put_text(p, "protocol", "TCP");
    const Json& target = json::find(p, "targetPort");
    if (target.is_null() || target == 0 || target == "") p["targetPort"] = json::integer(p, "port");
  });
  if (is_reached_from_outside(spec)) put_text(spec, "externalTrafficPolicy", "Cluster");
  if (type != "ExternalName") put(spec, "internalTrafficPolicy", "Cluster");
  if (type == "LoadBalancer") put(spec, "allocateLoadBalancerNodePorts", true);
  if (!json::find(object, {"status", "loadBalancer", "ingress"}).empty())
    each(object["status"]["loadBalancer"], "ingress", [](Json& entry) {
      if (entry.contains("ip")) put(entry, "ipMode", "VIP");
    });
}

// Labels and selector of a ReplicationController are its template's where it has none of its own.
void default_replication_controller(Json& object) {
  Json& spec = make(object, "spec");
  Json labels = json::find(spec, {"template", "metadata", "labels"});
  if (labels.is_object() && !labels.empty()) {
    if (json::object_or_empty(json::find(spec, "selector")).empty()) spec["selector"] = labels;
    Json& meta = make(object, "metadata");
    if (json::object_or_empty(json::find(meta, "labels")).empty()) meta["labels"] = labels;
  }
  put(spec, "replicas", 1);
  template_of(spec);
}

void default_deployment(Json& object) {
  Json& spec = make(object, "spec");
  put(spec, "replicas", 1);
  Json& strategy = make(spec, "strategy");
  put_text(strategy, "type", "RollingUpdate");
  if (json::str(strategy, "type") == "RollingUpdate") {
    Json& rolling = make(strategy, "rollingUpdate");
    put(rolling, "maxUnavailable", "25%");
    put(rolling, "maxSurge", "25%");
  }
  put(spec, "revisionHistoryLimit", 10);
  put(spec, "progressDeadlineSeconds", 600);
  template_of(spec);
}

void default_stateful_set(Json& object) {
  Json& spec = make(object, "spec");
  put_text(spec, "podManagementPolicy", "OrderedReady");
  Json& strategy = make(spec, "updateStrategy");
  if (json::str(strategy, "type").empty()) {
    strategy["type"] = "RollingUpdate";
    put(make(strategy, "rollingUpdate"), "partition", 0);
  } else if (json::str(strategy, "type") == "RollingUpdate") {
    if (Json* rolling = at(strategy, "rollingUpdate")) put(*rolling, "partition", 0);
  }
  Json& retention = make(spec, "persistentVolumeClaimRetentionPolicy");
  put_text(retention, "whenDeleted", "Retain");
  put_text(retention, "whenScaled", "Retain");
  put(spec, "replicas", 1);
  put(spec, "revisionHistoryLimit", 10);
  template_of(spec);
  each(spec, "volumeClaimTemplates", [](Json& claim) {
    put_text(claim, "apiVersion", "v1");
    put_text(claim, "kind", "PersistentVolumeClaim");
    claim_spec(make(claim, "spec"));
    put_text(make(claim, "status"), "phase", "Pending");
  });
}

void default_daemon_set(Json& object) {
  Json& spec = make(object, "spec");
  Json& strategy = make(spec, "updateStrategy");
  put_text(strategy, "type", "RollingUpdate");
  if (json::str(strategy, "type") == "RollingUpdate") {
    Json& rolling = make(strategy, "rollingUpdate");
    put(rolling, "maxUnavailable", 1);
    put(rolling, "maxSurge", 0);
  }
  put(spec, "revisionHistoryLimit", 10);
  template_of(spec);
}

void default_cron_job(Json& object) {
  Json& spec = make(object, "spec");
  put_text(spec, "concurrencyPolicy", "Allow");
  put(spec, "suspend", false);
  put(spec, "successfulJobsHistoryLimit", 3);
  put(spec, "failedJobsHistoryLimit", 1);
  Json& inner = make(make(spec, "jobTemplate"), "spec");
  // In a CronJob the template keeps what a Job would get on creation.
  job_template(inner);
}

void default_role_binding(Json& object) {
  if (Json* ref = at(object, "roleRef")) put_text(*ref, "apiGroup", "rbac.authorization.k8s.io");
  each(object, "subjects", [](Json& s) {
    std::string kind = json::str(s, "kind");
    if (kind == "User" || kind == "Group") put_text(s, "apiGroup", "rbac.authorization.k8s.io");
  });
}

void default_network_policy(Json& object) {
  Json& spec = make(object, "spec");
  for (const char* direction : {"ingress", "egress"})
    each(spec, direction, [](Json& rule) { each(rule, "ports", [](Json& p) { put(p, "protocol", "TCP"); }); });
  if (json::array_or_empty(json::find(spec, "policyTypes")).empty()) {
    spec["policyTypes"] = Json::array({"Ingress"});
    if (!json::array_or_empty(json::find(spec, "egress")).empty()) spec["policyTypes"].push_back("Egress");
  }
}

void default_autoscaler(Json& object) {
  Json& spec = make(object, "spec");
  put(spec, "minReplicas", 1);
  if (object.value("apiVersion", "") == "autoscaling/v2" && json::array_or_empty(json::find(spec, "metrics")).empty())
    spec["metrics"] = Json::array(
        {{{"type", "Resource"},
          {"resource", {{"name", "cpu"}, {"target", {{"type", "Utilization"}, {"averageUtilization", 80}}}}}}});
  Json* behavior = at(spec, "behavior");
  if (behavior == nullptr) return;
  const auto policy = [](const char* type, int value) {
    return Json{{"type", type}, {"value", value}, {"periodSeconds", 15}};
  };
  Json &up = make(*behavior, "scaleUp"), &down = make(*behavior, "scaleDown");
  put(up, "stabilizationWindowSeconds", 0);
  put(up, "selectPolicy", "Max");
  put(up, "policies", Json::array({policy("Pods", 4), policy("Percent", 100)}));
  put(down, "selectPolicy", "Max");
  put(down, "policies", Json::array({policy("Percent", 100)}));
}

void default_device_claim(Json& object) {
  const auto wanted = [](Json& devices) {
    put_text(devices, "allocationMode", "ExactCount");
    if (devices["allocationMode"] == "ExactCount") put_number(devices, "count", 1);
    each(devices, "tolerations", [](Json& toleration) { put_text(toleration, "operator", "Equal"); });
  };
  each(make(make(object, "spec"), "devices"), "requests", [&](Json& request) {
    if (Json* exactly = at(request, "exactly")) wanted(*exactly);
    each(request, "firstAvailable", wanted);
  });
}

void default_device_claim_template(Json& object) { default_device_claim(make(object, "spec")); }

void default_admission_policy(Json& object) {
  Json* spec = at(object, "spec");
  if (spec == nullptr) return;
  if (!json::str(object, "kind").ends_with("Binding")) put(*spec, "failurePolicy", "Fail");
  for (const char* key : {"matchConstraints", "matchResources"})
    if (Json* match = at(*spec, key); match != nullptr && match->is_object()) {
      put(*match, "matchPolicy", "Equivalent");
      put(*match, "namespaceSelector", Json::object());
      put(*match, "objectSelector", Json::object());
      for (const char* rules : {"resourceRules", "excludeResourceRules"})
        each(*match, rules, [](Json& rule) { put(rule, "scope", "*"); });
    }
}

void default_webhooks(Json& object) {
  each(object, "webhooks", [&](Json& w) {
    put(w, "failurePolicy", "Fail");
    put(w, "matchPolicy", "Equivalent");
    put(w, "namespaceSelector", Json::object());
    put(w, "objectSelector", Json::object());
    put(w, "timeoutSeconds", 10);
    if (json::str(object, "kind") == "MutatingWebhookConfiguration") put(w, "reinvocationPolicy", "Never");
    each(w, "rules", [](Json& rule) { put(rule, "scope", "*"); });
    if (Json* config = at(w, "clientConfig"))
      if (Json* target = at(*config, "service")) put(*target, "port", 443);
  });
}

void default_custom_resource_definition(Json& object) {
  Json& spec = make(object, "spec");
  Json& names = make(spec, "names");
  std::string kind = json::str(names, "kind");
  put_text(names, "singular", to_lower(kind));
  if (!kind.empty()) put_text(names, "listKind", kind + "List");
  put(spec, "conversion", {{"strategy", "None"}});
  Json& conversion = make(spec, "conversion");
  if (Json* webhook = at(conversion, "webhook"))
    if (Json* config = at(*webhook, "clientConfig"))
      if (Json* target = at(*config, "service")) put(*target, "port", 443);
}

void default_limit_range(Json& object) {
  Json* spec = at(object, "spec");
  if (spec == nullptr) return;
  // A limit's defaults follow from its bounds: max -> default -> defaultRequest, min -> defaultRequest.
  each(*spec, "limits", [](Json& limit) {
    for (const char* key : {"max", "min", "default", "defaultRequest", "maxLimitRequestRatio"})
      round_amounts(limit, key);
    if (json::str(limit, "type") != "Container") return;
    auto copy = [&](const char* from, const char* to) {
      for (const auto& [name, amount] : json::object_or_empty(json::find(limit, from)).items())
        if (!json::object_or_empty(json::find(limit, to)).contains(name)) make(limit, to)[name] = amount;
    };
    copy("max", "default");
    copy("default", "defaultRequest");
    copy("min", "defaultRequest");
  });
}

void default_replica_set(Json& object) {
  Json& spec = make(object, "spec");
  put(spec, "replicas", 1);
  template_of(spec);
}

void default_pod_template(Json& object) { template_of(object); }

void default_job(Json& object) {
  Json& spec = make(object, "spec");
  if (json::find(spec, "parallelism").is_null()) put(spec, "completions", 1);
  put(spec, "parallelism", 1);
  put(spec, "backoffLimit", spec.contains("backoffLimitPerIndex") ? INT32_MAX : 6);
  put(spec, "completionMode", "NonIndexed");
  put(spec, "suspend", false);
  put(spec, "manualSelector", false);
  put(spec, "podReplacementPolicy", spec.contains("podFailurePolicy") ? "Failed" : "TerminatingOrFailed");
  job_template(spec);
}

void default_secret(Json& object) {
  put_text(object, "type", "Opaque");
  // Only another way to write `data`: admission sees the result.
  for (const auto& [key, value] : json::object_or_empty(json::find(object, "stringData")).items())
    if (value.is_string()) make(object, "data")[key] = base64_encode(value.get_ref<const std::string&>());
  object.erase("stringData");
}

// Of its Secrets only the names count.
void default_service_account(Json& object) {
  each(object, "secrets", [](Json& secret) {
    for (const char* key : {"apiVersion", "kind", "namespace", "uid", "resourceVersion", "fieldPath"})
      secret.erase(key);
  });
}

void default_resource_quota(Json& object) { round_amounts(make(object, "spec"), "hard"); }

// Coordinated elections are switched off, as they are in Kubernetes.
void default_lease(Json& object) {
  for (const char* key : {"strategy", "preferredHolder"}) make(object, "spec").erase(key);
}

void default_namespace(Json& object) {
  put_text(make(object, "status"), "phase", "Active");
  // Every namespace can be selected by its name.
  if (std::string name = json::str(object, {"metadata", "name"}); !name.empty())
    make(make(object, "metadata"), "labels")["kubernetes.io/metadata.name"] = name;
}

void default_node(Json& object) {
  Json& status = make(object, "status");
  if (const Json& capacity = json::find(status, "capacity"); capacity.is_object() && !status.contains("allocatable"))
    status["allocatable"] = Json(capacity);
  // Kubelets are no longer configured through the API.
  status.erase("config");
  if (Json* spec = at(object, "spec")) spec->erase("configSource");
}

void default_endpoints(Json& object) {
  each(object, "subsets", [](Json& s) { each(s, "ports", [](Json& p) { put_text(p, "protocol", "TCP"); }); });
}

void default_endpoint_slice(Json& object) {
  each(object, "ports", [](Json& p) {
    put(p, "name", "");
    put(p, "protocol", "TCP");
  });
  each(object, "endpoints", [](Json& endpoint) { endpoint.erase("deprecatedTopology"); });
}

void default_claim(Json& object) {
  put_text(make(object, "status"), "phase", "Pending");
  claim_spec(make(object, "spec"));
}

void default_storage_class(Json& object) {
  put(object, "reclaimPolicy", "Delete");
  put(object, "volumeBindingMode", "Immediate");
}

void default_csi_driver(Json& object) {
  Json& spec = make(object, "spec");
  put(spec, "attachRequired", true);
  put(spec, "podInfoOnMount", false);
  put(spec, "storageCapacity", false);
  put(spec, "fsGroupPolicy", "ReadWriteOnceWithFSType");
  put(spec, "requiresRepublish", false);
  put(spec, "seLinuxMount", false);
  if (json::array_or_empty(json::find(spec, "volumeLifecycleModes")).empty())
    spec["volumeLifecycleModes"] = Json::array({"Persistent"});
}

void default_ingress_class(Json& object) {
  if (Json* spec = at(object, "spec"))
    if (Json* parameters = at(*spec, "parameters")) put(*parameters, "scope", "Cluster");
}

void default_pod_certificate(Json& object) {
  put(make(object, "spec"), "maxExpirationSeconds", int{pod_certificates::kDefaultLifetimeS});
}

void default_priority_class(Json& object) { put(object, "preemptionPolicy", "PreemptLowerPriority"); }

void default_api_service(Json& object) {
  if (Json* spec = at(object, "spec"))
    if (Json* service = at(*spec, "service")) put(*service, "port", 443);
}

void default_flow_schema(Json& object) { put_number(make(object, "spec"), "matchingPrecedence", 1000); }

void default_priority_level(Json& object) {
  Json& spec = make(object, "spec");
  if (Json* exempt = at(spec, "exempt")) {
    put(*exempt, "nominalConcurrencyShares", 0);
    put(*exempt, "lendablePercent", 0);
  }
  Json* limited = at(spec, "limited");
  if (limited == nullptr) return;
  put(*limited, "nominalConcurrencyShares", 30);
  put(*limited, "lendablePercent", 0);
  Json* response = at(*limited, "limitResponse");
  if (Json* queuing = response != nullptr ? at(*response, "queuing") : nullptr) {
    put_number(*queuing, "handSize", 8);
    put_number(*queuing, "queues", 64);
    put_number(*queuing, "queueLengthLimit", 50);
  }
}

Status set_defaults(const Resource& resource, Json& object) {
  if (!object.is_object()) return {};
  if (resource.custom != nullptr) return set_schema_defaults(*resource.schema, object);
  if (resource.defaults != nullptr) resource.defaults(object);
  return {};
}

}  // namespace skerry::api
