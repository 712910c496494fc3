// Any bytes as a configuration, and as a plugin's result.
#include <cstdint>

#include "net/cni/plugins.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const Json result = json::parse_json(text).value_or(Json());
  (void)cni::addresses_in(result, size % 2 == 0);
  Json offers;
  offers["portMappings"] = Json::array();
  if (const auto list = cni::parse_configuration(text))
    for (const Json& plugin : json::list_of(*list, "plugins")) (void)cni::input_for(*list, plugin, offers, result);
  return 0;
}
