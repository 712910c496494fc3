#include "control/admission/node_defaults.h"

#include "kube/api/apparmor.h"
#include "kube/auth/node_authorizer.h"

namespace skerry::admission {
namespace {

class NodeDefaults final : public Plugin {
 public:
  explicit NodeDefaults(Reader reader) : reader_(std::move(reader)) {}
  std::string_view name() const override { return "NodeDefaults"; }

  Status mutate(Attempt& attempt, Json& node) override {
    if (!attempt.creates(api::kNodes) || auth::node_of(attempt.request.user).empty()) return {};
    const api::ObjectPtr system = reader_.find(api::kNamespaces, "", "kube-system");
    if (system && json::str(system->json(), {"metadata", "annotations", api::kAppArmorDefault}) == "true")
      node["metadata"]["annotations"][api::kAppArmorDefault] = "true";
    return {};
  }

 private:
  const Reader reader_;
};

}  // namespace

std::unique_ptr<Plugin> make_node_defaults(Reader reader) { return std::make_unique<NodeDefaults>(std::move(reader)); }

}  // namespace skerry::admission
