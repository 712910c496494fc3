// What other modules need to know of an OS update (ops/upgrade).
#pragma once

namespace skerry::api::os_update {

// A Node has it from the start of its drain until the workloads that had pods there have recovered.
inline constexpr char kWorkloadsAnnotation[] = "skerry.io/os-update-workloads";

}  // namespace skerry::api::os_update
