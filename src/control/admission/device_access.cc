#include <set>

#include "control/admission/plugins.h"
#include "kube/api/field_errors.h"
#include "lib/base/strings.h"

namespace skerry::admission {
namespace {

// The field that newly asks for an administrator's access; empty: none does.
std::string asks_admin_access(const Attempt& a) {
  if (a.existing == nullptr) {  // the spec never changes
    const Json& spec = json::find(*a.object, "spec");
    const Json& claim = spec.contains("spec") ? json::find(spec, "spec") : spec;
    const Json& requests = json::list_of(json::find(claim, "devices"), "requests");
    for (size_t i = 0; i < requests.size(); ++i)
      if (json::boolean(requests[i], {"exactly", "adminAccess"}))
        return api::index("spec.devices.requests", i) + ".adminAccess";
  } else if (json::find(*a.existing, {"status", "allocation"}).is_null()) {  // nor does an allocation
    const Json& results = json::list_of(json::find(*a.object, {"status", "allocation", "devices"}), "results");
    for (size_t i = 0; i < results.size(); ++i)
      if (json::boolean(results[i], "adminAccess"))
        return api::index("status.allocation.devices.results", i) + ".adminAccess";
  }
  return "";
}

class DeviceAccess final : public Plugin {
 public:
  explicit DeviceAccess(Reader reader) : reader_(std::move(reader)) {}
  std::string_view name() const override { return "DeviceAdminAccess"; }

  Status validate(Attempt& a) override {
    if (a.object == nullptr || a.row.group != "resource.k8s.io") return {};
    const std::string field = asks_admin_access(a);
    if (field.empty()) return {};
    const std::string label = "resource.kubernetes.io/admin-access";
    const auto ns = reader_.find(api::kNamespaces, "", a.request.ns);
    if (ns && json::str(ns->json(), {"metadata", "labels", label}) == "true") return {};
    api::FieldErrors errors;
    errors.forbidden(field,
                     "admin access to devices requires the `" + label + ": true` label on the containing namespace");
    return errors.to_status(a.row.group, a.row.kind, a.name());
  }

 private:
  const Reader reader_;
};

// The drivers whose entries in status.devices differ.
std::set<std::string> drivers_with_changes(const Json& before, const Json& after) {
  const Json &was = json::list_of(before, "devices"), &is = json::list_of(after, "devices");
  std::set<std::string> drivers;
  for (const auto& [one, other] : {std::pair(&was, &is), std::pair(&is, &was)})
    for (const Json& device : *one)
      if (std::find(other->begin(), other->end(), device) == other->end()) drivers.insert(json::str(device, "driver"));
  return drivers;
}

// Is the user a service account whose token is bound to the only node that the allocation is for?
bool is_on_allocated_node(const api::UserInfo& user, const Json& status) {
  const auto nodes = user.extra.find("authentication.kubernetes.io/node-name");
  if (!user.name.starts_with("system:serviceaccount:") || nodes == user.extra.end() || nodes->second.size() != 1)
    return false;
  Json only;
  only[0]["matchFields"][0] = {{"key", "metadata.name"}, {"operator", "In"}, {"values", nodes->second}};
  return json::find(status, {"allocation", "nodeSelector", "nodeSelectorTerms"}) == only;
}

// Schedulers and drivers both write a claim's status. Each needs a further right for its own part of it.
class ClaimStatusRights final : public Plugin {
 public:
  explicit ClaimStatusRights(const auth::Authorizer& authorizer) : authorizer_(authorizer) {}
  std::string_view name() const override { return "ResourceClaimStatusAuthorization"; }

  Status validate(Attempt& a) override {
    if (!a.row.is("resource.k8s.io", "ResourceClaim") || a.request.subresource != "status" || a.object == nullptr ||
        a.existing == nullptr)
      return {};
    const Json &before = json::find(*a.existing, "status"), &after = json::find(*a.object, "status");
    const std::string verb(api::verb_name(a.request.verb));
    api::FieldErrors errors;
    if (json::find(before, "allocation") != json::find(after, "allocation") ||
        json::list_of(before, "reservedFor") != json::list_of(after, "reservedFor"))
      if (const Status allowed = may(a, {verb}, "binding", "", ""); !allowed)
        errors.forbidden("status", "changing status.allocation or status.reservedFor requires " +
                                       right_text("binding", verb) + allowed.error().message);
    std::vector<std::string> verbs{"arbitrary-node:" + verb};
    if (is_on_allocated_node(a.request.user, after)) verbs.insert(verbs.begin(), "associated-node:" + verb);
    // The entries go with the allocation, whoever removes that.
    if (after.contains("allocation"))
      for (const std::string& driver : drivers_with_changes(before, after))
        if (const Status allowed = may(a, verbs, "driver", a.request.ns, driver); !allowed)
          errors.forbidden("status.devices", "changing status.devices requires " +
                                                 right_text("driver", "[" + join(verbs, " ") + "]") +
                                                 allowed.error().message);
    return errors.to_status(a.row.group, a.row.kind, a.name());
  }

 private:
  static std::string right_text(const std::string& subresource, const std::string& verb) {
    return "resource=" + in_quotes("resourceclaims/" + subresource) + ", verb=" + in_quotes(verb) + " permission: ";
  }

  // Any of the verbs will do. The error names the first.
  Status may(const Attempt& a, const std::vector<std::string>& verbs, const char* subresource, std::string ns,
             std::string name) const {
    auth::Attributes asked = auth::attributes_of(a.request);
    asked.subresource = subresource;
    asked.ns = std::move(ns);
    asked.name = std::move(name);
    for (const std::string& verb : verbs) {
      asked.verb = verb;
      if (authorizer_.authorize(asked).allowed()) return {};
    }
    asked.verb = verbs.front();
    return auth::forbidden(asked);
  }

  const auth::Authorizer& authorizer_;
};

}  // namespace

std::unique_ptr<Plugin> make_claim_status_rights(const auth::Authorizer& authorizer) {
  return std::make_unique<ClaimStatusRights>(authorizer);
}

std::unique_ptr<Plugin> make_device_access(Reader reader) { return std::make_unique<DeviceAccess>(std::move(reader)); }

}  // namespace skerry::admission
