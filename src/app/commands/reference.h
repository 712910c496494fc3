// The generated parts of the manual. Each file starts with hand-written text, which ends at a line that contains
// kGeneratedMarker. `make docs` replaces everything after that line.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace skerry::app {

inline constexpr std::string_view kGeneratedMarker = "`make docs` generates the rest of this file";

struct GeneratedFile {
  std::string_view path;  // relative to the top of the source tree
  std::string (*generate)();
};

std::span<const GeneratedFile> generated_files();

}  // namespace skerry::app
