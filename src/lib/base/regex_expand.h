// Go's templates for the replacement of a match: $1, ${1}, $name, ${name} and $$.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>

namespace skerry {

// Appends `form` to `out`, with the text of each group that it refers to. `names` is parallel to `groups`, or empty.
// A name is as long as possible, so "$1x" is the group "1x". An unknown group is empty, and a malformed reference is
// literal text. The expansion ends early if `may_append` refuses the size of a group.
void append_expansion(std::string& out, std::string_view form, std::span<const std::string> names,
                      std::span<const std::string_view> groups,
                      const std::function<bool(size_t bytes)>& may_append = {});

}  // namespace skerry
