// Plain: reading and writing JSON text as most of it is, several times as fast as the library does: ASCII strings with
// the common escapes, whole numbers, keys in order. What is otherwise is left to the library, string by string and
// number by number, so the values and texts are always the library's.
#pragma once

#include <string>
#include <string_view>

#include "lib/json/json.h"

namespace skerry::json {

// False: something is wrong with the text, or it is nested deeper than kMaxDepth; the library knows better what.
bool read_plain(std::string_view text, Json& value);
// Compact; invalid UTF-8 is replaced.
void write_plain(const Json& value, std::string& out);

}  // namespace skerry::json
