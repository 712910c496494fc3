// The key of a machine that has not finished its enrollment, and the facts of its hardware.
#pragma once

#include <string>

#include "lib/base/random.h"
#include "ops/enrollment/facts.h"

namespace skerry::enrollment {

// The serial number, MAC addresses and host name.
Facts read_hardware();

bool has_machine_key(const std::string& directory);
// It creates a new key if the stored one was made on other hardware, as in an image of a machine that had booted.
Result<std::string> load_machine_key(const std::string& directory, const Facts& hardware, Random& random);
Status delete_machine_key(const std::string& directory);

// For server/site/key, if this machine creates its site's cluster.
std::string site_secret_of(const std::string& machine_key);

}  // namespace skerry::enrollment
