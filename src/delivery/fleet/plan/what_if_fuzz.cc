// A fleet's file, manifests, and what a site tells of its rules and room, parted by '~', give a report or an Error.
#include <cstdint>

#include "delivery/fleet/plan/report.h"
#include "delivery/fleet/plan/what_if.h"
#include "lib/base/strings.h"
#include "lib/tree/tree.h"

using namespace skerry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto views = split({reinterpret_cast<const char*>(data), size}, '~');
  std::vector<std::string> parts(views.begin(), views.end());
  parts.resize(4);
  const auto layout = fleet::Layout::read(tree::Tree::of({{"fleet.yaml", parts[0]}, {"a/a.yaml", parts[1]}}));
  const fleet::PlannedSite site{{"s", {}, fleet::SiteRules::parse(parts[2]).value_or(nullptr)}, parts[3]};
  if (layout) fleet::plan_as_markdown(fleet::what_if("r", **layout, {site}, nullptr));
  return 0;
}
