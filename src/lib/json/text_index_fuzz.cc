// Any text is safe to read, and valid text reads as it parses.
#include "lib/json/text_index.h"

#include <cstdlib>

namespace skerry::json {
namespace {

Json read_all(const TextValue& value, int depth) {
  std::string buffer;
  (void)value.integer();
  if (value.is_string()) return value.string(buffer);
  if (depth > kMaxDepth || (!value.is_object() && !value.is_array())) return value.to_json();
  Json all = value.is_object() ? Json::object() : Json::array();
  for (TextChildren child(value); child.next();) {
    Json& place = value.is_object() ? all[std::string(child.key.string(buffer))] : all.emplace_back();
    place = read_all(child.value, depth + 1);
  }
  return all;
}

}  // namespace
}  // namespace skerry::json

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const skerry::json::TextIndex index(text);
  const skerry::Json read = skerry::json::read_all(index.root(), 0);
  if (const auto parsed = skerry::json::parse_json(text); parsed && *parsed != read) abort();
  return 0;
}
