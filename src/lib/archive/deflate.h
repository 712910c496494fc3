// zlib, as the store and git's packs use it.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace skerry::tree {

enum class Wrapping { kZlib, kGzip };
Result<std::string> compress(std::string_view content, Wrapping wrapping);

// One zlib stream, of which `more` gives piece after piece (empty: no more). `unused`: what is left of the last piece.
// Invalid if it is malformed, cut short, or gives more than `bound` bytes.
Result<std::string> decompress(const std::function<std::string_view()>& more, size_t bound, size_t* unused = nullptr);

}  // namespace skerry::tree
