// A holder pod (volume_copy.h) that reads the volumes which a restore has marked, but has not changed yet.
#pragma once

namespace skerry::api::volume_copy {

// An annotation of such a holder. Unlike that of a restore, it never gets a lost or half restored volume.
inline constexpr const char* kSavesOnly = "skerry.io/saves-only";

}  // namespace skerry::api::volume_copy
