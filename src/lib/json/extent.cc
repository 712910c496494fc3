#include "lib/json/extent.h"

#include <algorithm>

#include "lib/json/structure.h"

namespace skerry::json {

Extent extent_of_text(std::string_view text) {
  Extent extent{.values = text.empty() ? size_t{0} : size_t{1}, .bytes = text.size()};
  size_t depth = 0;
  const auto is_punctuation = [](auto c) { return kIsBracket(c) | (c == ',') | (c == ':'); };
  find_outside_strings(text, 0, is_punctuation, [&](size_t index) {
    const char c = text[index];
    extent.keys += c == ':' ? 1 : 0;
    extent.values += c == ',' ? 1 : 0;
    if (opens_container(c)) {
      extent.depth = std::max(extent.depth, ++depth);
      while (++index < text.size() && static_cast<unsigned char>(text[index]) <= ' ') continue;
      if (index < text.size() && text[index] != '}' && text[index] != ']') ++extent.values;
    } else if ((c == '}' || c == ']') && depth > 0) {
      --depth;
    }
    return false;
  });
  return extent;
}

Extent extent_at_most(std::string_view text) {
  const auto count = [&](auto test) {
    std::string_view rest = text;
    size_t found = 0;
    for (; rest.size() >= 64; rest.remove_prefix(64)) found += std::popcount(mark_64_bytes(rest.data(), test));
    return found + static_cast<size_t>(std::ranges::count_if(rest, test));
  };
  const size_t openings = count([](auto c) { return (c | ' ') == '{'; });
  const size_t values = 1 + openings + count([](auto c) { return c == ','; });
  return {.values = values, .keys = values, .bytes = text.size(), .depth = openings};
}

Extent extent_up_to(std::string_view text, const Extent& enough) {
  const Extent bound = extent_at_most(text);
  return bound.values <= enough.values && bound.depth <= enough.depth ? bound : extent_of_text(text);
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
