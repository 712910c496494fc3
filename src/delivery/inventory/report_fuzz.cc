#include <cassert>

#include "delivery/fleet/protocol/frames.h"
#include "delivery/inventory/answer.h"
#include "delivery/inventory/filter.h"
#include "delivery/inventory/report.h"

using namespace skerry;
using namespace skerry::inventory;

// The input is a report before compression. Whatever the hub accepts must give answers that are valid JSON.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  (void)Report::parse(input);
  (void)split_selector(input);
  (void)ImageParts::of(input);
  const auto report = Report::parse(fleet::pack(input));
  if (!report) return 0;
  for (const auto& [kind, objects] : report->changes) {
    (void)apply_changes(*kind, "", objects);
    ObjectFilter filter{.kind = kind, .labels = *split_selector("!absent")};
    (void)filter.set_image("till@sha256:0123456789ab");
    for (const char* form : {"", "wide", "summary"}) {
      const auto answer = Answer::make(form, *kind, kMaxChanges, WallTime(seconds(1'800'000'000)));
      for (const auto& [key, object] : objects) {
        if (object.empty()) continue;
        assert(key_of(object) == key);
        (void)filter.matches(object);
        (void)(*answer)->add({"site", WallTime()}, object);
      }
      assert(json::parse_json("{" + (*answer)->finish() + "}"));
    }
  }
  return 0;
}
