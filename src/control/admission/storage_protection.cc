#include "control/admission/storage_protection.h"

#include <algorithm>

#include "kube/api/storage.h"

namespace skerry::admission {
namespace {

class StorageProtection final : public Plugin {
 public:
  std::string_view name() const override { return "StorageObjectInUseProtection"; }

  Status mutate(Attempt& a, Json& object) override {
    if (a.creates(api::kPersistentVolumeClaims)) protect(object, api::storage::kClaimProtection);
    if (a.creates(api::kPersistentVolumes)) protect(object, api::storage::kVolumeProtection);
    if (a.creates(api::storage::kAttributesClasses)) protect(object, api::storage::kAttributesProtection);
    return {};
  }

 private:
  static void protect(Json& object, const char* finalizer) {
    Json& finalizers = object["metadata"]["finalizers"];
    if (std::find(finalizers.begin(), finalizers.end(), finalizer) == finalizers.end()) finalizers.push_back(finalizer);
  }
};

}  // namespace

std::unique_ptr<Plugin> make_storage_protection() { return std::make_unique<StorageProtection>(); }

}  // namespace skerry::admission
