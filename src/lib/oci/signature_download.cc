#include "lib/oci/signature_download.h"

#include <functional>
#include <vector>

namespace skerry::oci {
namespace {

// Some clients and registries report the media type of the configuration as the artifact type.
bool may_be_signature(const Json& referrer) {
  const std::string type = json::str(referrer, "artifactType");
  return !is_marked_as_attestation(referrer) && (type.empty() || type.starts_with("application/vnd.oci.") ||
                                                 type.starts_with("application/vnd.dev.sigstore.bundle") ||
                                                 type.starts_with("application/vnd.dev.cosign.artifact.sig"));
}

class SignatureDownload {
 public:
  SignatureDownload(Repository& repository, const std::set<std::string>& digests)
      : repository_(repository), digests_(digests) {}

  Result<Signatures> run() {
    for (const std::string& digest : digests_) {
      const std::string tag = "sha256-" + digest.substr(digest.find(':') + 1);
      attempt([&] { return read_manifest(tag + ".sig"); });
      attempt([&] { return repository_.for_each_referrers_page(digest, [&](auto& page) { read_index(page); }); });
      // A registry that has gained the API does not always list what was pushed before.
      attempt([&]() -> Status {
        read_index(TRY(repository_.manifest(tag)).text);
        return {};
      });
    }
    if (found_.empty()) TRY(failure_);
    return found_;
  }

 private:
  // One failed request does not hide the other signatures, but a registry that is down is not asked again.
  void attempt(const std::function<Status()>& step) {
    if (is_down_ || found_.size() >= kMaxSignatures) return;
    const Status done = step();
    if (done || done.error().is(Reason::kNotFound)) return;
    failure_ = done;
    is_down_ = done.error().is(Reason::kTooManyRequests) || (is_unavailable(done.error()) && done.error().code == 0);
  }

  // The digest needs no check, because the signature covers all that is used of the blob.
  Result<std::string> read_blob(const std::string& digest, size_t max_bytes) {
    const Error too_large(Reason::kRequestEntityTooLarge, "the signatures are too large or too many");
    if (++blobs_read_ > 2 * kMaxSignatures) return too_large;
    std::string bytes;
    const auto add = [&](std::string_view chunk) {
      return bytes.append(chunk).size() <= max_bytes ? Status() : Status(too_large);
    };
    TRY(repository_.read_blob(digest, 0, {.add = add}));
    return bytes;
  }

  Status read_manifest(const std::string& selector) {
    const Repository::Manifest manifest = TRY(repository_.manifest(selector));
    Signatures more = TRY(signatures_in_manifest(manifest.text, std::bind_front(&SignatureDownload::read_blob, this)));
    std::erase_if(more, [&](const Signature& one) { return !one.covers(digests_); });
    add_signatures(found_, more);
    return {};
  }

  void read_index(const std::string& text) {
    const Json index = json::parse_json(text).value_or(Json());
    const Json& referrers = json::list_of(index, "manifests");
    for (size_t i = referrers.size(); i > 0 && referrers_read_.size() < kMaxSignatures; --i) {
      const std::string digest = json::str(referrers[i - 1], "digest");
      if (is_sha256_digest(digest) && may_be_signature(referrers[i - 1]) && referrers_read_.insert(digest).second)
        attempt([&] { return read_manifest(digest); });
    }
  }

  Repository& repository_;
  const std::set<std::string>& digests_;
  Signatures found_;
  std::set<std::string> referrers_read_;
  size_t blobs_read_ = 0;
  Status failure_;
  bool is_down_ = false;
};

}  // namespace

Result<Signatures> download_signatures(Repository& repository, const std::set<std::string>& digests) {
  return SignatureDownload(repository, digests).run();
}

}  // namespace skerry::oci
