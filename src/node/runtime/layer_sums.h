// The listing of an unpacked layer, by which damage is found: <layer>/sums, beside <layer>/fs.
//
// A line for each entry has one checksum over its kind, mode, owner, contents or target and the attributes that matter
// to a container. Times are left out. It is made from the files, so it does not depend on how they came.
#pragma once

#include <functional>
#include <string>

#include "lib/base/result.h"

namespace skerry::runtime {

// Not synced: who unpacks syncs everything once.
Status write_layer_sums(const std::string& layer);

// Reads all of the layer. What differs from its listing, in words; empty if nothing does. A layer of an earlier version
// has none and gets one. Errors say nothing about the layer; there is one as soon as `stop` says true.
Result<std::string> find_layer_damage(const std::string& layer, const std::function<bool()>& stop);

}  // namespace skerry::runtime
