#include "control/admission/translated_rights.h"

#include "control/admission/tenant_mark.h"
#include "kube/api/custom_kind.h"
#include "kube/api/translated_kind.h"
#include "kube/client/tenant_calls.h"

namespace skerry::admission {
namespace {

// What decides what is applied, and as whom. A request to reconcile does not.
Json steering_part(Json object) {
  Json kept;
  for (const char* field : {"labels", "annotations", "finalizers", "ownerReferences"})
    kept[field] = json::find(object, {"metadata", field});
  if (!kept["annotations"].is_object()) kept["annotations"] = Json::object();
  for (const char* request : {"reconcile.fluxcd.io/requestedAt", "argocd.argoproj.io/refresh"})
    kept["annotations"].erase(request);
  object["metadata"] = std::move(kept);
  object.erase("apiVersion");
  return object;
}

class TranslatedRights final : public Plugin {
 public:
  explicit TranslatedRights(const auth::Authorizer& authorizer) : authorizer_(authorizer) {}
  std::string_view name() const override { return "TranslatedRights"; }

  Status mutate(Attempt& a, Json& object) override {
    if (!is_translated(a) || !a.request.subresource.empty()) return {};
    if (a.existing && !client::is_written_by_tenant(*a.existing)) return {};
    if (TRY(concerns(a)) || (a.existing && is_apply(a, object)))
      object["metadata"]["annotations"][client::kWrittenByTenant] = "true";
    return {};
  }

  Status validate(Attempt& a) override {
    if (!TRY(concerns(a)) || (a.existing && a.object && steering_part(*a.existing) == steering_part(*a.object)))
      return {};
    for (const Json* object : {a.existing, a.object})
      if (object && !client::is_written_by_tenant(*object))
        return refuse(a, "an administrator wrote it, and it is applied with rights that the user does not have");
    if (!may(a, "impersonate", "serviceaccounts") || !may(a, "get", "secrets"))
      return refuse(a, "it can use the ServiceAccounts and Secrets of its namespace, which the user may not");
    return {};
  }

 private:
  static bool is_translated(const Attempt& a) {
    return a.row.custom && api::is_translated_definition(api::definition_of(a.row)->meta());
  }

  Result<bool> concerns(const Attempt& a) const {
    if (!is_translated(a)) return false;
    auth::Attributes everything;
    everything.user = a.request.user;
    everything.verb = everything.group = everything.resource = "*";
    const auth::Decision decision = authorizer_.authorize(everything);
    if (decision.failure) return *decision.failure;
    return !decision.allowed();
  }

  bool may(const Attempt& a, const char* verb, const char* resource) const {
    auth::Attributes asked;
    asked.user = a.request.user;
    asked.verb = verb;
    asked.resource = resource;
    asked.ns = a.request.ns;
    return authorizer_.authorize(asked).allowed();
  }

  const auth::Authorizer& authorizer_;
};

}  // namespace

std::unique_ptr<Plugin> make_translated_rights(const auth::Authorizer& authorizer) {
  return std::make_unique<TranslatedRights>(authorizer);
}

}  // namespace skerry::admission
