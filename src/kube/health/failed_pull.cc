#include "kube/health/failed_pull.h"

#include <string_view>

#include "kube/health/reasons.h"

namespace skerry::health {
namespace {

std::string text_after_last(const std::string& text, std::string_view separator) {
  const size_t at = text.rfind(separator);
  return at == std::string::npos ? text : text.substr(at + separator.size());
}

}  // namespace

std::string FailedPull::describe(const std::string& image) const {
  if (reason == reason::kImageNotFound) return "image not found: " + image;
  if (reason == reason::kImagePullDenied) return "image not found or access denied: " + image;
  const std::string of_last_endpoint = error.substr(0, error.find("; before, "));
  if (reason != reason::kRegistryUnreachable)
    return "cannot pull " + image + ": " + text_after_last(of_last_endpoint, "\": ");
  return "registry unreachable: cannot pull " + image + " (" + text_after_last(of_last_endpoint, ": ") + ")" +
         (mirror_lacks_it ? "; image not found on its mirror" : "");
}

}  // namespace skerry::health
