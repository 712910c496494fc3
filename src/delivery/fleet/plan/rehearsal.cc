#include "delivery/fleet/plan/rehearsal.h"

#include <algorithm>

#include "delivery/fleet/plan/difference.h"
#include "delivery/gitops/applications/prune.h"
#include "kube/api/custom_kind.h"
#include "kube/api/decode.h"
#include "kube/api/defaults.h"
#include "kube/api/quota.h"
#include "kube/api/runtime_class_defaults.h"
#include "kube/api/validation.h"

namespace skerry::fleet {
namespace {

constexpr size_t kMostWarnings = 20;  // of one write

bool holds_ciphertext(const Json& value) {
  if (value.is_string()) return value.get_ref<const std::string&>().starts_with("ENC[");
  return value.is_structured() && std::any_of(value.begin(), value.end(), holds_ciphertext);
}

// As it would be stored, with stand-ins for what the server adds and validation asks for.
Result<Json> as_if_stored(const api::Resource& row, Json object, api::FieldValidation fields) {
  std::vector<std::string> warnings;
  if (row.has_status) object.erase("status");
  TRY(api::decode(row, object, fields, warnings));
  TRY(api::set_defaults(row, object));
  Json& metadata = object["metadata"];
  const std::string name = json::str(metadata, "name"), uid = "00000000-0000-4000-8000-000000000000";
  metadata["uid"] = uid;
  metadata["resourceVersion"] = "1";
  if (!row.namespaced) metadata.erase("namespace");
  if (row.is("", "Namespace")) metadata["labels"]["kubernetes.io/metadata.name"] = name;
  if (row.is("", "PersistentVolumeClaim")) {
    object["status"]["phase"] = "Bound";
    object["status"]["capacity"] = json::find(object, {"spec", "resources", "requests"});
  }
  if (row.is("batch", "Job") && !json::boolean(object, {"spec", "manualSelector"})) {
    Json& labels = object["spec"]["template"]["metadata"]["labels"];
    labels["job-name"] = labels["batch.kubernetes.io/job-name"] = name;
    labels["controller-uid"] = labels["batch.kubernetes.io/controller-uid"] = uid;
    object["spec"]["selector"]["matchLabels"]["batch.kubernetes.io/controller-uid"] = uid;
  }
  if (row.is("apiextensions.k8s.io", "CustomResourceDefinition"))
    for (const Json& version : json::list_of(object["spec"], "versions"))
      if (json::boolean(version, "storage")) object["status"]["storedVersions"].push_back(json::str(version, "name"));
  return object;
}

const Json& pod_template_of(const api::Resource& row, const Json& object) {
  static const Json none;
  if (row.is("", "Pod")) return object;
  if (row.is("batch", "CronJob")) return json::find(object, {"spec", "jobTemplate", "spec", "template"});
  return row.custom ? none : json::find(object, {"spec", "template"});
}

bool is_for_every_node(const Json& pod) {
  const Json& selector = json::find(pod, {"spec", "nodeSelector"});
  return selector.size() == selector.count("kubernetes.io/os") &&
         json::find(pod, {"spec", "affinity", "nodeAffinity"}).is_null();
}

bool surges(const Json& deployment) {
  const auto unavailable =
      json::scaled_value(json::find(deployment, {"spec", "strategy", "rollingUpdate", "maxUnavailable"}),
                         json::integer(deployment, {"spec", "replicas"}), false);
  return unavailable && *unavailable == 0;
}

// A hook, or what asks to be replaced where it cannot be changed.
bool is_made_anew(const Json& object) {
  const Json& annotations = json::find(object, {"metadata", "annotations"});
  return annotations.contains("helm.sh/hook") || annotations.contains("argocd.argoproj.io/hook") ||
         (json::str(annotations, "skerry.io/replace") == "true" && !gitops::is_kept(object));
}

std::string key_of_rule(const Json& object) {
  return api::make_key(json::str(object, {"metadata", "namespace"}), json::str(object, {"metadata", "name"}));
}

}  // namespace

bool is_rule(const Json& object) {
  const std::string kind = json::str(object, "kind");
  return kind == "Namespace" || kind == "ResourceQuota" || kind == "LimitRange" || kind == "CustomResourceDefinition" ||
         kind == "RuntimeClass" || kind.starts_with("ValidatingAdmissionPolicy");
}

Rehearsal::Rehearsal(const SiteRules* rules, const RuleChanges& changes, const GoesOn& goes_on) {
  const Json told = rules ? json::parse_json(rules->text).value_or(Json()) : Json();
  version_ = json::str(told, "version").substr(0, 40);
  knows_namespaces_ = told.contains("objects");
  unchecked_ = json::strings(json::find(told, "untold"));
  for (const char* key : {"kinds", "customKinds"})
    for (const auto& group : json::object_or_empty(json::find(told, key)).items())
      for (const std::string& kind : json::strings(group.value()))
        kinds_.insert(group.key().substr(0, 320) + " " + kind);
  for (const std::string& name : changes.namespaces) {
    Json ns;
    ns["apiVersion"] = "v1";
    ns["kind"] = "Namespace";
    ns["metadata"]["name"] = name;
    put_rule(ns);
  }
  for (const Json& object : json::list_of(told, "objects")) {
    has_all_rules_ = goes_on();
    if (!has_all_rules_) return;
    put_rule(object);
  }
  note_quotas();
  counted_ = quota_limits_;
  for (const auto& object : changes.removed)
    if (const auto row = row_of(object->value)) rules_[std::string(row->plural)].erase(key_of_rule(object->value));
  for (const auto& object : changes.written) put_rule(object->value);
  note_quotas();
  make_chain(told);
}

api::ResourcePtr Rehearsal::row_of(const Json& object) const {
  return catalog_.find_kind(json::str(object, "apiVersion"), json::str(object, "kind"));
}

// Neither a site nor a commit is believed that it is valid.
void Rehearsal::put_rule(const Json& object) {
  const auto row = row_of(object);
  if (!row || row->custom || !is_rule(object)) return;
  auto value = as_if_stored(*row, object, api::FieldValidation::kIgnore);
  if (!value || !api::validate_create(*row, *value)) return;
  const std::string key = key_of_rule(*value);
  if (!json::find(*value, {"spec", "paramKind"}).is_null())
    return unchecked_.push_back("policy " + key + ", which has parameters");
  api::ObjectPtr stored = api::Object::from_json(*value);
  if (row->kind != "CustomResourceDefinition") rules_[std::string(row->plural)][key] = std::move(stored);
  else if (const auto rows = api::rows_of_definition(stored, 0); rows && !rows->empty())
    catalog_.set_custom(rows->front()->group, rows->front()->plural, *rows);
}

void Rehearsal::note_quotas() {
  quotas_.clear();
  quota_limits_.clear();
  for (const auto& [key, stored] : rules_["resourcequotas"]) {
    Quota quota{stored->json(), stored->meta().ns, quota_key(stored->meta().ns, stored->meta().name)};
    const Json& hard = quota.value["status"]["hard"] = json::object_or_empty(json::find(quota.value, {"spec", "hard"}));
    add_amounts(quota_limits_, api::amounts_from_json(hard), 1, quota.prefix);
    quotas_.push_back(std::move(quota));
  }
}

void Rehearsal::make_chain(const Json& told) {
  admission::Reader reader;
  reader.find = [this](const api::Gvr& gvr, const std::string& ns, const std::string& name) -> api::ObjectPtr {
    const auto& all = rules_[gvr.resource];
    if (const auto it = all.find(api::make_key(ns, name)); it != all.end()) return it->second;
    if (gvr != api::kNamespaces) return nullptr;
    Json plain;
    plain["metadata"]["name"] = plain["metadata"]["labels"]["kubernetes.io/metadata.name"] = name;
    return api::Object::from_json(plain);
  };
  reader.list = [this](const api::Gvr& gvr, const std::string& ns) {
    std::vector<api::ObjectPtr> found;
    for (const auto& [key, object] : rules_[gvr.resource])
      if (object->meta().ns == ns) found.push_back(object);
    return found;
  };
  const auto convert = [](const Json& object, const api::Resource&, const api::Resource& to) -> Result<Json> {
    Json same = object;
    same["apiVersion"] = to.api_version();
    return same;
  };
  const auto security = admission::PodSecurityOptions::parse(json::strings(json::find(told, "podSecurity")),
                                                             json::strings(json::find(told, "podSecurityExempt")));
  reader_ = reader;
  chain_.add(admission::make_limit_ranger(reader));
  chain_.add(admission::make_pod_security(reader, security.value_or(admission::PodSecurityOptions())));
  for (const auto& [key, binding] : rules_["validatingadmissionpolicybindings"])
    policies_[json::str(binding->json(), {"spec", "policyName"})].bindings.push_back(binding);
  for (auto& [name, bound] : policies_) {
    std::vector<api::ObjectPtr> policy;
    const auto& all = rules_["validatingadmissionpolicies"];
    if (const auto found = all.find(name); found != all.end()) policy.push_back(found->second);
    reader.list = [this, policy](const api::Gvr& gvr, const std::string&) {
      return gvr.resource == "validatingadmissionpolicies" ? policy : std::vector{binding_};
    };
    bound.plugin = admission::make_validating_policies({reader, catalog_, *this, convert, nullptr});
  }
}

Status Rehearsal::ask_policies(admission::Attempt& attempt) const {
  for (const auto& [name, policy] : policies_)
    for (const api::ObjectPtr& binding : policy.bindings) {
      given_up_ = !(*goes_on_)();
      if (given_up_) return {};
      binding_ = binding;
      TRY(policy.plugin->validate(attempt));
      if (attempt.warnings.size() > kMostWarnings) attempt.warnings.resize(kMostWarnings);
    }
  return {};
}

std::optional<Finding> Rehearsal::missing_for(const Json& object, const api::Resource* row) const {
  const std::string kind = json::str(object, "apiVersion") + " " + json::str(object, "kind");
  if (!kinds_.empty() && !kinds_.contains(kind) && !(row && row->custom))
    return Finding{"api", kind + " is not served by the site (" + version_ + ")"};
  if (kinds_.empty() && !row) return Finding{"api", kind + " is neither built in nor defined by the commit", false};
  const std::string ns = json::str(object, {"metadata", "namespace"});
  const auto namespaces = rules_.find("namespaces");
  if (row && row->namespaced && knows_namespaces_ && (namespaces == rules_.end() || !namespaces->second.contains(ns)))
    return Finding{"api", "the site has no namespace " + ns + ", and the commit does not create it"};
  return std::nullopt;
}

// Older sites do not report their RuntimeClasses, so a class that is not known here refuses nothing.
Status Rehearsal::apply_runtime_class(admission::Attempt& attempt, Json& pod, std::vector<Finding>* findings) const {
  const std::string name = json::str(pod, {"spec", "runtimeClassName"});
  if (name.empty() || !attempt.creates(api::kPods)) return {};
  if (reader_.find(api::kRuntimeClasses, "", name)) return admission::make_runtime_class(reader_)->mutate(attempt, pod);
  if (findings != nullptr && knows_namespaces_ && api::runtime_classes::find_by_name(name) != nullptr)
    findings->push_back(
        {"api", "the site has no RuntimeClass " + name + ": start one of its nodes with --enable-runtime " + name,
         false});
  return {};
}

Status Rehearsal::admit(const api::Resource& row, Json& object, const Json* old, bool validate,
                        std::vector<Finding>& findings) const {
  api::Request request;
  request.verb = old ? api::Verb::kUpdate : api::Verb::kCreate;
  request.gvr = row.gvr();
  request.ns = json::str(object, {"metadata", "namespace"});
  request.name = json::str(object, {"metadata", "name"});
  request.user.name = "system:skerry-gitops";
  request.user.groups = {"system:masters", "system:authenticated"};
  admission::Attempt attempt{request, row, request.verb, &object, old, {}};
  TRY(chain_.mutate(attempt, object));
  TRY(apply_runtime_class(attempt, object, validate ? &findings : nullptr));
  if (validate) {
    TRY(chain_.validate(attempt));
    TRY(ask_policies(attempt));
  }
  for (const std::string& warning : attempt.warnings)
    if (row.kind != "Secret" &&
        (row.kind == "Pod" || !warning.starts_with("would violate")))  // that is told of its pods
      findings.push_back({"policy", discreet_message({Reason::kInvalid, warning}, object), false});
  return {};
}

void Rehearsal::charge(const api::Resource& row, const Json& object, double times, Amounts& to) const {
  for (const Quota& quota : quotas_) {
    if (quota.ns != json::str(object, {"metadata", "namespace"})) continue;
    api::ResourceAmounts usage = api::quota_usage(quota.value, row.group_resource(), object, 0);
    if (times < 0) std::erase_if(usage, [&](const auto& one) { return !counted_.contains(quota.prefix + one.first); });
    add_amounts(to, usage, times, quota.prefix);
  }
}

// `sign`: 1 for what comes, whose pods are also judged; -1 for what goes.
void Rehearsal::weigh(const api::Resource& row, const Json& object, int sign, bool replaces_pods,
                      WriteVerdict& verdict) const {
  Demand& demand = verdict.demand;
  const bool is_pod = row.is("", "Pod");
  if (!is_pod) charge(row, object, sign, demand.once);
  Json pod = pod_template_of(row, object);
  const auto replicas = static_cast<double>(json::integer(object, {"spec", "replicas"}, 1));
  if (!pod.is_object() || replicas == 0) return;
  const api::Resource& pods = *catalog_.find(api::kPods);
  pod["apiVersion"] = "v1";
  pod["kind"] = "Pod";
  for (const char* key : {"name", "namespace"}) pod["metadata"][key] = json::str(object, {"metadata", key});
  Status admitted = api::set_defaults(pods, pod);
  if (admitted) admitted = admit(pods, pod, nullptr, sign > 0 && !is_pod, verdict.findings);
  if (!admitted && sign > 0)
    verdict.findings.push_back({"policy", "its pods are refused: " + discreet_message(admitted.error(), pod)});

  Amounts each{{"pods", 1000}};
  add_amounts(each, api::pod_requests(pod));
  if (sign > 0) {
    demand.largest_pod = each;
    for (const Quota& quota : quotas_)
      if (quota.ns == json::str(pod, {"metadata", "namespace"}))
        if (const auto fits = api::charge_quota(quota.value, {"pods", nullptr, &pod}); !fits)
          verdict.findings.push_back({"quota", "its pods are refused: " + fits.error().message});
  }
  if (row.group == "batch") return;  // they wait their turn, and end
  Amounts& total = row.kind == "DaemonSet" && is_for_every_node(pod) ? demand.per_node : demand.once;
  for (const auto& [name, amount] : each) total[name] += amount * replicas * sign;
  charge(pods, pod, replicas * sign, total);
  if (replaces_pods && row.kind == "Deployment" && surges(object)) {
    demand.surge = std::move(each);
    charge(pods, pod, 1, demand.surge);
  }
}

WriteVerdict Rehearsal::write(const Json* before, const Json* after, const GoesOn& goes_on) {
  if (!has_all_rules_ || !goes_on()) return {.given_up = true};
  goes_on_ = &goes_on;
  given_up_ = false;
  WriteVerdict verdict = judge(before, after);
  if (given_up_) return {.given_up = true};
  return verdict;
}

WriteVerdict Rehearsal::judge(const Json* before, const Json* after) const {
  if ((after && holds_ciphertext(*after)) || (before && !after && holds_ciphertext(*before))) return {};
  const api::ResourcePtr row = after ? row_of(*after) : nullptr, old_row = before ? row_of(*before) : nullptr;
  WriteVerdict verdict;
  Json old;
  if (old_row)
    if (auto stored = as_if_stored(*old_row, *before, api::FieldValidation::kIgnore)) old = std::move(*stored);
  if (!old.is_null()) weigh(*old_row, old, -1, false, verdict);
  if (!after) return verdict;
  if (auto missing = missing_for(*after, row.get())) return {{std::move(*missing)}};
  if (!row) return verdict;

  const auto refused = [&](const char* check, const Error& error) {
    return WriteVerdict{{{check, discreet_message(error, *after)}}};
  };
  auto object = as_if_stored(*row, *after, api::FieldValidation::kStrict);
  if (!object) return refused("schema", object.error());
  const bool updates = !old.is_null() && old_row == row && !is_made_anew(*after);
  if (const Status valid = updates ? api::validate_update(*row, *object, old) : api::validate_create(*row, *object);
      !valid)
    return refused(updates && api::validate_create(*row, *object) ? "immutable" : "schema", valid.error());
  if (const Status admitted = admit(*row, *object, updates ? &old : nullptr, true, verdict.findings); !admitted)
    return refused("policy", admitted.error());
  weigh(*row, *object, 1, updates && pod_template_of(*row, *object) != pod_template_of(*row, old), verdict);
  return verdict;
}

}  // namespace skerry::fleet
