#include "control/admission/backup_hook_rights.h"

#include "kube/api/site_backups.h"

namespace skerry::admission {
namespace {

bool runs_backup_hooks(const Json* schedule) {
  return schedule != nullptr && json::boolean(*schedule, {"spec", "runHooks"});
}

class BackupHookRights final : public Plugin {
 public:
  explicit BackupHookRights(const auth::Authorizer& authorizer) : authorizer_(authorizer) {}
  std::string_view name() const override { return "BackupHookRights"; }

  Status validate(Attempt& attempt) override {
    if (!attempt.is(schedules_) || !runs_backup_hooks(attempt.object) || runs_backup_hooks(attempt.existing)) return {};
    auth::Attributes asked;
    asked.user = attempt.request.user;
    asked.verb = "create";
    asked.resource = "pods";
    asked.subresource = "exec";
    asked.ns = attempt.request.ns;
    if (authorizer_.authorize(asked).allowed()) return {};
    return refuse(attempt, "to set spec.runHooks, the user must be allowed to create pods/exec in the namespace");
  }

 private:
  const auth::Authorizer& authorizer_;
  const api::Gvr schedules_ = api::site_backups::schedules();
};

}  // namespace

std::unique_ptr<Plugin> make_backup_hook_rights(const auth::Authorizer& authorizer) {
  return std::make_unique<BackupHookRights>(authorizer);
}

}  // namespace skerry::admission
