// ImageMender: finds out whether the disk has damaged an image that is in use, and gets it again.
//
// No start waits for it. An image is read once in a life of the agent, a moment after its first use, and again, with
// growing pauses, after a container of it has failed. A damaged one stays in use until a good copy stands in its place:
// from an archive of the images directory, a neighbour or its registry.
//
// Threads: any may call. One image at a time is read or fetched, on `pulls`, which is stopped before this is destroyed.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "lib/base/backoff.h"
#include "lib/base/executor.h"
#include "lib/base/thread.h"
#include "node/runtime/runtime.h"
#include "node/sync/mirror.h"

namespace skerry::agent {

class ImageMender {
 public:
  struct Parts {
    runtime::Runtime& runtime;
    Executor& pulls;
    std::function<std::vector<Json>()> pods;
    Lookup lookup;  // for pull secrets
    std::function<std::vector<std::string>(const std::string& image_id)> archives_with;
    std::function<void(const Json& pod, const char* type, const char* reason, const std::string& message)> tell;
    std::function<void()> wake_pods;
  };
  explicit ImageMender(Parts parts) : parts_(std::move(parts)) {}

  // What a pass sees of its pod.
  void saw(const std::vector<runtime::ContainerInfo>& containers);
  // A container of this image could not be made.
  void suspect(const std::string& image_id) { note(image_id, true); }
  // It was made from files that were damaged, and now there are good ones.
  bool is_outdated(const std::string& container_id) const;
  void stop() { stopped_ = true; }

 private:
  struct Watched {
    std::optional<MonoTime> due;  // of the next look
    bool again = false;           // at what was found whole before
    WallTime last_failure{};      // of the containers that were seen
    Backoff suspicions{seconds(10), std::chrono::hours(6)}, fetches{seconds(2), std::chrono::minutes(5)};
    MonoTime calm_until{};
    std::string damage;
  };
  void note(const std::string& image_id, bool failed);
  void plan_locked();
  void look();
  void forget_removed_images();
  void mend(const std::string& id, Watched& image);
  Status fetch(const runtime::ImageInfo& image, const std::vector<Json>& users);
  std::vector<Json> users_of(const std::string& id) const;

  const Parts parts_;
  std::atomic<bool> stopped_{false};
  mutable Mutex mutex_;                    // guards all below
  std::map<std::string, Watched> images_;  // by id
  std::set<std::string> outdated_;
  Executor::TimerId timer_ = 0;
  bool looking_ = false;
};

}  // namespace skerry::agent
