// Differences between two files, as `zstd --patch-from` makes and reads them. The files are mapped, so that beside the
// page cache making one takes some 10 to 70 MB, and applying one 200 kB.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "node/runtime/tar_recipe.h"

namespace skerry::supply {

inline constexpr uint64_t kLargestPatched = sizeof(void*) == 4 ? 512 << 20 : 1 << 30;

Status make_patch(const std::string& old_file, const std::string& new_file, const runtime::ByteSink& sink);
// Invalid unless what comes of it has that digest.
Status apply_patch(const std::string& old_file, const std::string& patch, const std::string& new_file,
                   const std::string& digest);

// Makes the file of what `produce` gives, if that is no more than `bound` and the disk has room. Returns its digest;
// after an Error there is no file.
Result<std::string> fill_file(const std::string& path, uint64_t bound,
                              const std::function<Status(const runtime::ByteSink&)>& produce);

}  // namespace skerry::supply
