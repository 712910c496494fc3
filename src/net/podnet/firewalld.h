// Admits Skerry's traffic through firewalld, whose nftables table other programs must not change. Only the runtime
// configuration is changed, with firewall-cmd. What Skerry added is recorded in a file, so that it removes nothing
// else.
#pragma once

#include <string>

#include "net/podnet/admission_rules.h"

namespace skerry::network {

// Puts the instance's links into the zone `trusted` and opens the tunnel's port. Takes seconds on a small host.
Status admit_through_firewalld(const Admission& admission, const std::string& state_dir);
// Removes what the record lists, and the record. `is_running`: otherwise there is nothing left to remove.
Status withdraw_from_firewalld(const std::string& state_dir, bool is_running);

}  // namespace skerry::network
