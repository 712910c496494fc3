// The first line is a manifest, and the rest is each of its blobs. The whole input is also read as a key file, a policy
// and a list of stored signatures. Signatures survive storage, and none verifies with a key that has signed nothing.
#include "lib/oci/signature.h"

#include <cassert>
#include <cstdint>

#include "lib/oci/signature_policy.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  static const auto kKeys = oci::SigningKey::parse(
      "-----BEGIN PUBLIC KEY-----\nMCowBQYDK2VwAyEA57nCuxJ4xPftjqlbFIqKxt76wIq/Cwj6vHOiCKuu364=\n-----END PUBLIC "
      "KEY-----");
  const std::string_view input(reinterpret_cast<const char*>(data), size), manifest = input.substr(0, input.find('\n'));
  const auto read_blob = [&](const std::string&, size_t) -> Result<std::string> {
    return std::string(input.substr(manifest.size()));
  };
  const Json document = json::parse_json(input).value_or(Json());
  oci::Signatures signatures = oci::signatures_in_manifest(manifest, read_blob).value();
  oci::add_signatures(signatures, oci::signatures_from_json(document));
  assert(signatures.size() <= oci::kMaxSignatures);
  assert(oci::signatures_from_json(oci::signatures_to_json(signatures)) == signatures);
  assert(!oci::verify_signatures(signatures, {"sha256:" + std::string(64, 'a')}, kKeys.value()));

  (void)oci::SigningKey::parse(input);
  const oci::SignaturePolicy policy("fuzz", document);
  assert(policy.validity().has_value() != policy.keys().empty());
  (void)policy.covers(oci::canonical_repository(manifest, "app"));
  return 0;
}
