// Reads and verifies cosign signatures that were made with a key pair. Pure.
//
// cosign 2 signs a "simple signing" document. cosign 3 signs an in-toto statement in a DSSE envelope, and wraps that in
// a Sigstore bundle. Both name the digest of a manifest or an index. Certificates, timestamps and transparency log
// entries are ignored, and so is the repository's name, as in `cosign verify`.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/json/json.h"
#include "lib/oci/signing_key.h"

namespace skerry::oci {

inline constexpr size_t kMaxSignatures = 100;  // This is the limit for one image.

// Nothing in it is trusted until verify_signatures() has accepted it.
struct Signature {
  enum class Format { kSimpleSigning, kDsse };
  Format format = Format::kSimpleSigning;
  std::string payload{}, value{};

  // Whether the payload claims to sign one of these digests. An attestation signs none.
  bool covers(const std::set<std::string>& digests) const;
  bool operator==(const Signature&) const = default;
};
using Signatures = std::vector<Signature>;

// Returns the fingerprint of a key that has signed one of the digests. Otherwise it fails with Forbidden.
Result<std::string> verify_signatures(const Signatures& signatures, const std::set<std::string>& digests,
                                      const std::vector<SigningKey>& keys);

// Appends the signatures that `to` lacks, until it has kMaxSignatures. Those of an implausible size are left out.
void add_signatures(Signatures& to, const Signatures& more);

// Whether the annotations of a manifest or descriptor say that it is an attestation, which is not worth a download.
bool is_marked_as_attestation(const Json& manifest);

// Returns the signatures in the layers of a manifest, newest first. Any other text has none. Fails only with the error
// of `read_blob`, and only if there is no readable signature.
using ReadBlob = std::function<Result<std::string>(const std::string& digest, size_t max_bytes)>;
Result<Signatures> signatures_in_manifest(std::string_view manifest, const ReadBlob& read_blob);

// This is the form in which Skerry stores and sends signatures. Malformed entries are skipped.
Json signatures_to_json(const Signatures& signatures);
Signatures signatures_from_json(const Json& list);

}  // namespace skerry::oci
