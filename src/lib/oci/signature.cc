#include "lib/oci/signature.h"

#include <algorithm>
#include <map>

#include "lib/base/strings.h"
#include "lib/oci/repository.h"

namespace skerry::oci {
namespace {

constexpr size_t kMaxSignedPayloadBytes = 16 << 10, kMaxSignatureValueBytes = 2 << 10;
constexpr int64_t kMaxSignatureBlobBytes = 64 << 10;
constexpr std::string_view kInTotoType = "application/vnd.in-toto+json";
constexpr std::string_view kSignPredicate = "https://sigstore.dev/cosign/sign/v1";

std::string base64_field(const Json& object, std::string_view key) {
  return base64_decode(json::str(object, key)).value_or("");
}

// DSSE signs the payload together with its type.
std::string signed_message(const Signature& signature) {
  if (signature.format == Signature::Format::kSimpleSigning) return signature.payload;
  return "DSSEv1 " + std::to_string(kInTotoType.size()) + " " + std::string(kInTotoType) + " " +
         std::to_string(signature.payload.size()) + " " + signature.payload;
}

void add_bundle(Signatures& to, std::string_view text) {
  const Json bundle = json::parse_json(text).value_or(Json());
  const Json& envelope = json::find(bundle, "dsseEnvelope");
  if (json::str(envelope, "payloadType") != kInTotoType) return;
  Signatures one{{Signature::Format::kDsse, base64_field(envelope, "payload")}};
  for (const Json& signature : json::list_of(envelope, "signatures")) {
    one[0].value = base64_field(signature, "sig");
    add_signatures(to, one);
  }
}

}  // namespace

bool Signature::covers(const std::set<std::string>& digests) const {
  const Json claim = json::parse_json(payload).value_or(Json());
  if (format == Format::kSimpleSigning)
    return json::str(claim, {"critical", "type"}) == "cosign container image signature" &&
           digests.contains(json::str(claim, {"critical", "image", "docker-manifest-digest"}));
  if (json::str(claim, "predicateType") != kSignPredicate) return false;
  for (const Json& subject : json::list_of(claim, "subject"))
    if (digests.contains("sha256:" + json::str(subject, {"digest", "sha256"}))) return true;
  return false;
}

Result<std::string> verify_signatures(const Signatures& signatures, const std::set<std::string>& digests,
                                      const std::vector<SigningKey>& keys) {
  bool is_signed = false;
  for (const Signature& signature : signatures) {
    if (!signature.covers(digests)) continue;
    is_signed = true;
    const std::string message = signed_message(signature);
    for (const SigningKey& key : keys)
      if (key.verifies(message, signature.value)) return key.fingerprint();
  }
  return Error(Reason::kForbidden, is_signed ? "no signature matches a trusted key" : "no signature was found");
}

void add_signatures(Signatures& to, const Signatures& more) {
  for (const Signature& one : more) {
    if (one.value.empty() || one.value.size() > kMaxSignatureValueBytes || one.payload.size() > kMaxSignedPayloadBytes)
      continue;
    if (to.size() < kMaxSignatures && std::ranges::find(to, one) == to.end()) to.push_back(one);
  }
}

bool is_marked_as_attestation(const Json& manifest) {
  return json::str(manifest, {"annotations", "dev.sigstore.bundle.predicateType"}, kSignPredicate) != kSignPredicate;
}

Result<Signatures> signatures_in_manifest(std::string_view text, const ReadBlob& read_blob) {
  Signatures found;
  const Json manifest = json::parse_json(text).value_or(Json());
  if (is_marked_as_attestation(manifest)) return found;
  const Json& layers = json::list_of(manifest, "layers");
  std::map<std::string, std::string> blobs;  // The signatures of one image usually share their payload.
  for (size_t age = 0; age < std::min(layers.size(), kMaxSignatures); ++age) {
    const Json& layer = layers[layers.size() - 1 - age];
    const std::string type = json::str(layer, "mediaType"), digest = json::str(layer, "digest");
    const bool is_bundle = type.starts_with("application/vnd.dev.sigstore.bundle");
    if (!is_bundle && type != "application/vnd.dev.cosign.simplesigning.v1+json") continue;
    if (!is_sha256_digest(digest) || json::integer(layer, "size") > kMaxSignatureBlobBytes) continue;
    if (!blobs.contains(digest)) {
      const Result<std::string> blob = read_blob(digest, kMaxSignatureBlobBytes);
      if (!blob && blob.error().is(Reason::kNotFound)) continue;
      if (!blob && found.empty()) return blob.error();
      if (!blob) break;
      blobs[digest] = *blob;
    }
    if (is_bundle) {
      add_bundle(found, blobs[digest]);
      break;  // A manifest has one bundle.
    }
    const std::string value = base64_field(json::find(layer, "annotations"), "dev.cosignproject.cosign/signature");
    add_signatures(found, {{Signature::Format::kSimpleSigning, blobs[digest], value}});
  }
  return found;
}

Json signatures_to_json(const Signatures& signatures) {
  Json list = Json::array();
  for (const Signature& one : signatures)
    list.push_back(json::object_of("format", one.format == Signature::Format::kDsse ? "dsse" : "simple", "payload",
                                   base64_encode(one.payload), "value", base64_encode(one.value)));
  return list;
}

Signatures signatures_from_json(const Json& list) {
  Signatures signatures;
  for (const Json& one : json::array_or_empty(list)) {
    const std::string format = json::str(one, "format");
    if (format != "dsse" && format != "simple") continue;
    add_signatures(signatures, {{format == "dsse" ? Signature::Format::kDsse : Signature::Format::kSimpleSigning,
                                 base64_field(one, "payload"), base64_field(one, "value")}});
  }
  return signatures;
}

}  // namespace skerry::oci
