// StagedMounts: what has to be mounted in a container's bundle before the OCI runtime can bind it: images as volumes,
// and for a pod with a user namespace everything, with mapped ids. It is the container's until unstage_mounts().
#pragma once

#include <string>
#include <vector>

#include "lib/base/result.h"

namespace skerry::runtime {

class StagedMounts {
 public:
  // `users`: where the pod's user namespace is bound. `overlay_options`: for each overlay. Both may be empty.
  StagedMounts(std::string bundle, std::string users, std::string overlay_options)
      : bundle_(std::move(bundle)), users_(std::move(users)), overlay_options_(std::move(overlay_options)) {}

  // Where the container finds that path of the machine: itself, without a user namespace.
  Result<std::string> mapped(const std::string& path);
  // The same for a directory whose files already belong to the pod's ids on the host.
  Result<std::string> unmapped(const std::string& directory);
  // Layers topmost first; `upper` empty: read-only.
  Status overlay(std::vector<std::string> layers, const std::string& upper, const std::string& work,
                 const std::string& target);
  // `sub_path` does not lead out of the image.
  Result<std::string> image(std::vector<std::string> layers, const std::string& sub_path);
  // Would a copy of an image do in place of an overlay?
  bool plain() const { return users_.empty() && overlay_options_.empty(); }

 private:
  Result<std::string> new_place(bool directory);

  const std::string bundle_, users_, overlay_options_;
  size_t places_ = 0;
};

void unstage_mounts(const std::string& bundle);

}  // namespace skerry::runtime
