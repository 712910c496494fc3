// Is this an address that others may be sent to? What a node calls its own, and where a Service leads, are claims that
// have to be checked.
#pragma once

#include <string_view>

#include "lib/base/ip_address.h"

namespace skerry {

// Can it be some machine's, as seen from any other? Not "this one", loopback, multicast or reserved; nor one at which
// clouds hand out credentials. Link-local ones can: machines joined by a cable alone have no others.
bool may_be_a_machine(const IpAddress& ip);
bool may_be_a_machine(std::string_view text);  // what is no address is no machine's

}  // namespace skerry
