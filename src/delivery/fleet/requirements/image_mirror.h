// ImageMirror: the hub's copies of the images that its commits refer to. Thread-safe.
#pragma once

#include <set>
#include <string>

#include "kube/api/image_pins.h"
#include "lib/base/result.h"

namespace skerry::fleet {

class ImageMirror {
 public:
  // Resolves and downloads those references that the setting covers, which may take minutes. A reference keeps its
  // digest until keep_only() drops that, so a repeated call is quick and needs no network. An error names the image.
  virtual Result<api::ImagePins> pin(const std::set<std::string>& references) = 0;
  // Removes, in the background, the images that have other digests and that pin() has not returned lately.
  virtual void keep_only(std::set<std::string> digests) = 0;
  // Makes running and later downloads fail, because the hub is stopping.
  virtual void cancel() = 0;

 protected:
  ~ImageMirror() = default;
};

}  // namespace skerry::fleet
