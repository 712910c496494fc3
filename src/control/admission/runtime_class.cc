// RuntimeClass: gives a pod the overhead and scheduling of its class, and the fields that the class's handler needs.
#include <algorithm>

#include "control/admission/plugins.h"
#include "kube/api/runtime_class_defaults.h"
#include "kube/api/standby.h"

namespace skerry::admission {
namespace {

constexpr const char* kOverheadWithoutClass =
    "pod rejected: Pod Overhead set without corresponding RuntimeClass defined Overhead";

// A standby pod without a schedule only makes its node pull images (control/controllers/fetch_ahead.h).
bool only_fetches_images(const Json& pod) {
  return json::str(pod, {"metadata", "annotations", api::kStandbyRules}) == "{}";
}

Error refuse_missing_class(const Attempt& a, const std::string& name) {
  std::string why = "pod rejected: RuntimeClass \"" + name + "\" not found";
  if (api::runtime_classes::find_by_name(name) != nullptr)
    why += ". To create it, start a node with --enable-runtime " + name;
  return refuse(a, why);
}

Status set_class_overhead(const Attempt& a, const Json& runtime_class, Json& spec) {
  const Json& overhead = json::find(runtime_class, {"overhead", "podFixed"});
  if (!overhead.is_object()) return spec.contains("overhead") ? refuse(a, kOverheadWithoutClass) : Status();
  if (spec.contains("overhead") && spec["overhead"] != overhead)
    return refuse(a, "pod rejected: Pod's Overhead doesn't match RuntimeClass's defined Overhead");
  spec["overhead"] = overhead;
  return {};
}

Status set_class_scheduling(const Attempt& a, const Json& runtime_class, Json& spec) {
  const Json& scheduling = json::find(runtime_class, "scheduling");
  for (const auto& [key, selected] : json::object_or_empty(json::find(scheduling, "nodeSelector")).items()) {
    if (spec.contains("nodeSelector") && spec["nodeSelector"].contains(key) && spec["nodeSelector"][key] != selected)
      return refuse(a, "conflict: runtimeClass.scheduling.nodeSelector[" + key + "] differs from the pod's");
    spec["nodeSelector"][key] = selected;
  }
  for (const Json& toleration : json::list_of(scheduling, "tolerations")) {
    const Json& list = json::list_of(spec, "tolerations");
    if (std::find(list.begin(), list.end(), toleration) == list.end()) spec["tolerations"].push_back(toleration);
  }
  return {};
}

class RuntimeClass final : public Plugin {
 public:
  explicit RuntimeClass(Reader reader) : reader_(std::move(reader)) {}
  std::string_view name() const override { return "RuntimeClass"; }

  Status mutate(Attempt& a, Json& pod) override {
    if (!a.is(api::kPods)) return {};
    if (a.operation == api::Verb::kCreate) return complete_new_pod(a, pod);
    if (a.existing != nullptr) keep_handler_defaults(json::find(*a.existing, "spec"), pod["spec"]);
    return {};
  }

  // A pod that was admitted without its class's overhead and fields must never run.
  Status validate(Attempt& a) override {
    if (!a.row.is("", "Pod") || a.object == nullptr || a.existing == nullptr) return {};
    if (json::str(*a.existing, {"spec", "runtimeClassName"}).empty() || !only_fetches_images(*a.existing) ||
        only_fetches_images(*a.object))
      return {};
    return refuse(a, std::string("the annotation ") + api::kStandbyRules + " of a fetch-ahead pod cannot be changed");
  }

 private:
  Status complete_new_pod(const Attempt& a, Json& pod) const {
    Json& spec = pod["spec"];
    const std::string name = json::str(spec, "runtimeClassName");
    if (name.empty()) return spec.contains("overhead") ? refuse(a, kOverheadWithoutClass) : Status();
    const api::ObjectPtr object = reader_.find(api::kRuntimeClasses, "", name);
    if (!object) return refuse_missing_class(a, name);
    if (only_fetches_images(pod) && !spec.contains("overhead")) return {};
    const Json runtime_class = object->json();
    TRY(set_class_overhead(a, runtime_class, spec));
    TRY(set_class_scheduling(a, runtime_class, spec));
    api::runtime_classes::set_handler_defaults(json::str(runtime_class, "handler"), spec);
    return {};
  }

  // Applying a pod's manifest again would otherwise try to undo immutable fields, such as hostPID.
  void keep_handler_defaults(const Json& stored, Json& spec) const {
    const std::string name = json::str(stored, "runtimeClassName");
    if (name.empty() || spec == stored) return;
    const api::ObjectPtr object = reader_.find(api::kRuntimeClasses, "", name);
    if (!object) return;
    const std::string handler = json::str(object->json(), "handler");
    Json completed = stored;
    api::runtime_classes::set_handler_defaults(handler, completed);
    if (completed != stored) return;  // The class had another handler when the pod was created.
    api::runtime_classes::set_handler_defaults(handler, spec);
  }

  const Reader reader_;
};

}  // namespace

std::unique_ptr<Plugin> make_runtime_class(Reader reader) { return std::make_unique<RuntimeClass>(std::move(reader)); }

}  // namespace skerry::admission
