// Extent: how much a text or a value holds.
//
// A value of many small parts takes up to forty times the memory of its text. Who takes text from outside looks at its
// extent before it becomes a value.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::json {

struct Extent {
  size_t values = 0;  // objects, lists and what they hold
  size_t keys = 0;    // of all objects, repeated ones too
  size_t bytes = 0;   // of strings and keys (of a text: its size)
  size_t depth = 0;   // of nested objects and lists
};

// Of JSON text, without parsing it; at least as much as it can become.
Extent extent_of_text(std::string_view text);
// An upper bound that also counts the punctuation in strings, and takes a fraction of the time.
Extent extent_at_most(std::string_view text);
// That upper bound if its values and depth are within `enough`, and otherwise the exact extent.
Extent extent_up_to(std::string_view text, const Extent& enough);
Extent extent_of(const Json& value);

// What the body of one request may hold: three times as much as the largest objects that Kubernetes' users have, and no
// more than about 30 MB of memory.
inline constexpr size_t kMaxBodyValues = 200'000;
Error too_many_values(size_t most);

// parse_json() and parse_yaml() for bodies: RequestEntityTooLarge for too many values.
Result<Json> parse_json_body(std::string_view text, size_t most = kMaxBodyValues);
// Reads the first document only, as Go does (yaml.cc). Of a repeated key the last value holds. `repeated` receives a
// warning for the first hundred such keys, and for text after the document.
Result<Json> parse_yaml_body(std::string_view text, std::vector<std::string>& repeated);

}  // namespace skerry::json
