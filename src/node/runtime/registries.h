// The registry configuration of src/lib/oci, in the runtime's terms.
#pragma once

#include "lib/oci/registries_file.h"
#include "node/runtime/reference.h"
#include "node/runtime/runtime.h"

namespace skerry::runtime {

using oci::load_tls;
using oci::RegistriesFile;
using oci::RegistryEndpoint;
using oci::RegistryOptions;

inline std::vector<RegistryEndpoint> endpoints_of(const RegistryOptions& options, const Reference& reference) {
  return oci::endpoints_of(options, reference.domain, reference.path);
}

}  // namespace skerry::runtime
