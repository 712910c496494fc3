// The time zones that are built in, by name. For time_zone.cc alone.
#pragma once

#include <cstddef>
#include <string_view>

namespace skerry {

struct NamedTimeZone {
  std::string_view name, rule;
};
extern const NamedTimeZone kTimeZones[];  // sorted
extern const size_t kTimeZoneCount;

}  // namespace skerry
