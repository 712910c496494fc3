// A pattern and a text, parted by the first line end. It must end soon whatever they are.
#include <cstdint>
#include <string>

#include "lib/base/regex_groups.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size > 2000) return 0;
  std::string_view all(reinterpret_cast<const char*>(data), size);
  size_t cut = all.find('\n');
  const auto grouped = skerry::GroupedRegex::compile(all.substr(0, cut));
  if (!grouped || cut == std::string_view::npos) return 0;
  const std::string_view text = all.substr(cut + 1);
  const auto match = grouped->regex.find(text);
  if (grouped->regex.search(text) != match.has_value()) __builtin_trap();
  if (match && grouped->groups(text, *match).size() != grouped->names.size()) __builtin_trap();
  return 0;
}
