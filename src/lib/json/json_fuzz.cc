// JSON from outside: parsing never fails otherwise than with an Error, and what was parsed survives writing and
// reading.
#include <cstdint>
#include <cstdlib>

#include "lib/json/extent.h"
#include "lib/json/plain.h"
#include "lib/json/scan.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using skerry::Json;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  auto parsed = skerry::json::parse_json(input);
  // The library's values and texts, whoever made them.
  if (Json value; skerry::json::read_plain(input, value)) {
    const Json same = Json::parse(input, nullptr, false);
    if (value != same || value.dump() != same.dump()) abort();
  }
  (void)skerry::json::skip_value(input, 0);
  (void)skerry::json::extent_of_text(input);
  if (!parsed) return 0;
  using skerry::json::extent_of, skerry::json::extent_of_text;  // what was foretold is never too little
  const auto foretold = extent_of_text({reinterpret_cast<const char*>(data), size}), is = extent_of(*parsed);
  if (foretold.values < is.values || foretold.keys < is.keys || foretold.depth < is.depth) abort();
  std::string text = skerry::json::dump(*parsed);
  if (text != parsed->dump(-1, ' ', false, Json::error_handler_t::replace)) abort();
  if (skerry::json::skip_value(text + ",", 0) != text.size()) abort();
  auto again = skerry::json::parse_json(text);
  if (!again || skerry::json::dump(*again) != text) abort();
  return 0;
}
