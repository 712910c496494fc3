#include <cassert>

#include "delivery/fleet/protocol/frames.h"
#include "delivery/fleet/protocol/report.h"

using namespace skerry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  std::string input(reinterpret_cast<const char*>(data), size);
  if (const auto said = json::parse_json(input)) {
    const Json report = fleet::bounded_report(*said);
    assert(json::dump(report).size() <= fleet::kMaxReportBytes && fleet::bounded_report(report) == report);
  }
  for (auto frame = fleet::take_frame(input); frame && *frame; frame = fleet::take_frame(input))
    (void)fleet::Want::parse((*frame)->body);
  return 0;
}
