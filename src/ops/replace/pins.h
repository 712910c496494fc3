// Pins: generations that are in this host's lineage, but must be set aside all the same. Pure.
//
// One is the last in which a lost or unreadable volume is of one moment with the rest of its namespace. It is released
// when this host has copied or deleted that volume. The other is the last before a volume was rolled back.
//
// `pins` is {number of a generation: {key of a volume: {host, stamp}}}. A number without volumes has been released.
// `local` is Inventory::local(), and `host` is the salt of this host's deed.
#pragma once

#include <string>
#include <vector>

#include "lib/json/json.h"

namespace skerry::estate {

// The volumes that are not pinned yet, and keep an outdated copy while another of their namespace gets a new one.
std::vector<std::string> volumes_left_behind(const Json& pins, const Json& local, const Json& before, const Json& after,
                                             const std::string& host);
// The volumes that are older than their copies (volume_files.h).
std::vector<std::string> volumes_rolled_back(const Json& local, const Json& parts);
// A peer that was away has an older generation than the pinned one, and may be the only peer left. This gives its
// generation the pins of all later ones, except those whose numbers are keys of `discarded`.
void inherit_pins(Json& pins, int64_t serial, const Json& discarded);
// Whether all that holds a generation, whose pins are `volumes`, is restores that are running on this host.
bool awaits_only_restores(const Json& volumes, const Json& local, const std::string& host);
// `parts` have been committed.
void release_pins(Json& pins, const Json& local, const Json& parts, const std::string& host);

}  // namespace skerry::estate
