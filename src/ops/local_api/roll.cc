#include "ops/local_api/roll.h"

#include <algorithm>
#include <tuple>

namespace skerry::onsite {

Step next_step(Goal goal, std::vector<Member> members) {
  using Is = Member::Is;
  std::ranges::sort(members, {}, [](const Member& m) { return std::tuple(m.own, m.is, !m.ready, m.uid); });
  Step step;
  std::vector<const Member*> waiting, going;
  int64_t kept = 0, ready = 0, present = 0, ending = 0;
  for (const Member& m : members) {
    present += m.is != Is::kHeld;
    if (m.is == Is::kEnding) {
      ++ending;
      kept += m.fits && !m.own && kept < goal.wanted;  // it can run again in a moment
    } else if (m.fits && kept < goal.wanted) {
      ++kept;
      if (m.is == Is::kHeld) waiting.push_back(&m);
      else ready += m.ready;
    } else if (m.is == Is::kRunning) {
      // Just one too many; but what serves stays until the pod of the API that takes its place does.
      if (m.fits && !(m.own && m.ready)) step.stop.push_back(m.uid);
      else going.push_back(&m);
    }
  }
  if (goal.exclusive) goal.unavailable = goal.wanted;
  if (!goal.makes_pods && (waiting.empty() || (goal.surge > 0 && !goal.exclusive))) goal.unavailable = 0;

  // Those that are not ready count, too: after a boot none is, and the new ones may never be.
  int64_t spare = static_cast<int64_t>(going.size()) + ready - (goal.wanted - goal.unavailable);
  for (const bool serves : {false, true})
    for (const Member* m : going)
      if (m->ready == serves && spare-- > 0) step.stop.push_back(m->uid);

  int64_t room = goal.wanted + goal.surge - present;
  if (goal.exclusive && (ending > 0 || !going.empty() || !step.stop.empty())) room = 0;
  for (const Member* m : waiting)
    if (room-- > 0) step.release.push_back(m->uid);
  if (goal.makes_pods) step.make = std::max<int64_t>(0, std::min(room, goal.wanted - kept));
  return step;
}

}  // namespace skerry::onsite
