// FailedPull: why a node could not pull an image.
#pragma once

#include <string>

namespace skerry::health {

struct FailedPull {
  std::string reason{};          // one for which reason::is_failed_pull() is true
  std::string error{};           // the message of the pull
  bool mirror_lacks_it = false;  // A mirror that was asked before the registry does not have the image.

  // One short line. It leaves out the URLs that `error` repeats for each endpoint.
  std::string describe(const std::string& image) const;
  // For the pod's condition: that line, and `error` on the next. A node that was downgraded leaves the condition
  // unchanged, so it counts only while a container waits with this error.
  std::string condition_message(const std::string& image) const { return describe(image) + "\n" + error; }
};

}  // namespace skerry::health
