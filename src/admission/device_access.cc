#include "admission/plugins.h"
#include "api/field_errors.h"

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

}  // namespace

std::unique_ptr<Plugin> make_device_access(Reader reader) { return std::make_unique<DeviceAccess>(std::move(reader)); }

}  // namespace skerry::admission
