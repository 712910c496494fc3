#include "control/scheduler/gangs.h"

#include <algorithm>

namespace skerry::scheduler {

void Gangs::set_pod(const std::string& key, const PodPtr& pod) {
  if (const auto old = gang_of_.extract(key)) {
    const auto gang = members_.find(old.mapped());
    gang->second.erase(key);
    if (gang->second.empty()) members_.erase(gang);
  }
  if (!pod || pod->shape->gang.empty() || pod->deleting || (pod->ended && !pod->succeeded)) return;
  gang_of_[key] = pod->shape->gang;
  members_[pod->shape->gang][key] = pod;
}

int64_t Gangs::bound_fellows(const PodView& pod) const {
  const Members& all = fellows(pod);
  return std::count_if(all.begin(), all.end(), [&](const auto& member) {
    const PodView& other = *member.second;
    return other.succeeded ? !pod.shape->controller.empty() && other.shape->controller == pod.shape->controller
                           : !other.node.empty();
  });
}

}  // namespace skerry::scheduler
