// How a site asks its hub for images: GET or HEAD of kBlobsPath and a digest, on the sites' port.
#pragma once

#include <string_view>

namespace skerry::hub_images {

// The feature's name, and the field of the hub's welcome with a token that is valid as long as that connection.
inline constexpr char kFeatureName[] = "images";
inline constexpr std::string_view kBlobsPath = "/images/";
inline constexpr char kTokenHeader[] = "Site-Images-Token";

}  // namespace skerry::hub_images
