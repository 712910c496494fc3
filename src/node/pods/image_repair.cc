#include "node/pods/image_repair.h"

#include <algorithm>
#include <utility>

#include "node/images/image_folder.h"

namespace skerry::agent {

ImageRepair::ImageRepair(const PodDependencies& deps, std::function<std::vector<Json>()> list_pods,
                         std::function<void()> enqueue_all)
    : mender_(ImageMender::Parts{
          .runtime = deps.runtime,
          .pulls = deps.pulls,
          .pods = std::move(list_pods),
          .lookup = deps.lookup(),
          .archives_with =
              [&deps](const std::string& id) {
                return archives_with(deps.options.data_dir + "/image-folder.json", id);
              },
          .tell = [&deps](const Json& pod, const char* type, const char* reason,
                          const std::string& message) { record_pod_event(deps.events, pod, type, reason, message); },
          .wake_pods = std::move(enqueue_all)}) {}

void ImageRepair::watch(const Observed& seen) {
  const auto has_no_image = [](const runtime::ContainerInfo& container) { return container.config.image_ref.empty(); };
  if (std::ranges::none_of(seen.containers, has_no_image)) return mender_.saw(seen.containers);
  std::vector<runtime::ContainerInfo> with_images = seen.containers;
  std::erase_if(with_images, has_no_image);
  mender_.saw(with_images);
}

std::vector<Plan::Kill> ImageRepair::outdated_containers(const PodSync& sync, RestartBackoff& backoff) const {
  std::vector<Plan::Kill> kills;
  for (const auto* list : {&sync.model.inits, &sync.model.apps})
    for (const ContainerModel& container : *list) {
      const std::string& name = container.name;
      const auto* last = sync.seen.newest(name);
      if (!last || container.policy == RestartPolicy::kNever || !mender_.is_outdated(last->id)) continue;
      if (last->state != runtime::ContainerState::kRunning) backoff.reset(name);
      else if (container.kind != ContainerModel::Kind::kInit)
        kills.push_back({last->id, name, "Container " + name + " ran from a damaged image, will be restarted", {}});
    }
  return kills;
}

}  // namespace skerry::agent
