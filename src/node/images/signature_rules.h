// Decides which ImageSignaturePolicies apply to an image, and whether its signatures satisfy them. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "lib/oci/signature_policy.h"
#include "node/runtime/image_signatures.h"
#include "node/runtime/registries.h"

namespace skerry::agent {

using SignaturePolicies = std::vector<oci::SignaturePolicy>;

// Reads the marker Service (kube/api/signature_policies.h). If it is unreadable, the result refuses every image.
SignaturePolicies policies_in_marker(const Json& marker);

// Whether `reference` is one of the image's names in a registry, as opposed to its ID or a URL.
bool is_name_of(const std::string& reference, const runtime::ImageInfo& image);

// Returns the policies for an image that a pod has named as `reference`. A registry and its mirrors stand for each
// other. An ID or a URL's checksum stands for all names of the image, and every policy applies to an image without one.
SignaturePolicies policies_for(const SignaturePolicies& all, const std::string& reference,
                               const runtime::ImageInfo& image, const runtime::RegistryOptions& registries);

// Each policy needs a signature by one of its keys. The error names the first policy that has none.
Status check_signatures(const SignaturePolicies& policies, const std::string& reference,
                        const runtime::ImageSignatures& signatures);

}  // namespace skerry::agent
