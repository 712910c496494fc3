// Sealing: a stream as it is given to a bucket. Its owner can neither read it nor change, cut or exchange it unnoticed.
//
//   "skerry:stream:1\n", a salt of 16 bytes, then records: four bytes of length (big-endian) and a box of AES-GCM
//
// The key is made of passphrase and salt; a box is bound to its number. The first holds the label, the last nothing.
#pragma once

#include "lib/archive/stream.h"

namespace skerry::backup {

// `label`: the name that it is kept under.
Result<archive::Source> sealed(archive::Source plain, const std::string& passphrase, const std::string& label);
// BadRequest: its passphrase is none of these. `label`: what it must have been sealed as; empty: anything.
Result<archive::Source> unsealed(archive::Source source, const std::vector<std::string>& passphrases,
                                 const std::string& label);
bool is_sealed_file(const std::string& path);

}  // namespace skerry::backup
