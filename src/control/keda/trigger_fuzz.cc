#include "control/keda/trigger.h"

using namespace skerry;

// The input is the metadata of a trigger: its values in this order, one on each line.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  std::string_view text(reinterpret_cast<const char*>(data), size);
  Json entry;
  entry["metadata"] = json::object_of("serverAddress", "http://p", "query", "up", "timezone", "UTC");
  for (const char* key : {"threshold", "activationThreshold", "timeout", "customHeaders", "queryParameters", "start",
                          "end", "desiredReplicas", "value", "type"}) {
    const std::string_view line = text.substr(0, text.find('\n'));
    entry["metadata"][key] = line;
    text.remove_prefix(std::min(text.size(), line.size() + 1));
  }
  for (const char* type : {"prometheus", "cron", "memory"}) {
    entry["type"] = type;
    if (const auto trigger = keda::parse_trigger(entry, 0, "web"); trigger && trigger->cron)
      (void)keda::cron_value(*trigger->cron, WallTime());
  }
  return 0;
}
