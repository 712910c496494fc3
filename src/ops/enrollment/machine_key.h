// The key of a machine that has not finished its enrollment, and the facts of its hardware.
#pragma once

#include <string>

#include "lib/base/random.h"
#include "ops/enrollment/facts.h"

namespace skerry::enrollment {

// The serial number, MAC addresses and host name.
Facts read_hardware();

struct MachineKey {
  std::string secret{};
  bool is_sealed = false;
};

bool has_machine_key(const std::string& directory);
// `tpm` is a device that seals the key if it can, or empty. A new key is created if the stored one is from other
// hardware, as in an image of a machine that had booted, or if a TPM has appeared, gone or been cleared. A TPM that
// only fails is an error.
Result<MachineKey> load_machine_key(const std::string& directory, const Facts& hardware, const std::string& tpm,
                                    Random& random);
Status delete_machine_key(const std::string& directory);

// For server/site/key, if this machine creates its site's cluster.
std::string site_secret_of(const std::string& machine_key);

}  // namespace skerry::enrollment
