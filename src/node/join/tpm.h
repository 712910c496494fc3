// Sealing a few bytes to a TPM 2, without a library: what comes back is worthless on any other machine, and after the
// TPM was cleared.
//
// It is not bound to what has booted (PCRs): an update of the firmware must not strand a box. Nothing is stored in the
// TPM; the parent key is derived from its owner's seed each time, which needs an owner without a password.
// Both block, for some seconds on a real chip. `device`: /dev/tpmrm0, or the socket of an emulator.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace skerry::identity {

Result<std::string> seal_to_tpm(const std::string& device, std::string_view secret);  // at most 128 bytes
// Invalid if this TPM refuses it, as another or a cleared one does. After any other error, a later call may succeed.
Result<std::string> unseal_from_tpm(const std::string& device, std::string_view sealed);

// Pure: takes a length of two bytes and so many bytes off `bytes`, as the TPM frames all that has no fixed size.
Result<std::string_view> take_sized(std::string_view& bytes);

}  // namespace skerry::identity
