// The words of an expression.
#pragma once

#include <string_view>
#include <vector>

#include "lib/cel/ast.h"

namespace skerry::cel {

struct Token {
  enum class Kind : uint8_t { kEnd, kName, kQuotedName, kInt, kUint, kDouble, kString, kBytes, kSign };
  Kind kind = Kind::kEnd;  // kSign: operators, brackets, and the words true, false, null and in
  std::string_view text;
  uint32_t offset = 0;
};

// Ends with a kEnd. What is no word is a problem.
std::vector<Token> read_tokens(std::string_view source, Problems& problems);

// The text that a string or bytes literal means; what is wrong with it otherwise.
const char* unquote(std::string_view literal, bool bytes, std::string& out);
void append_utf8(std::string& out, uint32_t code_point);

}  // namespace skerry::cel
