// Downloads the file of an image name that is a URL. Thread-safe.
//
// Whoever may create a pod chooses the URL, so each address is checked when it is connected to, also after a redirect.
#pragma once

#include <string>

#include "lib/base/ip_address.h"
#include "node/runtime/pace.h"
#include "node/runtime/registries.h"
#include "node/runtime/url_image.h"

namespace skerry::runtime {

// Metadata services are always refused. Loopback and link-local addresses need `is_configured`: the node's registry
// settings name the host and port. Pure.
Status check_download_address(const IpAddress& address, bool is_configured);

// Resumes what `file` has, for as long as each attempt makes progress, and verifies the checksum. `options` provide the
// CAs of a host, but no credentials and no mirrors. `pace` may be null.
Status download_url(const UrlImage& image, const RegistryOptions& options, const std::string& file, Pace* pace,
                    bool urgent);

// The HTTP status with which a download would begin.
Result<int> probe_url(const UrlImage& image, const RegistryOptions& options);

}  // namespace skerry::runtime
