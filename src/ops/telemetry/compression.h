// The compression of the queue, and that of remote write.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace skerry::telemetry {

inline constexpr size_t kMaxMessageBytes = 4 << 20;

std::string zstd_compress(std::string_view plain);
// `frames` may be several. It fails if they are damaged, or hold more than `most` bytes.
Result<std::string> zstd_decompress(std::string_view frames, size_t most = kMaxMessageBytes);

// Snappy's block format.
std::string snappy_compress(std::string_view plain);

}  // namespace skerry::telemetry
