// PodResizeValidator: no pod is resized to more than its node could ever give.
#include "control/admission/plugins.h"
#include "kube/api/pod.h"
#include "lib/base/strings.h"

namespace skerry::admission {
namespace {

class PodResizeValidator final : public Plugin {
 public:
  explicit PodResizeValidator(Reader reader) : reader_(std::move(reader)) {}
  std::string_view name() const override { return "PodResizeValidator"; }

  Status validate(Attempt& a) override {
    if (!resizes_pod(a) || json::find(*a.object, "spec") == json::find(*a.existing, "spec")) return {};
    const api::ObjectPtr node = reader_.find(api::kNodes, "", json::str(*a.object, {"spec", "nodeName"}));
    if (!node) return {};
    auto room = api::amounts_from_json(json::find(node->json(), {"status", "allocatable"}));
    auto asked = api::pod_requests(*a.object);
    std::vector<std::string> lacks;
    for (const std::string resource : {"cpu", "memory"}) {
      const auto text = [&](const api::Quantity& q) {
        return std::to_string(resource == "cpu" ? q.milli_value() : q.value());
      };
      if (room.contains(resource) && asked[resource] > room[resource])
        lacks.push_back(resource + ", requested: " + text(asked[resource]) + ", allocatable: " + text(room[resource]));
    }
    if (lacks.empty()) return {};
    Error error = refuse(a, "node didn't have enough allocatable resources: " + join(lacks, "; "));
    ErrorDetails details = *error.details;
    details.causes.push_back({"NodeCapacity", "", ""});
    error.details = std::make_shared<const ErrorDetails>(std::move(details));
    return error;
  }

 private:
  const Reader reader_;
};

}  // namespace

bool resizes_pod(const Attempt& a) {
  return a.request.subresource == "resize" && a.row.is("", "Pod") && a.object && a.existing;
}

std::unique_ptr<Plugin> make_pod_resize_validator(Reader reader) {
  return std::make_unique<PodResizeValidator>(std::move(reader));
}

}  // namespace skerry::admission
