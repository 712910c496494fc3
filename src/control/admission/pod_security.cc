// PodSecurity: refuses, warns of or logs pods that violate the standard their namespace asks for.
#include <algorithm>
#include <map>
#include <set>

#include "control/admission/plugins.h"
#include "control/admission/pod_security_checks.h"
#include "kube/api/runtime_class_defaults.h"
#include "lib/base/log.h"

namespace skerry::admission {
namespace {

constexpr size_t kMostPodsChecked = 3000;

bool holds(const std::vector<std::string>& list, const std::string& name) {
  return !name.empty() && std::find(list.begin(), list.end(), name) != list.end();
}

// The pod in what is written: the object itself, or the template of a workload; null if it has none.
const Json& pod_in(const Attempt& a) {
  static const Json none;
  const auto& [group, version, resource] = a.request.gvr;
  const Json& object = *a.object;
  if (group.empty() && resource == "pods") return object;
  if (group.empty() && resource == "podtemplates") return json::find(object, "template");
  if (group == "batch" && resource == "cronjobs")
    return json::find(object, {"spec", "jobTemplate", "spec", "template"});
  const bool workload = (group.empty() && resource == "replicationcontrollers") ||
                        (group == "batch" && resource == "jobs") ||
                        (group == "apps" && (resource == "deployments" || resource == "replicasets" ||
                                             resource == "statefulsets" || resource == "daemonsets"));
  return workload ? json::find(object, {"spec", "template"}) : none;
}

// Of what may change in a pod only images and new ephemeral containers matter: whatever else was there before is left
// alone, so that a pod from before the label can still be labelled, finalized and deleted.
bool is_significant(const Json& pod, const Json& old) {
  auto image = [](const Json& list, const std::string& name) -> const Json* {
    for (const Json& c : list)
      if (json::str(c, "name") == name) return &json::find(c, "image");
    return nullptr;
  };
  for (const char* list : {"containers", "initContainers", "ephemeralContainers"}) {
    const Json& now = json::array_or_empty(json::find(pod, {"spec", list}));
    const Json& before = json::array_or_empty(json::find(old, {"spec", list}));
    if (now.size() != before.size()) return true;
    for (const Json& c : now) {
      const Json* was = image(before, json::str(c, "name"));
      if (was == nullptr || *was != json::find(c, "image")) return true;
    }
  }
  return false;
}

class PodSecurity final : public Plugin {
 public:
  PodSecurity(Reader reader, PodSecurityOptions options) : reader_(std::move(reader)), options_(std::move(options)) {}
  std::string_view name() const override { return "PodSecurity"; }

  Status validate(Attempt& a) override {
    if (a.operation == api::Verb::kDelete || a.object == nullptr) return {};
    if (a.is(api::kNamespaces)) return check_namespace(a);
    const bool is_pod = a.request.gvr.group.empty() && a.request.gvr.resource == "pods";
    // Only these bring a pod's spec with them.
    const std::string& sub = a.request.subresource;
    if (!sub.empty() && !(is_pod && (sub == "ephemeralcontainers" || sub == "resize"))) return {};
    const Json& pod = pod_in(a);
    if (!pod.is_object()) return {};
    const char* exempt = holds(options_.exempt_namespaces, a.request.ns)     ? "namespace"
                         : holds(options_.exempt_users, a.request.user.name) ? "user"
                         : holds(options_.exempt_runtime_classes, json::str(pod, {"spec", "runtimeClassName"}))
                             ? "runtimeClass"
                             : nullptr;
    if (exempt != nullptr) {
      a.annotations["pod-security.kubernetes.io/exempt"] = exempt;
      return {};
    }
    if (is_pod && a.existing != nullptr && !is_significant(pod, *a.existing)) return {};
    auto ns = reader_.find(api::kNamespaces, "", a.request.ns);
    if (!ns) return refuse(a, "failed to lookup namespace \"" + a.request.ns + "\"");
    api::FieldErrors ignored;  // told when the labels were written
    return judge(a, pod, policy_of(ns->meta().labels, options_.defaults, ignored), is_pod);
  }

 private:
  // A template may name one of Skerry's classes before a node has enabled it.
  std::string handler_of(const Json& pod) const {
    const std::string name = json::str(pod, {"spec", "runtimeClassName"});
    if (name.empty()) return "";
    if (const auto stored = reader_.find(api::kRuntimeClasses, "", name)) return json::str(stored->json(), "handler");
    const auto* built_in = api::runtime_classes::find_by_name(name);
    return built_in != nullptr ? std::string(built_in->handler) : "";
  }

