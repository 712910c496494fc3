// Formats a report for a terminal or for a script.
#pragma once

#include <cstddef>
#include <string>

#include "lib/json/json.h"
#include "ops/status/report.h"

namespace skerry::status {

// The 24th line of the terminal is left for the prompt.
inline constexpr size_t kScreenLines = 23, kScreenColumns = 80;

// Fits one screen and contains no control characters but line feeds. Long messages lose their middle, and findings that
// do not fit are counted. Commands are never cut: a long one is left for the terminal to wrap.
std::string to_screen(const Report& report);

// Contains every finding in full.
Json to_json(const Report& report);

}  // namespace skerry::status
