// The StorageClass `synchronous`, its parameters and the PersistentVolume for a claim. Pure.
#pragma once

#include <string>

#include "control/controllers/storage/copy_placement.h"
#include "control/controllers/storage/data_source.h"
#include "lib/base/clock.h"

namespace skerry::controllers {

// It keeps a PersistentVolume until its reclaim policy has been followed.
inline constexpr const char* kSynchronousFinalizer = "skerry.io/synchronous";

Json synchronous_class();
inline std::string synchronous_volume_name(const api::Meta& claim) { return "pvc-" + claim.uid; }

struct CopySettings {
  size_t copies = 3;
  milliseconds replace_after{600'000};  // How long a copy may be offline or failed before a spare node replaces it.
};
// Reads the parameters of a class, or a volume's spec.csi.volumeAttributes, which repeat them.
Result<CopySettings> copy_settings(const Json& parameters);

// The volume for a claim whose pod was scheduled to the node `selected`, or why there can be none.
// A volume with a source starts with only the copy on the source's node, which has to fill it.
Result<Json> synchronous_volume(const Json& claim, const Json& storage_class, const std::string& selected,
                                const CopyHosts& hosts, const CopyPlacement& placement, const DataSource& source = {});

}  // namespace skerry::controllers
