// Pods: those whose image was damaged.
#include "node/images/image_folder.h"
#include "node/pods/pods.h"

namespace skerry::agent {

ImageMender::Parts Pods::mender_parts() {
  return {
      .runtime = parts_.runtime,
      .pulls = parts_.pulls,
      .pods = [this] { return list(); },
      .lookup = lookup(),
      .archives_with =
          [this](const std::string& id) { return archives_with(parts_.options.data_dir + "/image-folder.json", id); },
      .tell = [this](const Json& pod, const char* type, const char* reason,
                     const std::string& message) { tell(pod, type, reason, message); },
      .wake_pods = [this] { enqueue_all(); }};
}

// What is to start again on the good files. A container that may run only once is left to its end.
std::vector<Plan::Kill> Pods::from_damaged_images(Pass& p) {
  std::vector<Plan::Kill> kills;
  for (const auto* list : {&p.model.inits, &p.model.apps})
    for (const ContainerModel& c : *list) {
      const auto* last = p.seen.newest(c.name);
      if (!last || c.policy == RestartPolicy::kNever || !mender_.is_outdated(last->id)) continue;
      if (last->state != runtime::ContainerState::kRunning) p.state->restarts.reset(c.name);  // its crashes had a cause
      else if (c.kind != ContainerModel::Kind::kInit)
        kills.push_back({last->id, c.name, "Container " + c.name + " ran from a damaged image, will be restarted", {}});
    }
  return kills;
}

}  // namespace skerry::agent
