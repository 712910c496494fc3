// The syntax of CoreDNS's configuration: lines of arguments, each with an optional block in braces.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"

namespace skerry::corefile {

struct Directive {
  int line = 0;
  std::vector<std::string> args;  // never empty; the first is a plugin's name or a server block's zone
  std::vector<Directive> block;
};

// BadRequest, with the line, for unbalanced braces or quotes and for blocks nested more than 8 deep.
Result<std::vector<Directive>> parse_corefile(std::string_view text);

}  // namespace skerry::corefile
