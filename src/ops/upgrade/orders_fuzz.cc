// What a node or a place of releases says, whatever it is.
#include <cstdint>

#include "ops/upgrade/os_plan.h"
#include "ops/upgrade/plan.h"
#include "ops/upgrade/release.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  const std::string text(reinterpret_cast<const char*>(data), size);
  Json node;
  node["metadata"]["annotations"][upgrade::kOrderAnnotation] = text;
  node["metadata"]["annotations"][upgrade::kReportAnnotation] = text;
  node["status"]["nodeInfo"]["containerRuntimeVersion"] = text;
  (void)upgrade::plan_steps({"v0.8.0", "id"}, {upgrade::planned_node(node)});
  (void)upgrade::sum_in(text, "version");
  (void)upgrade::sums_in(text);
  for (const char* key : {upgrade::kOsOrderAnnotation, upgrade::kOsReportAnnotation, upgrade::kOsVersionAnnotation,
                          upgrade::kOsDrainAnnotation})
    node["metadata"]["annotations"][key] = text;
  (void)upgrade::plan_os_steps({"2", "id"}, {}, {upgrade::os_node(node)}, [](const std::string&) { return ""; });
  return 0;
}
