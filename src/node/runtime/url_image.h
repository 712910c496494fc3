// Image names that are URLs: "https://example.com/scale.tar.gz@sha256:HEX", or Nomad's "...?checksum=sha256:HEX". Pure.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/result.h"
#include "node/runtime/artifact.h"

namespace skerry::runtime {

struct UrlImage {
  std::string url;            // to request: without the user, the checksum and the parameter `archive`
  std::string authorization;  // the header for the URL's user and password; empty if it has none
  // The name in the image store and in messages. It has no credentials and no query but `archive`, and is itself a
  // valid name for the same blob.
  std::string name;
  // Peers must prove this key (origins.h). It is open unless the URL has a user or a query.
  std::string key;
  ArtifactBlob blob;
};

// The Invalid error does not repeat the URL.
Result<UrlImage> parse_url_image(std::string_view text);

// Checks a reference or a URL.
Status check_image_name(std::string_view text);
// Removes the credentials and the query of a URL, also of a malformed one. Returns a reference unchanged.
std::string image_to_show(const std::string& text);

}  // namespace skerry::runtime