  // Templates are never refused: the pods made from them are.
  Status judge(Attempt& a, const Json& pod, const SecurityPolicy& policy, bool enforce) const {
    const std::string handler = handler_of(pod);
    if (enforce) {
      a.annotations["pod-security.kubernetes.io/enforce-policy"] = policy.enforce.to_string();
      if (auto found = security_violations(pod, policy.enforce, handler); !found.empty())
        return refuse(a, "violates PodSecurity \"" + policy.enforce.to_string() + "\": " + details_of(found));
    }
    if (auto found = security_violations(pod, policy.audit, handler); !found.empty()) {
      const std::string what = "would violate PodSecurity \"" + policy.audit.to_string() + "\": " + details_of(found);
      a.annotations["pod-security.kubernetes.io/audit-violations"] = what;
      LOG_INFO("pod-security", a.request.gvr.group_resource() << " " << a.request.ns << "/" << a.name() << " " << what);
    }
    if (auto found = security_violations(pod, policy.warn, handler); !found.empty())
      a.warnings.push_back("would violate PodSecurity \"" + policy.warn.to_string() + "\": " + details_of(found));
    return {};
  }

  Status check_namespace(Attempt& a) const {
    const std::string name = a.name();
    const api::Labels labels = api::parse_meta(*a.object).labels;
    api::FieldErrors wrong, was_wrong;
    const SecurityPolicy policy = policy_of(labels, options_.defaults, wrong);
    SecurityPolicy before;
    if (a.existing != nullptr) before = policy_of(api::parse_meta(*a.existing).labels, options_.defaults, was_wrong);
    // What was wrong before does not keep the namespace from being changed otherwise.
    auto messages = [](const api::FieldErrors& errors) {
      std::vector<std::string> out;
      for (const auto& cause : errors.causes()) out.push_back(cause.field + cause.message);
      return out;
    };
    if (!wrong.empty() && messages(wrong) != messages(was_wrong)) return wrong.to_status("", "Namespace", name);

    const bool stricter = policy.enforce.level != SecurityLevel::kPrivileged && policy.enforce != before.enforce &&
                          (policy.enforce.minor != before.enforce.minor || policy.enforce.level > before.enforce.level);
    if (holds(options_.exempt_namespaces, name)) {
      if (a.existing == nullptr || stricter) warn_exempt(a, name, labels, policy);
    } else if (a.existing != nullptr && stricter) {
      warn_of_pods(a, name, policy.enforce);
    }
    return {};
  }

  void warn_exempt(Attempt& a, const std::string& name, const api::Labels& labels, const SecurityPolicy& policy) const {
    if (policy.is_fully_privileged() || policy == options_.defaults) return;
    std::string said;
    auto say = [&](const std::string& mode, const SecurityStandard& standard) {
      const std::string key = "pod-security.kubernetes.io/" + mode;
      if (standard.level == SecurityLevel::kPrivileged ||
          (!api::find_label(labels, key) && !api::find_label(labels, key + "-version")))
        return;
      said += (said.empty() ? "" : ", ") + mode + "=" + standard.to_string();
    };
    say("enforce", policy.enforce);
    say("audit", policy.audit);
    say("warn", policy.warn);
    a.warnings.push_back("namespace \"" + name + "\" is exempt from Pod Security, and the policy (" + said +
                         ") will be ignored");
  }

  // The pods that are there already stay; whoever sets the label hears which ones would not come again.
  void warn_of_pods(Attempt& a, const std::string& ns, const SecurityStandard& standard) const {
    std::vector<api::ObjectPtr> pods, twins;  // one pod of each controller first
    std::set<std::string> controllers;
    for (const auto& pod : reader_.list(api::kPods, ns)) {
      const api::OwnerReference* owner = pod->meta().controller();
      (owner == nullptr || controllers.insert(owner->uid).second ? pods : twins).push_back(pod);
    }
    pods.insert(pods.end(), twins.begin(), twins.end());
    const size_t all = pods.size(), checked = std::min(all, kMostPodsChecked);
    std::map<std::string, std::set<std::string>> names_of;  // by what is wrong with them
    for (size_t i = 0; i < checked; ++i) {
      const Json pod = pods[i]->json();
      if (holds(options_.exempt_runtime_classes, json::str(pod, {"spec", "runtimeClassName"}))) continue;
      if (auto found = security_violations(pod, standard, handler_of(pod)); !found.empty())
        names_of[reasons_of(found)].insert(pods[i]->meta().name);
    }
    if (checked < all)
      a.warnings.push_back("new PodSecurity enforce level only checked against the first " + std::to_string(checked) +
                           " of " + std::to_string(all) + " existing pods");
    if (names_of.empty()) return;
    a.warnings.push_back("existing pods in namespace \"" + ns + "\" violate the new PodSecurity enforce level \"" +
                         standard.to_string() + "\"");
    std::set<std::string> lines;
    for (const auto& [reasons, names] : names_of) {
      const size_t others = names.size() - 1;
      lines.insert(
          *names.begin() +
          (others == 0 ? "" : " (and " + std::to_string(others) + " other pod" + (others == 1 ? "" : "s") + ")") +
          ": " + reasons);
    }
    a.warnings.insert(a.warnings.end(), lines.begin(), lines.end());
  }

  const Reader reader_;
  const PodSecurityOptions options_;
};

}  // namespace

std::unique_ptr<Plugin> make_pod_security(Reader reader, PodSecurityOptions options) {
  return std::make_unique<PodSecurity>(std::move(reader), std::move(options));
}

}  // namespace skerry::admission
