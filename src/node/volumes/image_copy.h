// A copy of a volume's image from before a repair. An undo file of e2fsck would be useless once the volume is mounted.
#pragma once

#include <cstdint>
#include <string>

#include "lib/base/result.h"

namespace skerry::agent {

// Writes a sparse copy, which has zeros for blocks that cannot be read. It has the name `to` only when it is durable,
// and one that exists is kept. `used_bytes` is the space that it needs without reflinks.
Status copy_image(const std::string& from, const std::string& to, uint64_t used_bytes);

}  // namespace skerry::agent
