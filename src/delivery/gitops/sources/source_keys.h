// Reads the public keys that a Source verifies its revisions with.
#pragma once

#include <string>

#include "delivery/gitops/sources/sources.h"

namespace skerry::gitops {

// `ns` is the namespace of the Source's Secrets. As in Flux, only entries that end in ".pub" are cosign keys.
inline Result<source::Secret> keys_of_source(client::Client& client, const std::string& ns, const Json& spec) {
  const char* kind = spec.contains("chart") ? "chart" : spec.contains("oci") ? "oci" : "git";
  source::Secret keys = TRY(read_secret(client, ns, json::str(spec, {kind, "verify", "secretRef", "name"})));
  if (!spec.contains("git")) std::erase_if(keys, [](const auto& entry) { return !entry.first.ends_with(".pub"); });
  return keys;
}

}  // namespace skerry::gitops
