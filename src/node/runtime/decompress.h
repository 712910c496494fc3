// Decompressors for the formats of image archives that k3s reads and lib/archive does not: bzip2 and LZ4.
//
// Each keeps one block in memory, 9 MB at most. Corrupt or incomplete input is an Invalid error of the returned source.
#pragma once

#include "node/runtime/layer.h"

namespace skerry::runtime {

// Chooses by the first bytes, and reads several streams in a row, as pbzip2 writes them. Any other input passes
// unchanged.
Result<ByteSource> decompress_bzip2_or_lz4(ByteSource source);

}  // namespace skerry::runtime
