// ImageRepair restarts containers that run from an image which the disk has corrupted. It has the images in use
// verified and fetched again in the background (node/images/image_mender.h), and then names the containers that still
// use the old files. Pods share images, so there is one for the node.
//
// Thread-safe.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "node/images/image_mender.h"
#include "node/pods/pod_sync.h"
#include "node/pods/restart_backoff.h"

namespace skerry::agent {

class ImageRepair {
 public:
  ImageRepair(const PodDependencies& deps, std::function<std::vector<Json>()> list_pods,
              std::function<void()> enqueue_all);
  void stop() { mender_.stop(); }

  // Before planning: returns the containers to replace. One that may run only once is left to finish. One that has
  // crashed loses its back-off, because the cause has been removed.
  std::vector<Plan::Kill> outdated_containers(const PodSync& sync, RestartBackoff& backoff) const;
  // While acting: no container could be created from this image.
  void suspect(const std::string& image_id) { mender_.suspect(image_id); }
  // After acting: schedules a check of the images that are used for the first time, or whose containers have failed.
  void watch(const Observed& seen);

 private:
  ImageMender mender_;
};

}  // namespace skerry::agent
