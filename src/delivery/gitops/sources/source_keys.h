// Reads the public keys that a Source verifies its revisions with.
#pragma once

#include <string>

#include "delivery/gitops/sources/sources.h"

namespace skerry::gitops {

inline const char* kind_with_keys(const Json& spec) {
  return spec.contains("chart") ? "chart" : spec.contains("oci") ? "oci" : "git";
}

inline bool needs_signature(const Json& spec) { return !json::find(spec, {kind_with_keys(spec), "verify"}).is_null(); }

// `ns` is the namespace of the Source's Secrets. As in Flux, only entries that end in ".pub" are cosign keys.
inline Result<source::Secret> keys_of_source(client::Client& client, const std::string& ns, const Json& spec) {
  source::Secret keys =
      TRY(read_secret(client, ns, json::str(spec, {kind_with_keys(spec), "verify", "secretRef", "name"})));
  if (!spec.contains("git")) std::erase_if(keys, [](const auto& entry) { return !entry.first.ends_with(".pub"); });
  return keys;
}

}  // namespace skerry::gitops
