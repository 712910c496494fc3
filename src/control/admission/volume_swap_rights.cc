#include "control/admission/volume_swap_rights.h"

#include "kube/api/volume_data.h"
#include "kube/api/volume_recovery.h"

namespace skerry::admission {
namespace {

class VolumeSwapRights final : public Plugin {
 public:
  explicit VolumeSwapRights(const auth::Authorizer& authorizer) : authorizer_(authorizer) {}
  std::string_view name() const override { return "VolumeSwapRights"; }

  Status validate(Attempt& attempt) override {
    if (!attempt.is(api::kPersistentVolumeClaims) || attempt.object == nullptr) return {};
    const Json none;
    const Json &claim = *attempt.object, &before = attempt.existing != nullptr ? *attempt.existing : none;
    const std::string volume = json::str(claim, {"spec", "volumeName"}),
                      old = json::str(before, {"spec", "volumeName"});
    if (!old.empty() && volume != old && api::volume_data::is_being_restored(before))
      TRY(require(attempt, "update", "persistentvolumes", "", volume));

    const auto changes = [&](const char* key) {
      return json::find(claim, {"metadata", "annotations", key}) !=
             json::find(before, {"metadata", "annotations", key});
    };
    const std::string target = json::str(claim, {"metadata", "annotations", api::volume_data::kStagingFor});
    if (target.empty() || (!changes(api::volume_data::kStagingFor) && !changes(api::volume_data::kRestoredFrom)))
      return {};
    TRY(require(attempt, "patch", "persistentvolumeclaims", attempt.request.ns, target));
    return require(attempt, "delete", "pods", attempt.request.ns, "");
  }

 private:
  Status require(Attempt& attempt, const std::string& verb, const std::string& resource, const std::string& ns,
                 const std::string& object) const {
    auth::Attributes asked;
    asked.user = attempt.request.user;
    asked.verb = verb;
    asked.resource = resource;
    asked.ns = ns;
    asked.name = object;
    if (authorizer_.authorize(asked).allowed()) return {};
    return refuse(attempt, "to replace the volume of a claim, the user must be allowed to " + verb + " " + resource);
  }

  const auth::Authorizer& authorizer_;
};

}  // namespace

std::unique_ptr<Plugin> make_volume_swap_rights(const auth::Authorizer& authorizer) {
  return std::make_unique<VolumeSwapRights>(authorizer);
}

}  // namespace skerry::admission
