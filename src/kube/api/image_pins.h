// The digests to which a hub has resolved image references (docs/fleet/images.md), and how a ConfigMap stores them.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "lib/json/json.h"

namespace skerry::api {

// Digests by reference, which is spelled as in a pod.
using ImagePins = std::map<std::string, std::string>;

// A ConfigMap in kube-system at a site. It has the pins of the current bundle, and those that a rollback may need.
inline constexpr char kSiteImagesMap[] = "site-images", kCurrentPins[] = "pins", kFormerPins[] = "former";
// Below this path, a site's API server passes its nodes' pulls on to the hub.
inline constexpr char kHubImagesPath[] = "/v1-skerry/hub-images";
// The status that it answers with if it cannot reach the hub.
inline constexpr int kHubUnreachableStatus = 502;

inline ImagePins image_pins_from(const Json& object) {
  ImagePins pins;
  for (const auto& item : json::object_or_empty(object).items())
    if (item.value().is_string()) pins[item.key()] = item.value().get<std::string>();
  return pins;
}

inline ImagePins stored_image_pins(const Json& config_map, std::string_view key) {
  return image_pins_from(json::parse_json(json::str(config_map, {"data", key})).value_or(Json()));
}

inline void store_image_pins(Json& config_map, const char* key, const ImagePins& pins) {
  config_map["data"][key] = json::dump(Json(pins));
}

}  // namespace skerry::api
