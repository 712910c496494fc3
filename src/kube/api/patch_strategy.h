// A bit of Field::patch, in addition to those of PatchStrategy (schema.h).
#pragma once

#include <cstdint>

namespace skerry::api {

// A strategic merge patch replaces this object instead of merging into it. In types.txt: `patch=replace`.
inline constexpr uint8_t kPatchReplaceObject = 4;

}  // namespace skerry::api
