#include "control/admission/rollout_rights.h"

#include "lib/base/strings.h"

namespace skerry::admission {
namespace {

class RolloutRights final : public Plugin {
 public:
  explicit RolloutRights(const auth::Authorizer& authorizer) : authorizer_(authorizer) {}
  std::string_view name() const override { return "RolloutRights"; }

  Status validate(Attempt& a) override {
    const api::Gvr& gvr = a.request.gvr;
    if (gvr.group != "argoproj.io" || a.object == nullptr || !a.request.subresource.empty()) return {};
    if (gvr.resource == "rollouts") return check_rollout(a);
    if (gvr.resource != "analysisruns" && !gvr.resource.ends_with("analysistemplates")) return {};
    for (const char* field : {"metrics", "args", "templates"})
      if (changed(a, {"spec", field})) return require(a, "create", api::kJobs, "");
    return {};
  }

 private:
  // The value, if it is new.
  static const Json* changed(const Attempt& a, std::initializer_list<std::string_view> path) {
    const Json& value = json::find(*a.object, path);
    return value.is_null() || (a.existing && json::find(*a.existing, path) == value) ? nullptr : &value;
  }

  Status check_rollout(const Attempt& a) const {
    bool other_services = false;
    for (const char* strategy : {"canary", "blueGreen"})
      for (const char* field : {"stableService", "canaryService", "activeService", "previewService"}) {
        const Json* service = changed(a, {"spec", "strategy", strategy, field});
        if (service == nullptr || !service->is_string()) continue;
        other_services = true;
        TRY(require(a, "patch", api::kServices, service->get<std::string>()));
      }
    const std::initializer_list<std::string_view> nginx = {"spec", "strategy", "canary", "trafficRouting", "nginx"};
    if (changed(a, nginx) || (other_services && json::find(*a.object, nginx).is_object()))
      TRY(require(a, "create", {"networking.k8s.io", "v1", "ingresses"}, ""));
    // The steps and the total weight also decide what is written into the routes.
    if (const Json* canary = changed(a, {"spec", "strategy", "canary"}))
      TRY(check_routes(a, json::find(*canary, {"trafficRouting", "plugins", "argoproj-labs/gatewayAPI"})));
    const Json* workload = changed(a, {"spec", "workloadRef"});
    if (workload == nullptr) return {};
    return require(a, json::str(*workload, "scaleDown", "never") == "never" ? "get" : "patch", api::kDeployments,
                   json::str(*workload, "name"));
  }

  Status check_routes(const Attempt& a, const Json& plugin) const {
    for (const std::string protocol : {"http", "grpc"}) {
      const std::string field = protocol + "Route";
      std::vector<std::string> names;
      if (std::string name = json::str(plugin, field); !name.empty()) names.push_back(std::move(name));
      for (const Json& entry : json::list_of(plugin, field + "s")) names.push_back(json::str(entry, "name"));
      if (!json::find(plugin, field + "Selector").is_null()) names.emplace_back();  // It may select any route.
      for (const std::string& name : names)
        TRY(require(a, "patch", {"gateway.networking.k8s.io", "v1", protocol + "routes"}, name,
                    json::str(plugin, "namespace")));
    }
    return {};
  }

  // An empty `ns` is the namespace of the request.
  Status require(const Attempt& a, const std::string& verb, const api::Gvr& gvr, const std::string& name,
                 const std::string& ns = "") const {
    auth::Attributes asked;
    asked.user = a.request.user;
    asked.verb = verb;
    asked.group = gvr.group;
    asked.resource = gvr.resource;
    asked.ns = ns.empty() ? a.request.ns : ns;
    asked.name = name;
    if (authorizer_.authorize(asked).allowed()) return {};
    return refuse(a, "for this the user must be allowed to " + verb + " " + gvr.group_resource() +
                         (name.empty() ? "" : " " + in_quotes(name)) + (ns.empty() ? "" : " in the namespace " + ns));
  }

  const auth::Authorizer& authorizer_;
};

}  // namespace

std::unique_ptr<Plugin> make_rollout_rights(const auth::Authorizer& authorizer) {
  return std::make_unique<RolloutRights>(authorizer);
}

}  // namespace skerry::admission
