#include "node/images/image_volumes.h"

namespace skerry::agent {
namespace {

Json as_image_user(const Json& volume) {
  return {{"name", "volume/" + json::str(volume, "name")},
          {"image", json::str(volume, {"image", "reference"})},
          {"imagePullPolicy", json::str(volume, {"image", "pullPolicy"})}};
}

}  // namespace

Json image_volume(const Json& pod, const std::string& name) {
  for (auto& volume : json::list_of(json::find(pod, "spec"), "volumes"))
    if (volume.contains("image") && json::str(volume, "name") == name) return as_image_user(volume);
  return Json();
}

std::vector<Json> image_users(const Json& pod) {
  std::vector<Json> users;
  const Json& spec = json::find(pod, "spec");
  for (const char* list : {"initContainers", "containers"})
    for (auto& container : json::list_of(spec, list)) users.push_back(container);
  for (auto& volume : json::list_of(spec, "volumes"))
    if (volume.contains("image")) users.push_back(as_image_user(volume));
  return users;
}

}  // namespace skerry::agent
