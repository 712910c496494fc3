// PersistentVolumeClaimResize: which claims may grow.
#include "control/admission/plugins.h"
#include "kube/api/quantity.h"

namespace skerry::admission {
namespace {

class ClaimResize final : public Plugin {
 public:
  explicit ClaimResize(Reader reader) : reader_(std::move(reader)) {}
  std::string_view name() const override { return "PersistentVolumeClaimResize"; }

  Status validate(Attempt& a) override {
    if (a.operation != api::Verb::kUpdate || !a.is(api::kPersistentVolumeClaims) ||
        size_of(*a.object) <= size_of(*a.existing))
      return {};
    const std::string name =
        json::str(*a.existing, {"metadata", "annotations", "volume.beta.kubernetes.io/storage-class"},
                  json::str(*a.existing, {"spec", "storageClassName"}));
    const api::ObjectPtr found = reader_.find({"storage.k8s.io", "v1", "storageclasses"}, "", name);
    if (found && json::boolean(found->json(), "allowVolumeExpansion")) return {};
    return refuse(a,
                  "only dynamically provisioned pvc can be resized and the storageclass that provisions the pvc must "
                  "support resize");
  }

 private:
  static api::Quantity size_of(const Json& claim) {
    return api::Quantity::from_json(json::find(claim, {"spec", "resources", "requests", "storage"}));
  }

  const Reader reader_;
};

}  // namespace

std::unique_ptr<Plugin> make_claim_resize(Reader reader) { return std::make_unique<ClaimResize>(std::move(reader)); }

}  // namespace skerry::admission
