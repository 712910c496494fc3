// Where drivers were asked to mount, for whoever takes the node down without them. Kubelet's directory does not tell:
// another kubelet may use it, too.
#pragma once

#include <string>

#include "lib/base/result.h"

namespace skerry::agent::csi {

class MountList {
 public:
  explicit MountList(const std::string& agent_dir) : directory_(agent_dir + "/csi-mounts") {}

  Status add(const std::string& path) const;
  Status remove(const std::string& path) const;
  Status unmount_all() const;

 private:
  std::string file_of(const std::string& path) const;

  const std::string directory_;
};

}  // namespace skerry::agent::csi
