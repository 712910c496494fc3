// ApplicationRights: who says what an Application applies must be allowed to act as its account himself.
// And who says where a Source sends its credentials must be allowed to read them.
#include "control/admission/plugins.h"
#include "kube/api/application.h"

namespace skerry::admission {
namespace {

class ApplicationRights final : public Plugin {
 public:
  ApplicationRights(Reader reader, const auth::Authorizer& authorizer)
      : reader_(std::move(reader)), authorizer_(authorizer) {}
  std::string_view name() const override { return "ApplicationRights"; }

  Status validate(Attempt& a) override {
    const api::Gvr& gvr = a.request.gvr;
    if (gvr.group != "skerry.io" && gvr.group != "helm.cattle.io") return {};
    if (gvr.resource == "helmcharts" || gvr.resource == "helmchartconfigs") return check(a, Json());
    if (gvr.resource == "sources") TRY(check_credentials(a));
    for (const Json* object : {a.existing, a.object}) {
      if (object && gvr.resource == "applications") TRY(check(a, *object));
      if (object && gvr.resource == "sources") TRY(check_followers(a, json::str(*object, {"metadata", "name"})));
    }
    return {};
  }

 private:
  Status check_credentials(const Attempt& a) const {
    if (!a.object || (a.existing && json::find(*a.existing, "spec") == json::find(*a.object, "spec"))) return {};
    auth::Attributes asked;
    asked.user = a.request.user;
    asked.verb = "get";
    asked.version = "v1";
    asked.resource = "secrets";
    asked.ns = json::str(*a.object, {"spec", "secretNamespace"}, a.request.ns);
    for (const char* field : {"secretRef", "certSecretRef"}) {
      asked.name = json::str(*a.object, {"spec", field, "name"});
      if (!asked.name.empty() && !authorizer_.authorize(asked).allowed())
        return refuse(a, "it sends the Secret \"" + asked.name + "\", which the user may not read");
    }
    return {};
  }

  Status check_followers(const Attempt& a, const std::string& source) const {
    if (may_act_as(a, "")) return {};
    for (const api::ObjectPtr& stored : reader_.list({"skerry.io", "v1", "applications"}, a.request.ns))
      if (api::follows_source(api::untyped_view(*stored), source)) TRY(check(a, stored->json()));
    return {};
  }

  Status check(const Attempt& a, const Json& application) const {
    const std::string account = api::account_of_application(a.request.ns, application);
    if (may_act_as(a, account)) return {};
    if (account.empty()) return refuse(a, "it is applied as the cluster's administrator, which the user is not");
    return refuse(a, "it is applied as the ServiceAccount \"" + account + "\", which the user may not impersonate");
  }

  bool may_act_as(const Attempt& a, const std::string& account) const {
    auth::Attributes asked;
    asked.user = a.request.user;
    if (account.empty()) {
      asked.verb = asked.group = asked.resource = "*";
    } else {
      asked.verb = "impersonate";
      asked.resource = "serviceaccounts";
      asked.ns = a.request.ns;
      asked.name = account;
    }
    return authorizer_.authorize(asked).allowed();
  }

  const Reader reader_;
  const auth::Authorizer& authorizer_;
};

}  // namespace

std::unique_ptr<Plugin> make_application_rights(Reader reader, const auth::Authorizer& authorizer) {
  return std::make_unique<ApplicationRights>(std::move(reader), authorizer);
}

}  // namespace skerry::admission
