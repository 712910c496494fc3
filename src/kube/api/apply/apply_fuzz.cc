#include "kube/api/apply/apply.h"

#include "kube/api/apply/merge.h"

namespace {

struct OneVersion final : skerry::api::Versions {
  std::optional<skerry::api::MergeType> type(const std::string&) const override { return std::nullopt; }
  skerry::Json convert(const skerry::Json& object, const std::string&) const override { return object; }
};

}  // namespace

// The first line is a Pod, the second is applied to it, the third instead of that. The same applied again changes
// nothing.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  std::string_view text(reinterpret_cast<const char*>(data), size);
  Json lines[3];
  for (Json& line : lines) {
    const size_t end = std::min(text.find('\n'), text.size());
    line = json::parse_json(text.substr(0, end)).value_or(Json());
    text.remove_prefix(std::min(end + 1, text.size()));
    if (!line.is_object()) return 0;
    line["apiVersion"] = "v1";
    if (line.contains("metadata") && !line["metadata"].is_object()) return 0;
    line["metadata"]["name"] = "x";
  }
  const api::MergeType type(*api::find_schema("core/v1.Pod"));
  const Json nothing = {{"apiVersion", "v1"}};
  api::ManagedEntries managed;
  int last = 0;
  Json live = lines[0];
  for (const Json& line : lines)
    if (!api::faults_of(type, line).empty()) return 0;
  for (int i : {1, 1, 2, 2}) {
    const Json before = live;
    auto done = api::apply(type,
                           {.manager = {"fuzzer", "v1", "", true},
                            .config = lines[i],
                            .live = live,
                            .nothing = nothing,
                            .managed = managed,
                            .exists = true,
                            .force = true,
                            .now = "2030-01-01T00:00:00Z"},
                           OneVersion());
    if (!done) return 0;
    live = std::move(done->object);
    managed = std::move(done->managed);
    if (last == i && live != before) __builtin_trap();
    last = i;
  }
  return 0;
}
