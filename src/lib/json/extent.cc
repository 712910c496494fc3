#include "lib/json/extent.h"

#include <algorithm>
#include <utility>

#include "lib/json/scan.h"

namespace skerry::json {

Extent extent_of_text(std::string_view text) {
  Extent extent{.values = text.empty() ? size_t{0} : size_t{1}, .bytes = text.size()};
  size_t depth = 0;
  bool first = false;  // a list or object has begun, and nothing stands in it yet
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == ' ' || c == '\n' || c == '\r' || c == '\t') continue;
    const bool ends = c == '}' || c == ']';
    if (std::exchange(first, false) && !ends) ++extent.values;
    switch (c) {
      case '"':
        i = std::min(skip_value(text, i), text.size()) - 1;
        break;
      case ':':
        ++extent.keys;
        break;
      case ',':
        ++extent.values;
        break;
      case '{':
      case '[':
        first = true;
        extent.depth = std::max(extent.depth, ++depth);
        break;
      default:
        if (ends && depth > 0) --depth;
    }
  }
  return extent;
}

Extent extent_of(const Json& value) {
  Extent sum{.values = 1};
  auto add = [&](const Json& part) {
    const Extent e = extent_of(part);
    sum.values += e.values;
    sum.keys += e.keys;
    sum.bytes += e.bytes;
    sum.depth = std::max(sum.depth, e.depth);
  };
  if (value.is_string()) sum.bytes = value.get_ref<const std::string&>().size();
  if (const auto* items = value.get_ptr<const Json::array_t*>())
    for (const Json& item : *items) add(item);
  if (const auto* members = value.get_ptr<const Json::object_t*>())
    for (const auto& [key, member] : *members) {
      ++sum.keys;
      sum.bytes += key.size();
      add(member);
    }
  if (value.is_structured()) ++sum.depth;
  return sum;
}

Error too_many_values(size_t most) {
  return {Reason::kRequestEntityTooLarge,
          "Request entity too large: it holds more than " + std::to_string(most) + " values"};
}

Result<Json> parse_json_body(std::string_view text, size_t most) {
  if (text.size() > most && extent_of_text(text).values > most) return too_many_values(most);
  return parse_json(text);
}

}  // namespace skerry::json
