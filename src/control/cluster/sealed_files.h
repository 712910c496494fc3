// SealedFiles: the keys, certificates and the like in a snapshot, encrypted with the join token of their server.
//
// So a snapshot of a server that encrypts its Secrets tells nothing to whoever does not have that token.
#pragma once

#include <string>
#include <vector>

#include "lib/base/random.h"
#include "lib/base/result.h"
#include "store/store/snapshots.h"

namespace skerry::app {

using Files = std::vector<store::AttachedFile>;

// `secret`: of the join token.
Result<Files> seal_files(Files files, const std::string& secret, Random& random);
bool is_sealed(const store::AttachedFile& file);
// Those that are sealed, opened; the others as they are. BadRequest where the secret is another one.
Result<Files> unseal_files(Files files, const std::string& secret);

}  // namespace skerry::app
