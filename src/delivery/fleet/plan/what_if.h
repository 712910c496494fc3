// what_if(): which sites a commit would change, how, and which it would break. Changes nothing.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "delivery/fleet/layout/layout.h"

namespace skerry::fleet {

struct PlannedSite {
  SiteProfile profile{};
  std::string room{};      // PlanFacts::room; "": it has not told
  std::string revision{};  // a commit that gives what it runs now (the newest such, if known); "": it runs nothing
};

// Asked once for each revision; one at a time is held. After an Error those sites are checked as new ones, and the
// report says so.
using LayoutAt = std::function<Result<std::unique_ptr<Layout>>(const std::string& revision)>;

// Each has its own copy of what sites share, and a server's allocator has two arenas (app/node/memory.cc).
inline constexpr size_t kPlanThreads = 2;

// The report, as docs/gitops/fleet-file.md describes it; report.h words it. Seconds of work for a large fleet.
// Null if `goes_on`, which is asked before each site, application and write, and by any thread, says no.
Json what_if(const std::string& revision, const Layout& commit, const std::vector<PlannedSite>& sites,
             const LayoutAt& layout_at, const std::function<bool()>& goes_on = {}, size_t threads = kPlanThreads);

}  // namespace skerry::fleet
