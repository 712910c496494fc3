// How an image came here, so that it can be passed on to those who could have got it the same way.
//
//   <images>/origins/<hex of the id>/key-<key>              empty
//   <images>/origins/<hex of the id>/<hex of a repo digest>   the manifests from that one down to the image's, as JSON
//
// They go with the image. What is lost of them keeps the image from being passed on, and no more.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "node/runtime/image_store.h"
#include "node/runtime/reference.h"

namespace skerry::runtime {

// The key of an image that came without credentials, or from an archive.
inline constexpr std::string_view kOpenKey = "open";
// Else it is a hash of the credentials and the repository, which only he knows who has them.
std::string key_of(const Reference& reference, const RegistryAuth& auth, const std::string& client_certificate_file);

// The directory, with a final slash.
std::string origins_of(const ImageStore& store, const std::string& id);

void note_origin(const ImageStore& store, const std::string& id, std::string_view key,
                 const std::vector<std::string>& manifests);
std::vector<std::string> keys_of(const ImageStore& store, const std::string& id);
std::vector<std::string> manifests_of(const ImageStore& store, const std::string& id, const std::string& digest);

// The configuration of an image in the store, verified.
Result<std::string> config_text(const ImageStore& store, const std::string& id);

}  // namespace skerry::runtime
